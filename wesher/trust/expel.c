/*
 * Expulsions, in the gossip process. Any member can withhold them, so each tells
 * one random member now and then, as long as their numbers differ.
 */
#include <arpa/inet.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/log.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/priv_client.h"
#include "wesher/proto/admission_bytes.h"
#include "wesher/proto/message.h"

/* Memberlist's type for users, "wX", the signature; then the name. */
#define HEAD  (3 + ADMISSION_BYTES)
#define BURST 16 /* expulsions that a member is told at a time */

void
expelled_free(struct expelled_hosts *x)
{
	while (x->n > 0)
		free(x->v[--x->n].name);
	free(x->v);
	x->v = NULL;
}

static struct expelled_host *
find(const struct expelled_hosts *x, const char *name, size_t len)
{
	size_t i;

	for (i = 0; i < x->n; i++)
		if (strlen(x->v[i].name) == len &&
		    memcmp(x->v[i].name, name, len) == 0)
			return &x->v[i];
	return NULL;
}

int
expelled_put(
    struct expelled_hosts *x, const char *name, const struct admission *by)
{
	struct expelled_host *e = find(x, name, strlen(name)), *v;

	if (e != NULL) {
		if (e->by.time >= by->time)
			return 0;
		e->by = *by;
		return 1;
	}
	if (x->n == EXPELLED_MAX ||
	    (v = recallocarray(x->v, x->n, x->n + 1, sizeof(*v))) == NULL)
		return -1;
	x->v = v;
	if ((v[x->n].name = strdup(name)) == NULL)
		return -1;
	v[x->n++].by = *by;
	return 1;
}

uint32_t
expelled_at(const struct expelled_hosts *x, const char *name, size_t len)
{
	const struct expelled_host *e = find(x, name, len);

	return e == NULL ? 0 : e->by.time;
}

uint32_t
expelled_sum(const struct expelled_hosts *x)
{
	uint32_t sum = 0, word;
	size_t i;

	for (i = 0; i < x->n; i++) {
		memcpy(&word, x->v[i].by.sig, sizeof(word));
		sum += ntohl(word);
	}
	return x->n > 0 && sum == 0 ? 1 : sum;
}

void
expelled_start(struct mesh *m)
{
	const struct expelled_hosts *x = &m->state.expelled;
	size_t i;

	m->state.expelled.tell_at = NEVER;
	for (i = 0; i < x->n && m->conf->admission == ADMISSION_REQUIRE; i++)
		(void)priv_expel(&x->v[i].by, x->v[i].name);
}

/* Does this member know other expulsions? */
static bool
differs(const struct mesh *m, const struct member *mb)
{
	struct meta meta;

	return !mb->is_self && mb->state <= MEMBER_SUSPECT &&
	       meta_decode(member_meta(mb), mb->metalen, &meta) == 0 &&
	       (meta.caps & META_ADMITS) &&
	       meta.expelled != expelled_sum(&m->state.expelled);
}

static void
tell(struct mesh *m, const struct member *mb, const struct expelled_host *e)
{
	uint8_t b[HEAD + NAME_MAX_LEN] = {MSG_USER, 'w', 'X'};
	struct ipport at;

	admission_put(b + 3, &e->by);
	memcpy(b + HEAD, e->name, strlen(e->name));
	member_ipport(mb, &at);
	tunnel_addr_to(m, &at);
	m->ops.send(&at, b, HEAD + strlen(e->name));
}

/* A member that was away lacks the newest, a new member all. */
void
expelled_tell(struct mesh *m, const struct member *mb)
{
	const struct expelled_hosts *x = &m->state.expelled;
	size_t i, older;

	if (x->n == 0 || !differs(m, mb))
		return;
	for (i = 1; i <= x->n && i <= BURST / 2; i++)
		tell(m, mb, &x->v[x->n - i]);
	older = x->n - (i - 1);
	for (i = 0; i < older && i < BURST / 2; i++)
		tell(m, mb, &x->v[mesh_random(NULL) % older]);
}

static bool
all_agree(const struct mesh *m)
{
	const struct member_table *t = swim_members(m->swim);
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (differs(m, t->list[i]))
			return false;
	return true;
}

void
expelled_members_changed(struct mesh *m, int64_t now)
{
	struct expelled_hosts *x = &m->state.expelled;

	if (x->n == 0 || all_agree(m))
		x->tell_at = NEVER;
	else if (x->tell_at == NEVER)
		x->since = x->tell_at = now;
}

