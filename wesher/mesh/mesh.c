/*
 * The mesh, in the gossip process: connects the members (swim/) with their
 * tunnels (peers/), the hosts to join (seeds.c, reconnect.c) and the saved state
 * (state.c).
 *
 * The order of a join: learn the members, request their tunnels, wait for
 * wesher-priv's answers, and only then announce this host to them. A member that
 * hears of this host sends into its tunnel, so this end must be ready.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <sodium.h>

#include "common/log.h"
#include "wesher/lib/random.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/priv_client.h"

#define TELL_MIN    (200 * US_PER_MS)
#define TELL_MAX    (10 * US_PER_S)
#define ALIVE_EVERY (PRIV_ALIVE_INTERVAL * US_PER_S)
/* Send ALIVE up to this much early when a probe wakes the process anyway. */
#define ALIVE_EARLY  (ALIVE_EVERY / 2)
#define CHANGED_EACH 200 /* us for each of many members: see MANY_MEMBERS */

struct mesh *
mesh_new(const struct conf *conf, const struct mesh_ops *ops, struct state *st)
{
	/* The state holds the cluster key. */
	struct mesh *m;

	if (sodium_init() == -1 || (m = sodium_malloc(sizeof(*m))) == NULL)
		return NULL;
	memset(m, 0, sizeof(*m));
	m->conf = conf;
	m->ops = *ops;
	m->state = *st;
	sodium_memzero(st, sizeof(*st));
	m->state.usage.saved = m->state.usage.own;
	overlay_addr_init(&m->overlay);
	overlay_probe_init(&m->probe);
	overlay_conflict_init(&m->conflict);
	reconnect_init(&m->reconnect);
	name_conflicts_init(&m->conflicts);
	admitted_init(m);
	kept_addr_init(m);
	reach_init(m);
	check_init(&m->checks);
	rotation_init(&m->rotation);
	if (!relay_give_init(m)) {
		mesh_free(m);
		return NULL;
	}
	m->alive_at = m->announce_at = m->sync_latest = NEVER;
	m->save.at = m->addr.route_at = m->addr.join_at = NEVER;
	m->changed_at = INT64_MIN / 2;
	return m;
}

void
mesh_free(struct mesh *m)
{
	if (m == NULL)
		return;
	peers_free(m->peers);
	swim_free(m->swim);
	seeds_free(m->seeds);
	failed_free(m->failed);
	overlay_probe_free(&m->probe);
	check_free(&m->checks);
	free(m->overlay.candidates);
	free(m->others);
	free(m->relaying.pair);
	state_clear(&m->state);
	sodium_free(m);
}

int64_t
mesh_wall_us(const struct mesh *m)
{
	struct timespec ts;

	if (m->ops.wall != NULL)
		return m->ops.wall();
	clock_gettime(CLOCK_REALTIME, &ts);
	return ts.tv_sec * US_PER_S + ts.tv_nsec / 1000;
}

int64_t
mesh_wall(const struct mesh *m)
{
	return mesh_wall_us(m) / US_PER_S;
}

uint32_t
mesh_random(void *arg)
{
	(void)arg;
	return random_u32();
}

void
mesh_random_key(uint8_t *key, size_t len)
{
	uint32_t word;
	size_t i;

	for (i = 0; i < len; i += sizeof(word)) {
		word = random_u32();
		memcpy(key + i, &word, sizeof(word));
	}
}

int64_t
mesh_tell_next(int64_t now, int64_t since)
{
	int64_t wait = (now - since) / 20;

	wait = wait < TELL_MIN ? TELL_MIN : wait;
	return now + (wait > TELL_MAX ? TELL_MAX : wait);
}

bool
mesh_connects(const struct mesh *m, const struct ipport *to)
{
	return m->ops.connects == NULL || m->ops.connects(to);
}

static void
members_changed(struct mesh *m, int64_t now)
{
	unsigned n = swim_members(m->swim)->n;

	m->members_changed = false;
	m->changed_at = now + (n < MANY_MEMBERS ? 0 : n * CHANGED_EACH);
	own_meta_members_changed(m, now);
	shared_key_look(m, now);
	if (m->go_changed)
		peers_members_changed(m->peers, now);
	m->go_changed = false;
	reconnect_members_changed(m, now);
	rotation_members_changed(m, now);
	expelled_members_changed(m, now);
	save_soon(m, now);
}

/* SYNC removes the tunnels of an earlier run that no member claimed again. */
static void
sync_tunnels(struct mesh *m, int64_t now)
{
	if (m->synced)
		return;
	if (m->met && now >= m->sync_latest)
		m->sync_wanted = m->sync_anyway = true;
	if (!m->sync_wanted || !(m->sync_anyway || reconnect_all_back(m)) ||
	    !peers_settled(m->peers))
		return;
	m->synced = priv_sync() != 0;
	/* A removed tunnel may have had the address of another member. */
	if (m->synced)
		peers_retry(m->peers, now);
}

