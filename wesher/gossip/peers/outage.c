/*
 * Why an online member has no tunnel, and what would help, in the gossip
 * process. `wesher status`, `wesher check` and the log use the same words. The
 * words name no member, so that members with the same cause can share a
 * warning.
 */
#include "common/log.h"
#include "wesher/gossip/peers/peers_int.h"

/* A shorter outage is no reason for a warning. */
#define OUTAGE_WARN_AFTER (60 * US_PER_S)

static const struct peers_advice causes[PEERS_CAUSES] = {
    [PEERS_CAUSE_NONE] = {"unknown", "the cause is unknown",
	"run `wesher check` with the member's name"},
    [PEERS_CAUSE_NO_RELAY] = {"no_relay",
	"the routers allow no direct path, and no member relays",
	"start a reachable member with --relay, or forward the ports of one "
	"host"},
    [PEERS_CAUSE_NO_FAMILY] = {"no_family",
	"one host has only IPv4, the other only IPv6, and no member relays",
	"start a member that has both with --relay"},
    [PEERS_CAUSE_RELAY_REFUSED] = {"relay_refused",
	"there is no direct path, and the relays refuse the tunnel",
	"give --relay more ports, or start another relay"},
    [PEERS_CAUSE_RELAY_SILENT] = {"relay_silent",
	"there is no direct path, and nothing passes the relays",
	"open the UDP ports of --relay in the firewall of the relay"},
    [PEERS_CAUSE_NO_UDP] = {"no_udp",
	"this network seems to let no UDP out, and no relay answers",
	"allow outgoing UDP, or start a reachable member with --relay to use "
	"TCP"},
    [PEERS_CAUSE_NO_HELPER] = {"no_helper",
	"no reachable member passes messages between the two hosts, or "
	"one of them gets no UDP",
	"start or upgrade a member that both hosts reach, best with --relay"},
    [PEERS_CAUSE_OLDER_MEMBER] = {"older_release",
	"the member runs 0.1.0 or earlier, which has found no path",
	"upgrade it, or start a reachable member with --relay"},
    [PEERS_CAUSE_FILTERED] = {"filtered",
	"gossip passes, but WireGuard gets no answer",
	"open the WireGuard port (UDP) of both hosts; `wesher check` names it"},
};

/* The advice for a member that was refused a WireGuard peer. */
static const char *
refusal_help(enum peer_why why)
{
	switch (why) {
	case PEER_OUTSIDE_OVERLAY:
	case PEER_NOT_DERIVED:
		return "give all members the same --overlay-net";
	case PEER_STATIC:
		return "start this host with --allow-static";
	case PEER_SELF_ADDR:
	case PEER_ADDR_TAKEN:
		return "change the name or the --overlay-addr of one of the "
		       "two hosts";
	case PEER_NO_FAMILY:
		return "give both hosts IPv4, or both IPv6";
	case PEER_NO_NAT_SUPPORT:
		return "upgrade the member, or open the ports of this host";
	default:
		return "see wesher-messages(7)";
	}
}

const struct peers_advice *
peers_advice(enum peers_cause cause)
{
	return &causes[cause];
}

/* Since when an online member has had no tunnel; NEVER if it has one. */
static int64_t
down_since(const struct peer *p)
{
	if (p->why == PEER_OK && peers_connected(p->m))
		return NEVER;
	if (p->why == PEER_OK && path_is_active(p->path))
		return p->path->lost_at;
	return MAX(p->ev.lost_at, p->m->since);
}

int64_t
peers_down_since(const struct member *m)
{
	return m->udata == NULL ? NEVER : down_since(m->udata);
}

bool
peers_has_had_path(const struct member *m)
{
	const struct peer *p = m->udata;

	return p != NULL && (p->handshake != 0 || p->ev.lost_at != 0);
}

void
peers_set_admitted(struct peers *ps, bool is_admitted)
{
	ps->cfg.lacks_admission = !is_admitted;
}

static struct peers_advice
advice_for_silence(const struct peers *ps, const struct member *m)
{
	struct meta meta;

	if (ps->cfg.lacks_admission &&
	    meta_decode(member_meta(m), m->metalen, &meta) == 0 &&
	    (meta.caps & META_REQUIRES))
		return (struct peers_advice){"refused",
		    "the member requires an admission, and this host has none",
		    "get an invitation with `wesher invite`"};
	return causes[peers_cause(ps, m)];
}

bool
peers_outage(const struct peers *ps, int64_t now, const struct member *m,
    struct peers_outage *o)
{
	const struct peer *p = m->udata;

	if (p == NULL || m->state != MEMBER_ALIVE ||
	    down_since(p) > now - OUTAGE_WARN_AFTER)
		return false;
	o->age = (now - down_since(p)) / US_PER_S;
	if (p->why == PEER_OK) {
		o->advice = advice_for_silence(ps, m);
		return true;
	}
	peer_why_str(ps, p, o->detail, sizeof(o->detail));
	o->advice = (struct peers_advice){
	    "refused", o->detail, refusal_help(p->why)};
	return true;
}

void
tunnel_report_outage(struct peers *ps, struct peer *p)
{
	struct peers_outage o;

	if (p->path->warned_at > p->path->lost_at ||
	    !peers_outage(ps, ps->now, p->m, &o))
		return;
	p->path->warned_at = ps->now;
	log_warnx("no tunnel with %s for a minute: %s; %s"
		  "\tevent=no-tunnel member=%s cause=%s",
	    p->name, o.advice.why, o.advice.help, p->name, o.advice.cause);
}
