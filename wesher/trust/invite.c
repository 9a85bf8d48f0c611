/*
 * Invitations, in the gossip process. Any holder of the cluster key can send a
 * request. Only the command that made the invitation can check whether the
 * sender holds it.
 */
#include <stdio.h>
#include <string.h>

#include <jansson.h>
#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/lib/json_text.h"
#include "wesher/trust/trust.h"

/* A host that has an admission still requests a new one for this long after its
 * start, because it may have been expelled. */
#define READMISSION_PERIOD (60 * US_PER_S)
#define REQUEST_INTERVAL   (1 * US_PER_S)

void
invite_mac(const uint8_t secret[CONF_SECRET], const struct identity *id,
    const char *name, uint8_t mac[INVITED_MAC])
{
	crypto_generichash_state s;

	(void)crypto_generichash_init(&s, secret, CONF_SECRET, INVITED_MAC);
	(void)crypto_generichash_update(&s, (const uint8_t *)id, sizeof(*id));
	(void)crypto_generichash_update(
	    &s, (const uint8_t *)name, strlen(name));
	(void)crypto_generichash_final(&s, mac, INVITED_MAC);
}

void
invite_signing_key(
    const struct conf_invitation *i, uint8_t key[SIGNING_KEY_LEN])
{
	uint8_t secret[SIGNING_SECRET_LEN];

	(void)crypto_sign_seed_keypair(key, secret, i->seed);
	sodium_memzero(secret, sizeof(secret));
}

/* Returns the identity that the proof covers. It may differ from self->id,
 * because this host keeps a saved signing key until it is admitted. */
static struct identity
invited_identity(const struct trust *trust)
{
	struct identity id = trust->self->id;

	invite_signing_key(&trust->conf->invitation, id.signing);
	return id;
}

void
invite_start(struct trust *trust, int64_t now)
{
	trust->invite.request_at = trust->conf->invitation.is_set ? now : NEVER;
}

void
invite_tick(struct trust *trust, int64_t now)
{
	struct self *self = trust->self;
	const struct conf_invitation *i = &trust->conf->invitation;
	const struct ipport *joined_at = &trust->join->inviter_at;
	uint8_t b[INVITE_REQUEST_MAX];
	const struct member *mb;
	struct invite_request request;
	struct ipport at;

	if (trust->invite.request_at > now)
		return;
	/* The proof covers the former WireGuard key, which a clone shared. */
	if (trust->join->key_conflict.rekey_requested) {
		trust->invite.request_at = NEVER;
		log_warnx(
		    "cannot use the invitation with the new WireGuard key; "
		    "restart wesher with the same invitation");
		return;
	}
	trust->invite.request_at = now - self->started > READMISSION_PERIOD &&
					   admit_self_is_signed(trust)
				       ? NEVER
				       : now + REQUEST_INTERVAL;
	mb = member_find(swim_members(self->swim), i->by, strlen(i->by));
	if (mb == NULL || trust->invite.request_at == NEVER)
		return;
	request.id = invited_identity(trust);
	memcpy(request.proof, i->proof, sizeof(request.proof));
	strlcpy(request.name, self->name, sizeof(request.name));
	member_ipport(mb, &at);
	other_family_to(self, &at);
	self->ops.send(&at, b, invite_request_put(&request, b));
	/* A home server announces its private address until a member has told it
	 * that of its router. */
	if (joined_at->ip.len != 0 && ipport_cmp(joined_at, &at) != 0)
		self->ops.send(joined_at, b, invite_request_put(&request, b));
}

static void
send_admission(struct trust *trust, const struct invited_host *h)
{
	uint8_t b[INVITE_REPLY_LEN];

	trust->self->ops.send(&h->at, b, invite_reply_put(&h->admission, b));
}

static bool
is_same_request(const struct invite_request *a, const struct invite_request *b)
{
	return strcmp(a->name, b->name) == 0 &&
	       memcmp(&a->id, &b->id, sizeof(a->id)) == 0 &&
	       memcmp(a->proof, b->proof, sizeof(a->proof)) == 0;
}

void
invite_recv_request(struct trust *trust, const struct ipport *from,
    const struct invite_request *r)
{
	struct invited_host *h = trust->invite.host,
			    is = {.request = *r, .at = *from};
	unsigned i;

	for (i = 0;
	     i < INVITED_HOSTS_MAX - 1 && !is_same_request(&h[i].request, r);
	     i++)
		;
	if (is_same_request(&h[i].request, r) && h[i].admission.time != 0) {
		is.admission = h[i].admission;
		send_admission(trust, &is); /* the first reply was lost */
	}
	memmove(&h[1], &h[0], i * sizeof(*h));
	h[0] = is;
}

void
invite_recv_reply(struct trust *trust, int64_t now, const struct admission *a)
{
	struct identity id;

	if (trust->invite.request_at == NEVER ||
	    (a->time <= trust->state->admission.time &&
		admit_self_is_signed(trust)))
		return;
	id = invited_identity(trust);
	if (!admission_valid(&trust->conf->admins, a, &id, trust->self->name,
		strlen(trust->self->name)))
		return;
	trust->invite.request_at = NEVER;
	admit_use_seed(trust, trust->conf->invitation.seed);
	admit_accept(trust, now, a);
}

char *
invite_requests_json(const struct trust *trust)
{
	json_t *list = json_array(), *doc;
	char key[BASE64_SIZE(sizeof(struct identity))], mac[64], *text;
	unsigned i;

	for (i = 0; i < INVITED_HOSTS_MAX; i++) {
		const struct invite_request *h = &trust->invite.host[i].request;

		if (h->name[0] == '\0')
			continue;
		sodium_bin2base64(key, sizeof(key), (const uint8_t *)&h->id,
		    sizeof(h->id), BASE64);
		sodium_bin2base64(
		    mac, sizeof(mac), h->proof, sizeof(h->proof), BASE64);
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
invite_command(struct trust *trust, const char *text, char *reply, size_t len)
{
	struct invited_host *h = trust->invite.host;
	struct admission a;
	const char *name = admission_read(text, &a);

	while (name != NULL && h < trust->invite.host + INVITED_HOSTS_MAX &&
	       !admission_valid(&trust->conf->admins, &a, &h->request.id,
		   h->request.name, strlen(h->request.name)))
		h++;
	if (name == NULL || h == trust->invite.host + INVITED_HOSTS_MAX) {
		strlcpy(reply,
		    "no host asks for that admission, or no key of --admin-key "
		    "has signed it",
		    len);
		return false;
	}
	h->admission = a;
	send_admission(trust, h);
	snprintf(reply, len, "%s is admitted", name);
	return true;
}
