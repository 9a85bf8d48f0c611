/* Where others see this host's WireGuard, and where this host sees theirs. */
#include "common/log.h"
#include "wesher/nat/nat.h"
#include "wesher/proto/nat_message.h"

#define EACH	(5 * US_PER_S) /* between two changes */
#define SPREADS 5 /* s until all have heard of a change */
#define VALID	(60 * US_PER_S) /* what a member told */

size_t
mapping_put_observed(struct nat *nat, const struct member *of, uint8_t *buf)
{
	struct ipport end;

	/* Behind the same router it sees another address than the rest. */
	if (nat->self->behind_nat || !peers_observed_endpoint(nat->self->peers,
					 nat->self->now, of, &end))
		return 0;
	return observed_endpoint_put(&end, buf);
}

/* Two members see different ports: no third one can know the next. */
static struct ipport
agree(struct mapping *s, int64_t now, uint32_t by, const struct ipport *end)
{
	struct ipport is = *end;

	if (s->by != by && now - s->at < VALID &&
	    ipaddr_eq(&s->told.ip, &end->ip)) {
		if (s->told.port != end->port)
			is.port = 0;
		return is;
	}
	/* Until another member tells, a port that varied still does. */
	if (s->outer.at.port == 0 && ipaddr_eq(&s->outer.at.ip, &end->ip))
		is.port = 0;
	s->told = *end;
	s->by = by;
	s->at = now;
	return is;
}

void
mapping_recv_observed(
    struct nat *nat, const struct member *by, const uint8_t *p, size_t len)
{
	struct mapping *s = &nat->mapping;
	struct ipport end;
	char buf[IPPORT_STRLEN];

	if (!nat->self->behind_nat || by->inside ||
	    !observed_endpoint_get(p, len, &end) || !check_endpoint(&end))
		return;
	end = agree(s, nat->self->now, by->name_hash, &end);
	if (ipport_cmp(&end, &s->outer.at) == 0 ||
	    (s->outer.at.ip.len != 0 && nat->self->now - s->since < EACH))
		return;
	if (s->outer.at.ip.len == 0) /* what others announced before */
		swim_exchange(nat->self->swim, nat->self->now);
	s->outer.at = end;
	s->outer.from = (uint32_t)(self_wall(nat->self) + SPREADS);
	s->since = nat->self->now;
	log_debug(
	    "others see this host's WireGuard at %s", ipport_str(&end, buf));
	self_announce(nat->self);
	peers_recheck(nat->self->peers, nat->self->now);
}
