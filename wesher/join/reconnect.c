/*
 * Finding lost members again, in the gossip process. Members that failed are
 * tried with a join like any other (failed_members.c); the names of --join are
 * tried whenever no member is at their addresses (seeds.c). Both lists come
 * from what this host saw itself and from its state file, never from what
 * members say about others.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/mesh/mesh_int.h"

#define SAVED_MAX      1024 /* saved members that are tried */
#define ALONE_AT_START (60 * US_PER_S) /* the mesh may be starting */
#define ALONE_SINCE    (5 * US_PER_S) /* it may last a moment only */
#define ALONE_EVERY    (3600 * US_PER_S)
#define RECALL	       (60 * US_PER_S) /* from the first living member */

void
reconnect_init(struct reconnect *r)
{
	r->alone_at = r->recall_at = NEVER;
	r->alone_logged = INT64_MIN / 2;
}

static uint32_t
on_attempt(void *arg, const struct ipport *to)
{
	struct mesh *m = arg;

	return swim_join(m->swim, m->now, to, 0);
}

static const char *
on_spare(void *arg, const struct ipport *to)
{
	struct mesh *m = arg;

	if (reconnect_known(m, to))
		return "another member is there";
	if (!host_addr_reaches(m, &to->ip))
		return "this host has no address of that family";
	if (!mesh_connects(m, to))
		return "the sandbox allows no connection to that port";
	return NULL;
}

/* Members that were never heard may be invented, and try nobody. With n members
 * one of the first few usually has a lower weight, so this loop ends early. */
static bool
on_lighter(void *arg, const char *target, uint64_t slot, uint64_t than)
{
	struct mesh *m = arg;
	const struct member_table *t = swim_members(m->swim);
	const struct member *mb;
	unsigned i;

	for (i = 0; i < t->n; i++) {
		mb = t->list[i];
		if (!mb->is_self && mb->has_ext &&
		    mb->state <= MEMBER_SUSPECT &&
		    (mb->answered || mb->heard) &&
		    failed_weight(target, slot, mb->name) < than)
			return true;
	}
	return false;
}

static const struct failed_ops failed_ops = {
    .attempt = on_attempt,
    .spare = on_spare,
    .lighter = on_lighter,
    .random = mesh_random,
};

bool
reconnect_known(const struct mesh *m, const struct ipport *to)
{
	const struct member *mb = member_find_addr(swim_members(m->swim), to);

	return mb != NULL && !mb->is_self && mb->state == MEMBER_ALIVE;
}

struct ipport
reconnect_addr(const struct mesh *m, const struct state_node *n)
{
	struct ipport at = n->addr;

	if (at.port == 0)
		at.port = m->conf->cluster_port;
	return at;
}

size_t
reconnect_saved(struct mesh *m, int64_t now)
{
	const struct state_node *node = m->state.nodes;
	struct ipport at;
	size_t i, n = 0;

	for (i = 0; i < m->state.nnodes && n < SAVED_MAX; i++, node++) {
		at = reconnect_addr(m, node);
		if (strcmp(node->name, m->name) != 0 &&
		    seeds_add_addr(m->seeds, &at, now) == 0)
			n++;
	}
	return n;
}

static void
add_failed(struct mesh *m, const struct state_node *saved, int64_t failed)
{
	struct state_node n = *saved;

	n.addr = reconnect_addr(m, saved);
	n.failed = failed;
	(void)failed_add(m->failed, m->now, mesh_wall(m), &n);
}

void
reconnect_start(struct mesh *m, int64_t now)
{
	struct state_node *n = m->state.nodes;
	size_t i, kept = 0;

	m->failed = failed_new(
	    &failed_ops, m, m->name, m->conf->forget_after * US_PER_S);
	if (m->failed == NULL)
		fatalx("cannot start the mesh: out of memory");
	for (i = 0; i < m->state.nnodes; i++, n++) {
		if (n->failed == 0) {
			m->state.nodes[kept++] = *n;
			continue;
		}
		add_failed(m, n, n->failed);
		free(n->name);
		free(n->meta);
	}
	m->state.nnodes = kept;
	m->reconnect.alone_at = now + ALONE_AT_START;
}

bool
reconnect_all_back(struct mesh *m)
{
	size_t *i = &m->reconnect.nback;
	const char *name;

	for (; *i < m->state.nnodes; ++*i) {
		name = m->state.nodes[*i].name;
		if (strcmp(name, m->name) != 0 &&
		    member_find(swim_members(m->swim), name, strlen(name)) ==
			NULL)
			return false;
	}
	return true;
}

