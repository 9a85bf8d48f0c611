/*
 * The callbacks of swim/, in the gossip process: what follows when members
 * join, change, fail and leave. A member chooses its name, address and
 * metadata. swim/ has checked their form; peers/ decides whether the member
 * gets a tunnel.
 */
#include <string.h>

#include "common/log.h"
#include "wesher/gossip/mesh/mesh_int.h"
#include "wesher/shared/lib/event.h"

/*
 * The views record which members each member sees alive, according to its last
 * push/pull or equal digest. Only `wesher status --graph` reads them. A member
 * may report anything, so their number is limited.
 */

void
member_view_store(void *arg, const struct member *from,
    const uint8_t alive[MEMBER_IDS / 8])
{
	struct mesh *m = arg;
	struct member_view *r = &m->views[0];
	unsigned i;

	/*
	 * Reuse the member's slot, or else take the oldest slot. Free slots
	 * have time 0, so they are taken first.
	 */
	for (i = 0; i < MEMBER_VIEWS_MAX; i++) {
		if (m->views[i].from == from) {
			r = &m->views[i];
			break;
		}
		if (m->views[i].at < r->at)
			r = &m->views[i];
	}
	r->from = from;
	r->at = m->self.now;
	memcpy(r->alive, alive, sizeof(r->alive));
}

/*
 * mb is about to be freed. Drop the view that mb reported, and clear mb's bit
 * in the other views, since its id will be reused.
 */
static void
member_view_forget(struct mesh *m, const struct member *mb)
{
	struct member_view *r;

	for (r = m->views; r < m->views + MEMBER_VIEWS_MAX; r++) {
		if (r->from == mb)
			memset(r, 0, sizeof(*r));
		if (mb->id <= MEMBER_IDS)
			r->alive[(mb->id - 1) / 8] &=
			    (uint8_t) ~(1u << (mb->id - 1) % 8);
	}
}

static void
on_send(void *arg, const struct ipport *to, const uint8_t *plain, size_t len)
{
	struct mesh *m = arg;

	self_send(&m->self, to, plain, len);
}

static void
on_stream(void *arg, uint32_t id, enum swim_stream_kind kind,
    const struct ipport *to, const uint8_t *msg, size_t len)
{
	struct mesh *m = arg;
	struct ipport at = *to;

	if (kind == SWIM_STREAM_PUSHPULL)
		summaries_send_with_pushpull(&m->trust, to);
	tunnel_addr_stream_to(&m->self, &at);
	m->self.ops.stream(id, &at, msg, len);
}

static enum peers_news
event_source(const struct swim_event *ev)
{
	if (ev->joining)
		return PEERS_JOIN_REPLY;
	if (!ev->direct)
		return PEERS_GOSSIP;
	return ev->pushpull && ev->type != SWIM_EV_LEFT ? PEERS_JOIN_REQUEST
							: PEERS_DIRECT;
}

static void
log_change(const struct mesh *m, const struct swim_event *ev)
{
	static const enum event_kind kinds[] = {[SWIM_EV_JOIN] = EVENT_JOINED,
	    [SWIM_EV_UPDATE] = EVENT_UPDATED,
	    [SWIM_EV_FAILED] = EVENT_FAILED,
	    [SWIM_EV_LEFT] = EVENT_LEFT};
	struct event_news news = {.kind = kinds[ev->type],
	    .level = LOG_L_INFO,
	    .member = ev->m->name};
	char at[IPPORT_STRLEN];
	struct meta meta;

	member_ipport(ev->m, &news.addr);
	if (ev->type == SWIM_EV_UPDATE && !ev->changed) {
		log_debug("%s at %s updated", ev->m->name,
		    ipport_str(&news.addr, at));
		return;
	}
	if (ev->type == SWIM_EV_UPDATE)
		news.level = LOG_L_DEBUG;
	if (ev->type == SWIM_EV_FAILED &&
	    missed_leaves_state(&m->join, ev->m) == MEMBER_LEFT)
		news.kind = EVENT_LEFT;
	/* Thousands may come at once: decode metadata only if the event is
	 * logged or monitored. */
	if (!event_is_wanted(&news))
		return;
	if (meta_decode(member_meta(ev->m), ev->m->metalen, &meta) == 0)
		news.overlay = meta.overlay;
	event_sayf(&news, "%s at %s %s", ev->m->name,
	    ipport_str(&news.addr, at), event_name(news.kind));
}