/* Do what has become possible or necessary by the call under way. */
static void
follow_up(struct mesh *m, int64_t now)
{
	if (m->swim == NULL || m->leaving)
		return;
	kept_addr_follow_up(m, now);
	overlay_probe_follow_up(m, now);
	overlay_conflict_follow_up(m, now);
	if (m->announce_at != NEVER &&
	    ((peers_reached(m->peers) && !m->overlay.moving) ||
		now >= m->announce_at)) {
		m->announce_at = NEVER;
		swim_announce(m->swim, now);
	}
	sync_tunnels(m, now);
	host_addr_follow_up(m, now);
	if (m->returned) {
		m->returned = false;
		reconnect_all(m, now);
	}
	if (m->members_changed && now >= m->changed_at)
		members_changed(m, now);
}

void
mesh_result(struct mesh *m, int64_t now, const struct priv_result *r)
{
	m->now = now;
	if (r->error != 0)
		m->errors[r->error > 0 && r->error < MESH_ERRNOS ? r->error
								 : 0]++;
	if (r->request == PRIV_SELF)
		overlay_addr_result(m, now, r);
	else if (r->request == PRIV_REKEY)
		shared_key_result(m, now, r);
	else if (m->peers != NULL &&
		 (r->request == PRIV_PEER_SET || r->request == PRIV_PEER_DEL))
		peers_result(m->peers, now, r);
	else if (r->error != 0)
		log_debug("wesher-priv: %s: %s", priv_type_name(r->request),
		    priv_reason(r->error));
	follow_up(m, now);
}

void
mesh_stat(struct mesh *m, int64_t now, const struct priv_stat *s)
{
	struct adopted *a = &m->adopted;
	struct ipport end;

	if (m->peers != NULL)
		peers_stat(m->peers, now, s);
	else if ((s->flags & PRIV_STAT_ADOPTED) &&
		 a->nends < sizeof(a->ends) / sizeof(a->ends[0]) &&
		 priv_ep_from(&end, &s->endpoint) && end.ip.len != 0)
		a->ends[a->nends++] = end.ip;
}

void
mesh_leave(struct mesh *m, int64_t now)
{
	m->now = now;
	if (m->leaving)
		return;
	m->leaving = true;
	log_info("leaving the mesh\tevent=leaving");
	save_now(m, now);
	if (m->swim == NULL)
		m->finished = true;
	else
		swim_leave(m->swim, now);
}

void
mesh_stop(struct mesh *m, int64_t now)
{
	m->now = now;
	save_now(m, now);
	m->leaving = m->finished = true;
}

bool
mesh_may_ask(const struct mesh *m)
{
	return m->peers != NULL;
}

void
mesh_watch(struct mesh *m, int64_t now, bool on)
{
	m->watched = on;
	if (m->peers != NULL)
		peers_watch(m->peers, now, on);
}

bool
mesh_finished(const struct mesh *m)
{
	return m->finished;
}

bool
mesh_knows(const struct mesh *m, const struct ipaddr *ip)
{
	const struct ipport at = {.ip = *ip, .port = m->conf->cluster_port};

	return m->swim != NULL &&
	       member_find_addr(swim_members(m->swim), &at) != NULL;
}

int
mesh_packet(struct mesh *m, int64_t now, const struct ipport *from,
    const uint8_t *plain, size_t len)
{
	struct ipport src = *from;
	int err = 0;

	if (m->swim == NULL)
		return 0;
	m->now = now;
	key_choice_heard(m, from);
	check_packet(m, plain, len);
	if (reach_packet(m, now, plain, len)) {
		follow_up(m, now);
		return 0;
	}
	if (overlay_probe_hides(m, now))
		return 0;
	tunnel_addr_from(m, &src);
	if (!relaying_packet(m, now, &src, plain, len) &&
	    !rotation_packet(m, now, from, plain, len) &&
	    !expelled_packet(m, now, &src, plain, len) &&
	    !invited_packet(m, now, from, plain, len))
		err = swim_packet(m->swim, now, &src, plain, len);
	follow_up(m, now);
	return err;
}

int
mesh_request(struct mesh *m, int64_t now, const struct ipport *from,
    uint8_t type, const uint8_t *body, size_t len, uint8_t **reply,
    size_t *replylen)
{
	struct ipport src = *from;
	int err = 0;

	*reply = NULL;
	*replylen = 0;
	if (m->swim == NULL)
		return 0;
	m->now = now;
	key_choice_heard(m, from);
	check_request(m, now, type, body, len);
	if (!reach_request(m, now, from, type, body, len, reply, replylen) &&
	    !overlay_probe_hides(m, now)) {
		tunnel_addr_from(m, &src);
		err = swim_stream_request(
		    m->swim, now, &src, type, body, len, reply, replylen);
	}
	follow_up(m, now);
	return err;
}

