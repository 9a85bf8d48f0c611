/*
 * Admission, in the gossip process. A host without it is no member here: nothing
 * that it announces counts, and nobody can announce a name that is another's.
 * wesher-priv checks the same signature before it sets a tunnel.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/lib/event.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/priv_client.h"
#include "wesher/proto/message.h"

void
admitted_use_seed(struct mesh *m, const uint8_t *seed)
{
	memcpy(m->state.signing_seed, seed, sizeof(m->state.signing_seed));
	crypto_sign_seed_keypair(m->id.signing, m->signing_secret, seed);
}

void
admitted_init(struct mesh *m)
{
	struct state *s = &m->state;

	if (check_is_zero(s->signing_seed, sizeof(s->signing_seed))) {
		s->admission.time = 0;
		if (m->conf->admins.n == 0)
			return;
		mesh_random_key(s->signing_seed, sizeof(s->signing_seed));
	}
	crypto_sign_seed_keypair(
	    m->id.signing, m->signing_secret, s->signing_seed);
}

/* The clock orders announcements even after a state file was restored. */
void
admitted_sign(void *arg, const struct ipport *at, uint8_t *meta, size_t len)
{
	struct mesh *m = arg;
	uint32_t serial = m->state.serial + 1;

	if (mesh_wall(m) > serial)
		serial = (uint32_t)mesh_wall(m);
	if (announcement_sign(m->signing_secret, serial, at, meta, len))
		m->state.serial = serial;
}

static uint64_t
rank(const uint8_t *meta, size_t len)
{
	struct meta x;

	(void)meta_decode(meta, len, &x);
	return (uint64_t)x.admission.time << 32 | x.serial;
}

int
admitted_order(void *arg, const struct member *mb, const struct slice *meta)
{
	const struct mesh *m = arg;
	uint64_t known, told;

	if (m->conf->admission != ADMISSION_REQUIRE)
		return 0; /* the numbers may be invented */
	known = rank(member_meta(mb), mb->metalen);
	told = rank(meta->p, meta->len);
	if (known == 0) /* this host, whose admission is yet to come */
		return -1;
	return (told > known) - (told < known);
}

static bool
is_signed(const struct mesh *m, const char *name, size_t namelen,
    const uint8_t *meta, size_t len)
{
	struct identity id;
	struct meta x;

	if (meta_decode(meta, len, &x) == -1 || !x.has_pubkey ||
	    x.admission.time <= expelled_at(&m->state.expelled, name, namelen))
		return false;
	memcpy(id.wireguard, x.pubkey, WG_KEY_LEN);
	memcpy(id.signing, x.signing_key, SIGNING_KEY_LEN);
	return admission_valid(
	    &m->conf->admins, &x.admission, &id, name, namelen);
}

void
admitted_prune(struct mesh *m, const char *name)
{
	size_t i;

	if (m->conf->admission != ADMISSION_REQUIRE || m->synced ||
	    m->adopted.tunnels == 0)
		return;
	for (i = 0; i < m->state.nnodes; i++) {
		const struct state_node *n = &m->state.nodes[i];

		if ((name == NULL || strcmp(name, n->name) == 0) &&
		    n->has_pubkey && n->failed == 0 &&
		    peers_with_key(m->peers, n->pubkey) == NULL &&
		    !is_signed(
			m, n->name, strlen(n->name), n->meta, n->metalen))
			(void)priv_peer_del(n->pubkey);
	}
}

bool
admitted_member(const struct mesh *m, const struct member *mb)
{
	return m->conf->admins.n == 0 || is_signed(m, mb->name, mb->namelen,
					     member_meta(mb), mb->metalen);
}

bool
admitted_host(void *arg, const struct slice *name, const struct ipport *at,
    const struct slice *meta)
{
	struct event_news news = {.kind = EVENT_REFUSED,
	    .level = LOG_L_WARN,
	    .why = "the administrator has not signed its name and WireGuard "
		   "key"};
	const struct mesh *m = arg;
	char text[NAME_MAX_LEN + 1];

	if (m->conf->admission == ADMISSION_OFF)
		return true;
	if (is_signed(
		m, (const char *)name->p, name->len, meta->p, meta->len)) {
		if (announcement_valid(at, meta->p, meta->len))
			return true;
		news.why = "it has not signed this announcement";
	}
	snprintf(text, sizeof(text), "%.*s", (int)name->len, name->p);
	news.member = text;
	if (m->conf->admission == ADMISSION_REQUIRE)
		event_sayf(&news, "%s refused: %s", text, news.why);
	else
		log_warnx("%s is a member, although %s (--admission warn)"
			  "\tevent=unadmitted member=%s",
		    text, news.why, text);
	return m->conf->admission == ADMISSION_WARN;
}

bool
admitted_is_self(const struct mesh *m)
{
	return m->conf->admins.n == 0 ||
	       admission_valid(&m->conf->admins, &m->state.admission, &m->id,
		   m->name, strlen(m->name));
}

void
admitted_self(const struct mesh *m)
{
	if (!admitted_is_self(m) && !m->conf->invitation.is_set)
		log_warnx("this host is not admitted, so members with "
			  "--admission require ignore it: pass the line of "
			  "`wesher request` to `wesher admit`"
			  "\tevent=unadmitted member=%s",
		    m->name);
}

const char *
admission_read(const char *text, struct admission *a)
{
	char *end;
	unsigned long t = strtoul(text, &end, 10);

	a->time = (uint32_t)t;
	if (t == 0 || t > UINT32_MAX || *end != ' ' ||
	    (text = base64_take(a->sig, sizeof(a->sig), end + 1)) == NULL)
		return NULL;
	return *text == ' ' ? text + 1 : text;
}

/* IDENTITY TIME SIGNATURE, as `wesher admit` printed them. */
static bool
read_own(const char *text, struct identity *id, struct admission *a)
{
	return (text = base64_take(id, sizeof(*id), text)) != NULL &&
	       *text == ' ' && (text = admission_read(text + 1, a)) != NULL &&
	       *text == '\0';
}

/* NULL, or why this host does not take that admission. */
static const char *
refuses(const struct mesh *m, const char *text, struct admission *a)
{
	struct identity id;

	if (!read_own(text, &id, a))
		return "expected a line of `wesher admit`";
	if (memcmp(&id, &m->id, sizeof(id)) != 0)
		return "this host has other keys: begin again with "
		       "`wesher request`";
	if (m->conf->admins.n > 0 && !admission_valid(&m->conf->admins, a, &id,
					 m->name, strlen(m->name)))
		return "no key of --admin-key has signed it";
	return NULL;
}

void
admitted_take(struct mesh *m, int64_t now, const struct admission *a)
{
	m->state.admission = *a;
	save_now(m, now);
	own_meta_announce(m, now);
	swim_announce_all(m->swim, now);
	/* Those that it joined before have ignored it. */
	seeds_again(m->seeds, now, swim_members(m->swim)->n < 2);
	log_info("this host is admitted\tevent=admitted member=%s", m->name);
}

bool
mesh_admitted(
    struct mesh *m, int64_t now, const char *text, char *words, size_t len)
{
	const char *why = mesh_not_now(m);
	struct admission a;

	m->now = now;
	if (why == NULL)
		why = refuses(m, text, &a);
	if (why != NULL) {
		strlcpy(words, why, len);
		return false;
	}
	admitted_take(m, now, &a);
	snprintf(words, len, "%s is admitted", m->name);
	return true;
}