static void
on_change(struct mesh *m, const struct swim_event *ev)
{
	bool has_returned;

	if (ev->m->is_self)
		return;
	if (ev->type == SWIM_EV_JOIN && ev->direct)
		m->self.has_met_member = true;
	m->self.members_changed = true;
	m->go_peers_changed = m->go_peers_changed || !ev->m->tunnel_only;
	if (ev->type == SWIM_EV_JOIN)
		precaution_member_joined(&m->ruleset, ev->m);
	has_returned = join_member_event(&m->join, ev);
	/* join/ has judged whether a failure is a missed leave. */
	log_change(m, ev);
	addrs_member_event(&m->addrs, ev, has_returned);
	peers_update(m->self.peers, m->self.now, ev->m, event_source(ev));
	m->peer_missing |= ev->m->udata == NULL;
	m->join.key_conflict.detected |= peers_has_self_key(ev->m);
	trust_member_event(&m->trust, ev);
	nat_member_event(&m->nat, ev);
	rules_fetch_member_event(&m->ruleset, ev->m);
	routers_member_event(&m->routes, ev);
}

static void
on_event(void *arg, const struct swim_event *ev)
{
	struct mesh *m = arg;

	switch (ev->type) {
	case SWIM_EV_JOIN:
	case SWIM_EV_UPDATE:
	case SWIM_EV_FAILED:
	case SWIM_EV_LEFT:
		on_change(m, ev);
		break;
	case SWIM_EV_VOUCHED:
		m->self.members_changed = true;
		break;
	case SWIM_EV_SUSPECT:
		log_info("%s is suspected to have failed"
			 "\tevent=suspected member=%s",
		    ev->m->name, ev->m->name);
		break;
	case SWIM_EV_REFUTED:
		log_info("%s refuted the suspicion\tevent=refuted member=%s",
		    ev->m->name, ev->m->name);
		overlay_conflict_check_member(&m->addrs, m->self.now, ev->m);
		break;
	case SWIM_EV_ANSWERED:
		peers_member_answered(m->self.peers, m->self.now, ev->m);
		/* After a power cut, only members that have answered are tried for long. */
		if (swim_members(m->self.swim)->n < MANY_MEMBERS)
			self_save(&m->self, SAVE_SOON);
		break;
	case SWIM_EV_SILENT:
		nat_member_silent(&m->nat, ev->m, ev->ping);
		break;
	case SWIM_EV_INDIRECT_ACK:
		peers_member_reached_indirectly(m->self.peers, m->self.now,
		    ev->m);
		break;
	case SWIM_EV_REAPED:
		name_conflict_forget(&m->join, ev->m);
		member_view_forget(m, ev->m);
		routers_member_event(&m->routes, ev);
		peers_forget(m->self.peers, m->self.now, ev->m, m->forgetting);
		tcp_path_forget(&m->nat, ev->m);
		if (ticket_used_at(&m->state, ev->m->name, member_meta(ev->m),
			ev->m->metalen) != 0)
			unreachable_drop_name(&m->state.unreachable,
			    ev->m->name);
		break;
	case SWIM_EV_CONFLICT:
	case SWIM_EV_SELF_CONFLICT:
		if (ev->same_key)
			name_conflict_suspect(&m->join, ev->m, ev->addr, NULL);
		else
			name_conflict_record(&m->join, ev->m, ev->addr, false);
		break;
	case SWIM_EV_RETURNED:
		/* Go members have replaced their peers meanwhile. */
		m->self.members_changed = m->go_peers_changed = true;
		m->addrs.underlay.reconnect = true;
		rejoin_returned(&m->join);
		break;
	case SWIM_EV_LEAVE_DONE:
		m->finished = true;
		break;
	}
}

static void
on_join_done(void *arg, const struct swim_join_result *res)
{
	struct mesh *m = arg;

	join_done(&m->join, res);
	enrolment_join_done(&m->trust, res);
}

static uint64_t
on_digest(void *arg, const struct member *mb)
{
	struct mesh *m = arg;

	return summaries_digest_for(&m->trust, mb);
}

static void
on_query_entry(void *arg, const struct swim_seen *e)
{
	struct mesh *m = arg;

	overlay_probe_mark_claim(&m->addrs, e);
}

