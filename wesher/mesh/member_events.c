/*
 * What follows when members come, change, fail and leave, in the gossip process.
 * Names, addresses and metadata are a member's choice. swim/ has checked their
 * form; peers/ decides what a member gets.
 */
#include <string.h>

#include "common/log.h"
#include "wesher/lib/event.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/local_addr.h"

#define ANNOUNCE_WAIT (2 * US_PER_S) /* for wesher-priv's answers */

static void
on_send(void *arg, const struct ipport *to, const uint8_t *plain, size_t len)
{
	struct mesh *m = arg;
	struct ipport at = *to;

	tunnel_addr_to(m, &at);
	m->ops.send(&at, plain, len);
}

static void
on_stream(void *arg, uint32_t id, enum swim_stream_kind kind,
    const struct ipport *to, const uint8_t *msg, size_t len)
{
	struct mesh *m = arg;
	struct ipport at = *to;

	(void)kind;
	other_family_to(m, &at);
	m->ops.stream(id, &at, msg, len);
}

static enum peers_news
news_of(const struct swim_event *ev)
{
	if (ev->joining)
		return PEERS_JOINING;
	if (!ev->direct)
		return PEERS_GOSSIP;
	return ev->pushpull && ev->type != SWIM_EV_LEFT ? PEERS_ASKED
							: PEERS_DIRECT;
}

static void
say_change(const struct swim_event *ev)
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
	/* Thousands may come at once: decode metadata only for a listener. */
	if (!event_heard(&news))
		return;
	if (meta_decode(member_meta(ev->m), ev->m->metalen, &meta) == 0)
		news.overlay = meta.overlay;
	event_sayf(&news, "%s at %s %s", ev->m->name,
	    ipport_str(&news.addr, at), event_name(news.kind));
}

static void
on_change(struct mesh *m, const struct swim_event *ev)
{
	bool back;

	if (ev->m->is_self)
		return;
	say_change(ev);
	if (ev->type == SWIM_EV_JOIN)
		name_conflict_forget(m, ev->m);
	if (ev->type == SWIM_EV_JOIN && ev->direct)
		m->met = true;
	m->members_changed = true;
	m->go_changed = m->go_changed || !ev->m->inside;
	if (ev->m->inside)
		host_addr_tunnels(m);
	back = reconnect_event(m, ev) || ev->back;
	if (back)
		overlay_conflict_healed(m, m->now);
	else if (ev->is_new)
		overlay_conflict_new_member(m, m->now, ev->m);
	if (ev->m->state <= MEMBER_SUSPECT)
		overlay_conflict_news(m, m->now, ev->m);
	peers_update(m->peers, m->now, ev->m, news_of(ev));
	m->peer_missing |= ev->m->udata == NULL;
	m->shared.seen |= peers_has_self_key(ev->m);
	if (ev->direct && ev->pushpull)
		expelled_tell(m, ev->m);
	reach_met(m, m->now, ev->m);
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
	case SWIM_EV_SUSPECT:
		log_info("%s is suspected to have failed"
			 "\tevent=suspected member=%s",
		    ev->m->name, ev->m->name);
		break;
	case SWIM_EV_REFUTED:
		log_info("%s refuted the suspicion\tevent=refuted member=%s",
		    ev->m->name, ev->m->name);
		overlay_conflict_news(m, m->now, ev->m);
		break;
	case SWIM_EV_ANSWERED:
		peers_answered(m->peers, m->now, ev->m);
		break;
	case SWIM_EV_REAPED:
		name_conflict_forget(m, ev->m);
		graph_forget(m, ev->m);
		peers_forget(m->peers, m->now, ev->m, m->forgetting);
		break;
	case SWIM_EV_CONFLICT:
	case SWIM_EV_SELF_CONFLICT:
		if (ev->same_key)
			name_conflict_doubt(m, ev->m, ev->addr);
		else
			name_conflict_seen(m, ev->m, ev->addr, false);
		break;
	case SWIM_EV_RETURNED:
		/* Go members have replaced their peers meanwhile. */
		m->members_changed = m->go_changed = m->returned = true;
		host_addr_returned(m);
		break;
	case SWIM_EV_LEAVE_DONE:
		m->finished = true;
		break;
	}
}

static void
joined(struct mesh *m, const struct swim_join_result *res, const char *at)
{
	log_info("joined through %s: %u members, %u of them new"
		 "\tevent=met addr=%s members=%u new=%u",
	    at, res->members, res->learned, at, res->members, res->learned);
	if (!seeds_any(m->seeds))
		name_conflict_forget(m, NULL);
	m->met = m->sync_wanted = true;
	m->announce_at = m->now + ANNOUNCE_WAIT;
	peers_mark(m->peers);
}

static void
on_join_done(void *arg, const struct swim_join_result *res)
{
	const char *why = res->why != NULL ? res->why : "refused";
	enum join_outcome how = JOIN_FAILED;
	struct mesh *m = arg;
	char at[IPPORT_STRLEN];
	uint32_t id;

	kept_addr_answer(m, res);
	if (overlay_probe_done(m, res, &id))
		return;
	ipport_str(&res->to, at);
	if (res->only_self) {
		log_debug("%s is this host", at);
		how = JOIN_SELF;
		why = "it is this host";
	} else if (res->former) {
		m->addr.stale = res->to;
		host_addr_join_soon(m, m->now + US_PER_S);
	} else if (res->query) {
		why = "it was only asked for this host's address";
	} else if (res->refused_name) {
		name_conflict_seen(m, NULL, &res->to, true);
		why = "a member there has the name of this host";
	} else if (res->ok) {
		joined(m, res, at);
		how = JOIN_REACHED;
	}
	if (!failed_tried(m->failed, id, how == JOIN_SELF))
		seeds_tried(m->seeds, m->now, id, how, why);
}

static void
on_seen(void *arg, const struct swim_seen *e)
{
	overlay_probe_entry(arg, e);
}

static unsigned
traits(void *arg, const uint8_t *meta, size_t len, const struct ipaddr *at)
{
	struct meta m;

	(void)arg;
	if (!meta_decode_ext(meta, len, &m))
		return 0;
	return SWIM_HAS_EXT | (ipaddr_eq(&m.overlay, at) ? SWIM_INSIDE : 0) |
	       (m.caps & META_SEES_INSIDE ? SWIM_SEES_INSIDE : 0);
}

static bool
same_key(void *arg, const struct member *mb, const struct slice *meta)
{
	struct meta known, told;

	(void)arg;
	return meta_decode(member_meta(mb), mb->metalen, &known) == 0 &&
	       meta_decode(meta->p, meta->len, &told) == 0 &&
	       known.has_pubkey && told.has_pubkey &&
	       memcmp(known.pubkey, told.pubkey, WG_KEY_LEN) == 0;
}

static bool
is_local(void *arg, const struct ipaddr *ip)
{
	const struct mesh *m = arg;

	return local_addr_is_own(&m->addr.net, ip) ||
	       ipaddr_eq(&m->reach.seen, ip);
}

static bool
linked(void *arg, const struct member *m)
{
	(void)arg;
	return peers_connected(m);
}

const struct swim_ops member_events_ops = {
    .send = on_send,
    .stream = on_stream,
    .event = on_event,
    .join_done = on_join_done,
    .seen = on_seen,
    .traits = traits,
    .admits = admitted_host,
    .order = admitted_order,
    .same_key = same_key,
    .is_local = is_local,
    .sign = admitted_sign,
    .confides = key_choice_confides,
    .linked = linked,
    .sight = sight_tell,
    .sighted = sight_told,
    .random = mesh_random,
};
