/*
 * Observed and mapped WireGuard endpoints, in the gossip process. This host
 * reports the endpoints of members behind NAT to them. Behind NAT, it announces
 * what members report. A member may report anything, so changes are rate
 * limited.
 */
#include "common/log.h"
#include "wesher/nat/nat.h"
#include "wesher/proto/nat_message.h"

#define CHANGE_INTERVAL_MIN (5 * US_PER_S)
/* All members have heard of a change after this time. */
#define GOSSIP_DELAY_S	     5
#define OBSERVATION_LIFETIME (60 * US_PER_S)

size_t
mapping_put_observed(struct nat *nat, const struct member *of, uint8_t *buf)
{
	struct ipport end;

	/* A host behind NAT reports nothing: behind the member's own router it
	 * would observe a different address than all others. */
	if (nat->self->behind_nat || !peers_observed_endpoint(nat->self->peers,
					 nat->self->now, of, &end))
		return 0;
	return observed_endpoint_put(&end, buf);
}

/* Returns the endpoint to announce. If two members observe different ports, the
 * NAT is symmetric and the port is 0: no third member can predict its own. */
static struct ipport
merge_observation(
    struct mapping *s, int64_t now, uint32_t by, const struct ipport *end)
{
	struct ipport is = *end;

	if (s->by != by && now - s->observed_at < OBSERVATION_LIFETIME &&
	    ipaddr_eq(&s->observed.ip, &end->ip)) {
		if (s->observed.port != end->port)
			is.port = 0;
		return is;
	}
	/* The port stays 0 until a second member reports the same one. */
	if (s->mapped.at.port == 0 && ipaddr_eq(&s->mapped.at.ip, &end->ip))
		is.port = 0;
	s->observed = *end;
	s->by = by;
	s->observed_at = now;
	return is;
}

void
mapping_recv_observed(
    struct nat *nat, const struct member *by, const uint8_t *p, size_t len)
{
	struct self *self = nat->self;
	struct mapping *s = &nat->mapping;
	struct ipport end;
	char buf[IPPORT_STRLEN];

	if (!self->behind_nat || by->inside ||
	    !observed_endpoint_get(p, len, &end) || !check_endpoint(&end))
		return;
	end = merge_observation(s, self->now, by->name_hash, &end);
	if (ipport_cmp(&end, &s->mapped.at) == 0 ||
	    (s->mapped.at.ip.len != 0 &&
		self->now - s->changed_at < CHANGE_INTERVAL_MIN))
		return;
	/* On the first report, fetch the endpoints that others announced
	 * earlier. */
	if (s->mapped.at.ip.len == 0)
		swim_exchange(self->swim, self->now);
	s->mapped.at = end;
	s->mapped.from = (uint32_t)(self_wall(self) + GOSSIP_DELAY_S);
	s->changed_at = self->now;
	log_debug(
	    "others see this host's WireGuard at %s", ipport_str(&end, buf));
	self_announce(self);
	peers_recheck(self->peers, self->now);
}