void
reconnect_missing(struct mesh *m)
{
	int64_t failed = m->state.saved != 0 ? m->state.saved : mesh_wall(m);
	const struct state_node *n = m->state.nodes;
	const struct member *mb;
	size_t i;

	m->reconnect.recalled = true;
	m->reconnect.recall_at = NEVER;
	for (i = 0; i < m->state.nnodes; i++, n++) {
		mb = member_find(
		    swim_members(m->swim), n->name, strlen(n->name));
		if (n->answered && (mb == NULL || mb->state == MEMBER_DEAD) &&
		    failed_find(m->failed, n->name) == NULL)
			add_failed(m, n, failed);
	}
}

static bool
drop_failed(struct mesh *m, const char *name)
{
	const struct state_node *n = failed_find(m->failed, name);

	if (n == NULL)
		return false;
	seeds_drop(m->seeds, &n->addr);
	return failed_drop(m->failed, name);
}

/* Among the members of the last run. */
static bool
drop_saved(struct mesh *m, const char *name)
{
	struct state_node *nodes = m->state.nodes;
	struct ipport at;
	size_t i;

	for (i = 0; i < m->state.nnodes; i++)
		if (strcmp(nodes[i].name, name) == 0)
			break;
	if (i == m->state.nnodes)
		return false;
	at = reconnect_addr(m, &nodes[i]);
	seeds_drop(m->seeds, &at);
	free(nodes[i].name);
	free(nodes[i].meta);
	memmove(
	    &nodes[i], &nodes[i + 1], (--m->state.nnodes - i) * sizeof(*nodes));
	m->reconnect.nback -= i < m->reconnect.nback;
	return true;
}

bool
reconnect_forget(struct mesh *m, const char *name)
{
	bool failed = drop_failed(m, name);

	return drop_saved(m, name) || failed;
}

/* It said goodbye, so it is not missing. */
static void
member_left(struct mesh *m, const char *name)
{
	size_t i;

	for (i = 0; i < m->state.nnodes; i++)
		if (strcmp(m->state.nodes[i].name, name) == 0)
			m->state.nodes[i].answered = false;
}

/* A member may claim any address: keep only one that answered from there. */
static void
member_failed(struct mesh *m, const struct member *mb)
{
	struct state_node n;
	struct peer_view v;

	if (!mb->answered)
		return;
	save_member(m, mb, &v, &n);
	n.failed = mesh_wall(m);
	(void)failed_add(m->failed, m->now, n.failed, &n);
}

bool
reconnect_event(struct mesh *m, const struct swim_event *ev)
{
	if (ev->type == SWIM_EV_LEFT)
		member_left(m, ev->m->name);
	if (ev->type == SWIM_EV_FAILED)
		member_failed(m, ev->m);
	else if (ev->type == SWIM_EV_JOIN || ev->type == SWIM_EV_LEFT)
		return failed_drop(m->failed, ev->m->name) &&
		       ev->type == SWIM_EV_JOIN;
	return false;
}

void
reconnect_members_changed(struct mesh *m, int64_t now)
{
	struct reconnect *r = &m->reconnect;
	const unsigned alive = swim_living(m->swim);

	seeds_members_changed(m->seeds, now);
	if (alive > 1) {
		if (!r->recalled && r->recall_at == NEVER)
			r->recall_at = now + RECALL;
		if (r->alone)
			log_warnx("no longer alone: %u members are alive"
				  "\tevent=not-alone alive=%u",
			    alive, alive);
		r->alone_at = NEVER;
		r->alone = false;
	} else if (r->alone_at == NEVER) {
		r->alone_at = r->alone_logged + ALONE_EVERY;
		if (r->alone_at < now + ALONE_SINCE)
			r->alone_at = now + ALONE_SINCE;
	}
}

void
reconnect_all(struct mesh *m, int64_t now)
{
	const unsigned alive = swim_living(m->swim);

	seeds_again(m->seeds, now, alive < 2);
	failed_hurry(m->failed, now);
	if (alive < 2)
		(void)reconnect_saved(m, now);
}

static void
log_alone(struct mesh *m, int64_t now)
{
	size_t n = failed_count(m->failed) + seeds_saved(m->seeds);
	unsigned names = seeds_names(m->seeds);

	m->reconnect.alone_at = now + ALONE_EVERY;
	if (n == 0 && names == 0)
		return;
	log_warnx("this host is alone: trying %zu former members and %u of "
		  "--join\tevent=alone",
	    n, names);
	m->reconnect.alone = true;
	m->reconnect.alone_logged = now;
}

void
reconnect_tick(struct mesh *m, int64_t now)
{
	failed_tick(m->failed, now, mesh_wall(m));
	if (now >= m->reconnect.alone_at)
		log_alone(m, now);
	if (now >= m->reconnect.recall_at) {
		reconnect_missing(m);
		m->save.at = now;
	}
}

int64_t
reconnect_deadline(const struct mesh *m)
{
	int64_t d = failed_deadline(m->failed);

	d = earlier(d, m->reconnect.alone_at);
	return earlier(d, m->reconnect.recall_at);
}