static bool
on_admits(void *arg, const struct swim_announcement *a)
{
	struct mesh *m = arg;

	return admit_announcement(&m->trust, a);
}

static int
compare_announcements(void *arg, const struct member *mb,
    const struct slice *meta)
{
	struct mesh *m = arg;

	return admit_compare_announcements(&m->trust, mb, meta);
}

static void
on_sign(void *arg, const struct ipport *at, uint8_t *meta, size_t len)
{
	struct mesh *m = arg;

	admit_sign_announcement(&m->trust, at, meta, len);
}

static bool
may_list_members(void *arg, const struct ipport *to)
{
	struct mesh *m = arg;

	return keyring_may_list_members(&m->trust, to);
}

static size_t
put_observed(void *arg, const struct member *of, uint8_t *buf)
{
	struct mesh *m = arg;

	return mapping_put_observed(&m->nat, of, buf);
}

static void
on_ack(void *arg, uint32_t seqno)
{
	struct mesh *m = arg;

	peers_recv_ack(m->self.peers, m->self.now, seqno);
}

static void
on_observed(void *arg, const struct member *by, const uint8_t *p, size_t len)
{
	struct mesh *m = arg;
	struct ipport at;

	if (m->self.behind_nat && observed_endpoint_get(p, len, &at))
		mapping_recv_observed(&m->nat, by, &at);
}

static unsigned
on_traits(void *arg, const uint8_t *meta, size_t len, const struct ipaddr *at)
{
	struct meta md;

	(void)arg;
	if (!meta_decode_ext(meta, len, &md))
		return 0;
	return SWIM_HAS_EXT |
	       (ipaddr_eq(&md.overlay, at) ? SWIM_TUNNEL_ONLY : 0) |
	       (md.caps & META_DIGEST ? SWIM_DIGESTS : 0) |
	       (md.caps & META_SUPPORTS_NAT ? SWIM_SUPPORTS_NAT : 0);
}

static bool
on_same_key(void *arg, const struct member *mb, const struct slice *meta)
{
	struct meta known, received;

	(void)arg;
	return meta_decode(member_meta(mb), mb->metalen, &known) == 0 &&
	       meta_decode(meta->p, meta->len, &received) == 0 &&
	       known.has_pubkey && received.has_pubkey &&
	       memcmp(known.pubkey, received.pubkey, WG_KEY_LEN) == 0;
}

static bool
is_mass_update(void *arg, const struct member *mb, const struct slice *meta)
{
	const struct mesh *m = arg;
	struct meta known, received;

	return m->conf->admission == ADMISSION_REQUIRE &&
	       meta_decode(member_meta(mb), mb->metalen, &known) == 0 &&
	       meta_decode(meta->p, meta->len, &received) == 0 &&
	       meta_differs_only_in_mesh_state(&known, &received);
}

static bool
on_is_local(void *arg, const struct ipaddr *ip)
{
	const struct mesh *m = arg;

	return local_addr_is_own(&m->addrs.underlay.net, ip) ||
	       ipaddr_eq(&m->addrs.underlay.observed, ip);
}

static bool
has_tunnel(void *arg, const struct member *mb)
{
	(void)arg;
	return peers_connected(mb) && !peers_is_on_demand(mb);
}

static const struct ipaddr *
unused_tunnel(void *arg, const struct member *mb)
{
	const struct mesh *m = arg;

	return peers_unused_tunnel(m->self.peers, mb);
}

const struct swim_ops member_events_ops = {
    .send = on_send,
    .stream = on_stream,
    .event = on_event,
    .join_done = on_join_done,
    .seen = on_query_entry,
    .traits = on_traits,
    .admits = on_admits,
    .order = compare_announcements,
    .same_key = on_same_key,
    .is_local = on_is_local,
    .sign = on_sign,
    .may_list_members = may_list_members,
    .digest = on_digest,
    .has_tunnel = has_tunnel,
    .unused_tunnel = unused_tunnel,
    .is_mass_update = is_mass_update,
    .is_on_demand = peers_is_on_demand,
    .got_answer = peers_note_answer,
    .tunnel_received = peers_path_received,
    .is_tunnel_silent = peers_is_silent,
    .put_observation = put_observed,
    .got_ack = on_ack,
    .got_observation = on_observed,
    .random = self_random,
};
