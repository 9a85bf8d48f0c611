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
#define ID     sizeof(struct identity)
#define ASK    (3 + ID + INVITED_MAC) /* "wI", identity, proof; the name */
#define ANSWER (3 + ADMISSION_BYTES) /* "wi", the signature */
/* So long a host with an admission asks: it may have been expelled. */
#define AGAIN (60 * US_PER_S)
#define EVERY (1 * US_PER_S)

void
invited_mac(const uint8_t secret[CONF_SECRET], const struct identity *id,
    const char *name, uint8_t mac[INVITED_MAC])
{
	crypto_generichash_state s;

	(void)crypto_generichash_init(&s, secret, CONF_SECRET, INVITED_MAC);
	(void)crypto_generichash_update(&s, (const uint8_t *)id, ID);
	(void)crypto_generichash_update(
	    &s, (const uint8_t *)name, strlen(name));
	(void)crypto_generichash_final(&s, mac, INVITED_MAC);
}

void
invited_signing_key(
    const struct conf_invitation *i, uint8_t key[SIGNING_KEY_LEN])
{
	uint8_t secret[SIGNING_SECRET_LEN];

	(void)crypto_sign_seed_keypair(key, secret, i->seed);
	sodium_memzero(secret, sizeof(secret));
}

/* The identity of the proof. This host keeps a saved signing key until it is admitted. */
static struct identity
asked_identity(const struct mesh *m)
{
	struct identity id = m->id;

	invited_signing_key(&m->conf->invitation, id.signing);
	return id;
}

void
invited_start(struct mesh *m, int64_t now)
{
	m->invited.ask_at = m->conf->invitation.is_set ? now : NEVER;
}

void
invited_tick(struct mesh *m, int64_t now)
{
	const struct conf_invitation *i = &m->conf->invitation;
	uint8_t b[ASK + NAME_MAX_LEN] = {MSG_USER, 'w', 'I'};
	const struct member *mb;
	struct identity id;
	struct ipport at;

	if (m->invited.ask_at > now)
		return;
	/* The proof is for the key that this host shared with another one. */
	if (m->shared.asked) {
		m->invited.ask_at = NEVER;
		log_warnx(
		    "cannot use the invitation with the new WireGuard key; "
		    "restart wesher with the same invitation");
		return;
	}
	m->invited.ask_at = now - m->started > AGAIN && admitted_is_self(m)
				? NEVER
				: now + EVERY;
	mb = member_find(swim_members(m->swim), i->by, strlen(i->by));
	if (mb == NULL || m->invited.ask_at == NEVER)
		return;
	id = asked_identity(m);
	memcpy(b + 3, &id, ID);
	memcpy(b + 3 + ID, i->proof, INVITED_MAC);
	memcpy(b + ASK, m->name, strlen(m->name));
	member_ipport(mb, &at);
	other_family_to(m, &at);
	m->ops.send(&at, b, ASK + strlen(m->name));
}

static void
answer(struct mesh *m, const struct invited_host *h)
{
	uint8_t b[ANSWER] = {MSG_USER, 'w', 'i'};

	admission_put(b + 3, &h->admission);
	m->ops.send(&h->at, b, sizeof(b));
}

static bool
is_same(const struct invited_host *a, const struct invited_host *b)
{
	return strcmp(a->name, b->name) == 0 &&
	       memcmp(&a->id, &b->id, ID) == 0 &&
	       memcmp(a->mac, b->mac, INVITED_MAC) == 0;
}

static void
asked(struct mesh *m, const struct ipport *from, const uint8_t *b, size_t len)
{
	struct invited_host *h = m->invited.host, is = {.at = *from};
	unsigned i;

	memcpy(is.name, b + ASK, len - ASK);
	if (!check_name(is.name, len - ASK))
		return;
	memcpy(&is.id, b + 3, ID);
	memcpy(is.mac, b + 3 + ID, INVITED_MAC);
	for (i = 0; i < INVITED_MAX - 1 && !is_same(&h[i], &is); i++)
		;
	if (is_same(&h[i], &is) && h[i].admission.time != 0) {
		is.admission = h[i].admission;
		answer(m, &is); /* the first one was lost */
	}
	memmove(&h[1], &h[0], i * sizeof(*h));
	h[0] = is;
}

bool
invited_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len)
{
	struct admission a;
	struct identity id;

	if (len < 3 || plain[0] != MSG_USER || plain[1] != 'w')
		return false;
	if (plain[2] == 'I' && len > ASK && len <= ASK + NAME_MAX_LEN) {
		asked(m, from, plain, len);
		return true;
	}
	if (plain[2] != 'i' || len != ANSWER)
		return false;
	admission_get(plain + 3, &a);
	if (m->invited.ask_at == NEVER ||
	    (a.time <= m->state.admission.time && admitted_is_self(m)))
		return true;
	id = asked_identity(m);
	if (!admission_valid(
		&m->conf->admins, &a, &id, m->name, strlen(m->name)))
		return true;
	m->invited.ask_at = NEVER;
	admitted_use_seed(m, m->conf->invitation.seed);
	admitted_take(m, now, &a);
	return true;
}

char *
mesh_invited(struct mesh *m)
{
	json_t *list = json_array(), *doc;
	char key[BASE64_SIZE(ID)], mac[64], *text;
	unsigned i;

	for (i = 0; i < INVITED_MAX; i++) {
		const struct invited_host *h = &m->invited.host[i];

		if (h->name[0] == '\0')
			continue;
		sodium_bin2base64(
		    key, sizeof(key), (const uint8_t *)&h->id, ID, BASE64);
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
	struct invited_host *h = m->invited.host;
	struct admission a;
	const char *name = admission_read(text, &a);

	m->now = now;
	while (name != NULL && h < m->invited.host + INVITED_MAX &&
	       !admission_valid(
		   &m->conf->admins, &a, &h->id, h->name, strlen(h->name)))
		h++;
	if (name == NULL || h == m->invited.host + INVITED_MAX) {
		strlcpy(words,
		    "no host asks for that admission, or no key of --admin-key "
		    "has signed it",
		    len);
		return false;
	}
	h->admission = a;
	answer(m, h);
	snprintf(words, len, "%s is admitted", name);
	return true;
}