void
expelled_tick(struct mesh *m, int64_t now)
{
	const struct member_table *t = swim_members(m->swim);
	struct expelled_hosts *x = &m->state.expelled;

	if (x->tell_at > now)
		return;
	expelled_tell(m, t->list[mesh_random(NULL) % t->n]);
	x->tell_at = mesh_tell_next(now, x->since);
}

/* Its overlay address stays unreachable, so nothing leaves in clear text. */
static void
remove_member(struct mesh *m, int64_t now, const char *name)
{
	struct member *mb = member_find(
	    swim_members(m->swim), name, strlen(name));

	if (mb != NULL && (mb->is_self || admitted_member(m, mb)))
		return;
	admitted_prune(m, name);
	(void)reconnect_forget(m, name);
	if (mb != NULL)
		swim_expel(m->swim, now, mb);
	m->members_changed = true;
}

/* Returns as expelled_put(). */
static int
expel(struct mesh *m, int64_t now, const char *name, const struct admission *by)
{
	int r = expelled_put(&m->state.expelled, name, by);

	if (r <= 0)
		return r;
	if (m->conf->admission == ADMISSION_REQUIRE)
		(void)priv_expel(by, name);
	remove_member(m, now, name);
	/* This host may have been admitted again. */
	if (strcmp(name, m->name) != 0 || m->state.admission.time <= by->time)
		log_warnx("%s was expelled by the administrator"
			  "\tevent=expelled member=%s",
		    name, name);
	save_now(m, now);
	own_meta_announce(m, now);
	expelled_members_changed(m, now);
	return r;
}

bool
expelled_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len)
{
	char name[NAME_MAX_LEN + 1] = "";
	struct admission by;

	(void)from; /* the signature counts */
	if (len <= HEAD || len > HEAD + NAME_MAX_LEN || plain[0] != MSG_USER ||
	    plain[1] != 'w' || plain[2] != 'X')
		return false;
	admission_get(plain + 3, &by);
	memcpy(name, plain + HEAD, len - HEAD);
	if (check_name(name, len - HEAD) &&
	    expelled_at(&m->state.expelled, name, len - HEAD) < by.time &&
	    admission_valid(
		&m->conf->admins, &by, &identity_none, name, len - HEAD))
		(void)expel(m, now, name, &by);
	return true;
}

/* NULL, or why this expulsion would have no effect. */
static const char *
refuses(const struct mesh *m, const char *name, const struct admission *by)
{
	const struct member *mb;
	struct meta meta;

	if (m->conf->admins.n == 0)
		return "this host has no --admin-key";
	if (name == NULL || !admission_valid(&m->conf->admins, by,
				&identity_none, name, strlen(name)))
		return "no key of --admin-key has signed it";
	/* It would make the next cluster key itself. */
	if (strcmp(name, m->name) == 0)
		return "that is this host: expel it on another member";
	mb = member_find(swim_members(m->swim), name, strlen(name));
	if (mb != NULL &&
	    meta_decode(member_meta(mb), mb->metalen, &meta) == 0 &&
	    meta.admission.time > by->time)
		return "its admission has a time in the future: check the "
		       "clock of this host";
	return NULL;
}

bool
mesh_expel(
    struct mesh *m, int64_t now, const char *text, char *words, size_t len)
{
	const struct member_table *t;
	const char *name, *why = mesh_not_now(m);
	struct admission by;
	bool known;
	unsigned i;
	int r;

	m->now = now;
	name = admission_read(text, &by);
	if (why == NULL)
		why = refuses(m, name, &by);
	if (why != NULL) {
		strlcpy(words, why, len);
		return false;
	}
	t = swim_members(m->swim);
	known = member_find(t, name, strlen(name)) != NULL;
	r = expel(m, now, name, &by);
	for (i = 0; r == 1 && i < t->n; i++)
		if (differs(m, t->list[i]))
			tell(m, t->list[i],
			    find(&m->state.expelled, name, strlen(name)));
	if (r == 1)
		rotation_expelled(m, now);
	snprintf(words, len, "%s %s%s", name,
	    r == 1   ? "is expelled"
	    : r == 0 ? "was expelled before"
		     : "cannot be expelled: 1,024 names are",
	    r == 1 && !known ? "; no member has that name" : "");
	return r != -1;
}