void
mesh_reply(struct mesh *m, int64_t now, uint32_t id, uint8_t type,
    const uint8_t *body, size_t len)
{
	m->now = now;
	key_choice_stream_done(m, true);
	if (!check_reply(m, now, id, body, len, NULL) &&
	    !reach_reply(m, now, id, body, len, NULL))
		swim_stream_reply(m->swim, now, id, type, body, len);
	follow_up(m, now);
}

void
mesh_failed(struct mesh *m, int64_t now, uint32_t id, const char *why)
{
	m->now = now;
	key_choice_stream_done(m, false);
	if (!check_reply(m, now, id, NULL, 0, why) &&
	    !reach_reply(m, now, id, NULL, 0, why))
		swim_stream_failed(m->swim, now, id, why);
	follow_up(m, now);
}

void
mesh_resolved(struct mesh *m, int64_t now, unsigned target,
    const struct ipaddr *addrs, size_t n, const char *why)
{
	struct ipaddr usable[64];
	char words[160] = "";
	size_t i, k = 0;

	m->now = now;
	if (m->leaving)
		return;
	for (i = 0; i < n && k < sizeof(usable) / sizeof(usable[0]); i++)
		if (host_addr_reaches(m, &addrs[i]))
			usable[k++] = addrs[i];
	if (n > 0)
		snprintf(words, sizeof(words),
		    "it has only %s addresses, which this host cannot reach",
		    addrs[0].len == 4 ? "IPv4" : "IPv6");
	else
		snprintf(words, sizeof(words), "cannot resolve the name: %s",
		    why != NULL ? why : "no answer");
	if (check_is_id(target))
		check_resolved(m, now, target, usable, k, words);
	else
		seeds_resolved(m->seeds, now, target, usable, k, words);
}

/* Peers for members that memory was short for when they came. */
static void
add_missing_peers(struct mesh *m)
{
	const struct member_table *t = swim_members(m->swim);
	unsigned i;

	if (!m->peer_missing)
		return;
	m->peer_missing = false;
	for (i = 0; i < t->n; i++) {
		struct member *mb = t->list[i];

		if (mb->state > MEMBER_SUSPECT || mb->is_self ||
		    mb->udata != NULL)
			continue;
		peers_update(m->peers, m->now, mb, PEERS_GOSSIP);
		m->peer_missing |= mb->udata == NULL;
	}
}

static void
send_alive(struct mesh *m, int64_t now)
{
	unsigned n = 0, alive = 0, failed = 0;

	m->alive_at = now + ALIVE_EVERY;
	save_count(m, now);
	if (m->swim != NULL) {
		n = swim_members(m->swim)->n;
		alive = swim_living(m->swim);
		failed = swim_failed(m->swim);
		add_missing_peers(m);
		rotation_expire(m);
	}
	(void)priv_alive(n, alive, failed);
}

void
mesh_tick(struct mesh *m, int64_t now)
{
	m->now = now;
	overlay_addr_tick(m, now);
	if (m->alive_at != NEVER && now >= m->alive_at - ALIVE_EARLY)
		send_alive(m, now);
	if (m->swim == NULL)
		return;
	host_addr_tick(m, now);
	reach_tick(m, now);
	check_tick(m, now);
	rotation_tick(m, now);
	expelled_tick(m, now);
	invited_tick(m, now);
	swim_tick(m->swim, now);
	peers_tick(m->peers, now);
	if (!m->leaving) {
		seeds_tick(m->seeds, now);
		reconnect_tick(m, now);
	}
	follow_up(m, now);
	if (now >= m->save.at)
		save_now(m, now);
	if (m->sync_latest <= now)
		m->sync_latest = m->synced || m->met ? NEVER
						     : now + SYNC_LATEST;
}

void
mesh_woke(struct mesh *m, int64_t now, int64_t slept)
{
	m->now = now;
	log_info("awake again after %lld s\tevent=awake slept=%lld",
	    (long long)(slept / US_PER_S), (long long)(slept / US_PER_S));
	if (m->swim == NULL || m->leaving)
		return;
	swim_woke(m->swim, now, slept);
	seeds_hurry(m->seeds, now);
	failed_hurry(m->failed, now);
}

int64_t
mesh_deadline(const struct mesh *m)
{
	int64_t d = earlier(m->overlay.ask_at, m->alive_at);

	if (m->swim == NULL)
		return d;
	d = earlier(d, host_addr_deadline(m));
	d = earlier(d, m->save.at);
	d = earlier(d, reach_deadline(m));
	d = earlier(d, check_deadline(m));
	d = earlier(d, rotation_deadline(m));
	d = earlier(d, m->state.expelled.tell_at);
	d = earlier(d, m->invited.ask_at);
	d = earlier(d, swim_deadline(m->swim));
	d = earlier(d, peers_deadline(m->peers));
	if (!m->leaving) {
		d = earlier(d, seeds_deadline(m->seeds));
		d = earlier(d, reconnect_deadline(m));
		d = earlier(d, m->announce_at);
		d = earlier(d, m->conflict.check_at);
		if (m->members_changed)
			d = earlier(d, m->changed_at);
	}
	return earlier(d, m->sync_latest);
}
