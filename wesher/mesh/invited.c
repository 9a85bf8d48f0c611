/*
 * Invitations, in the gossip process. Whoever has the cluster key can ask; only the
 * command that made the invitation can tell who holds it.
 */
#include <stdio.h>
#include <string.h>

#include <jansson.h>
#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/lib/json_text.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/proto/admission_bytes.h"
#include "wesher/proto/message.h"

/* Memberlist's type for users, then: */
#define ASK    (3 + WG_KEY_LEN + INVITED_MAC) /* "wI", key, proof; the name */
#define ANSWER (3 + ADMISSION_BYTES) /* "wi", the signature */
#define EVERY  (1 * US_PER_S)

void
invited_mac(const uint8_t secret[CONF_SECRET], const uint8_t key[WG_KEY_LEN],
    const char *name, uint8_t mac[INVITED_MAC])
{
	crypto_generichash_state s;

	(void)crypto_generichash_init(&s, secret, CONF_SECRET, INVITED_MAC);
	(void)crypto_generichash_update(&s, key, WG_KEY_LEN);
	(void)crypto_generichash_update(
	    &s, (const uint8_t *)name, strlen(name));
	(void)crypto_generichash_final(&s, mac, INVITED_MAC);
}

void
invited_start(struct mesh *m, int64_t now)
{
	m->invited.ask_at =
	    m->conf->invitation.is_set && !admitted_is_self(m) ? now : NEVER;
}

void
invited_tick(struct mesh *m, int64_t now)
{
	const struct conf_invitation *i = &m->conf->invitation;
	uint8_t b[ASK + NAME_MAX_LEN] = {MSG_USER, 'w', 'I'};
	const struct member *mb;
	struct ipport at;

	if (m->invited.ask_at > now)
		return;
	m->invited.ask_at = admitted_is_self(m) ? NEVER : now + EVERY;
	mb = member_find(swim_members(m->swim), i->by, strlen(i->by));
	if (mb == NULL || m->invited.ask_at == NEVER)
		return;
	memcpy(b + 3, m->pubkey, WG_KEY_LEN);
	invited_mac(i->secret, m->pubkey, m->name, b + 3 + WG_KEY_LEN);
	memcpy(b + ASK, m->name, strlen(m->name));
	member_ipport(mb, &at);
	other_family_to(m, &at);
	m->ops.send(&at, b, ASK + strlen(m->name));
}

static void
asked(struct mesh *m, const struct ipport *from, const uint8_t *b, size_t len)
{
	struct invited_host *h = m->invited.host, is = {.at = *from};
	unsigned i;

	memcpy(is.name, b + ASK, len - ASK);
	if (!check_name(is.name, len - ASK))
		return;
	memcpy(is.key, b + 3, WG_KEY_LEN);
	memcpy(is.mac, b + 3 + WG_KEY_LEN, INVITED_MAC);
	for (i = 0; i < INVITED_MAX - 1 && strcmp(h[i].name, is.name) != 0; i++)
		;
	memmove(&h[1], &h[0], i * sizeof(*h));
	h[0] = is;
}

bool
invited_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len)
{
	struct admission a;

	if (len < 3 || plain[0] != MSG_USER || plain[1] != 'w')
		return false;
	if (plain[2] == 'I' && len > ASK && len <= ASK + NAME_MAX_LEN) {
		asked(m, from, plain, len);
		return true;
	}
	if (plain[2] != 'i' || len != ANSWER)
		return false;
	admission_get(plain + 3, &a);
	if (!admitted_is_self(m) && admission_valid(&m->conf->admins, &a,
					m->pubkey, m->name, strlen(m->name)))
		admitted_take(m, now, &a);
	return true;
}

char *
mesh_invited(struct mesh *m)
{
	json_t *list = json_array(), *doc;
	char key[64], mac[64], *text;
	unsigned i;

	for (i = 0; i < INVITED_MAX; i++) {
		const struct invited_host *h = &m->invited.host[i];

		if (h->name[0] == '\0')
			continue;
		sodium_bin2base64(
		    key, sizeof(key), h->key, sizeof(h->key), BASE64);
		sodium_bin2base64(
		    mac, sizeof(mac), h->mac, sizeof(h->mac), BASE64);
		json_array_append_new(
		    list, json_pack("{s:o, s:s, s:s}", "name",
			      json_text(h->name), "key", key, "proof", mac));
	}
	doc = json_pack("{s:o}", "invited", list);
	text = json_dumps(doc, JSON_COMPACT);
	json_decref(doc);
	return text;
}

bool
mesh_invite(
    struct mesh *m, int64_t now, const char *text, char *words, size_t len)
{
	uint8_t b[ANSWER] = {MSG_USER, 'w', 'i'};
	const struct invited_host *h = m->invited.host;
	struct admission a;
	const char *name = admission_read(text, &a);

	m->now = now;
	while (name != NULL && h < m->invited.host + INVITED_MAX &&
	       strcmp(h->name, name) != 0)
		h++;
	if (name == NULL || h == m->invited.host + INVITED_MAX) {
		strlcpy(words, "no such host asks for its admission", len);
		return false;
	}
	admission_put(b + 3, &a);
	m->ops.send(&h->at, b, sizeof(b));
	snprintf(words, len, "%s is admitted", name);
	return true;
}
