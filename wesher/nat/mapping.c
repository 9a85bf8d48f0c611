/* Where others see this host's WireGuard, and where this host sees theirs. */
#include <string.h>

#include "common/log.h"
#include "wesher/mesh/mesh_int.h"

#define HEAD	4 /* "wE", port; then the address */
#define EACH	(5 * US_PER_S) /* between two changes */
#define SPREADS 5 /* s until all have heard of a change */
#define VALID	(60 * US_PER_S) /* what a member told */

size_t
sight_tell(void *arg, const struct member *of, uint8_t *buf)
{
	struct mesh *m = arg;
	struct ipport end;

	/* Behind the same router it sees another address than the rest. */
	if (m->addr.inside || !peers_sight(m->peers, m->now, of, &end))
		return 0;
	memcpy(buf, "wE", 2);
	buf[2] = (uint8_t)(end.port >> 8);
	buf[3] = (uint8_t)end.port;
	memcpy(buf + HEAD, end.ip.b, end.ip.len);
	return HEAD + (size_t)end.ip.len;
}

/* Two members see different ports: no third one can know the next. */
static struct ipport
agree(struct sight *s, int64_t now, uint32_t by, const struct ipport *end)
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
sight_told(void *arg, const struct member *by, const uint8_t *p, size_t len)
{
	struct mesh *m = arg;
	struct sight *s = &m->sight;
	struct ipport end;
	char buf[IPPORT_STRLEN];

	if (!m->addr.inside || by->inside || len < HEAD ||
	    memcmp(p, "wE", 2) != 0 ||
	    ipaddr_from_bytes(p + HEAD, len - HEAD, &end.ip) == -1)
		return;
	end.port = (uint16_t)(p[2] << 8 | p[3]);
	if (!check_endpoint(&end))
		return;
	end = agree(s, m->now, by->name_hash, &end);
	if (ipport_cmp(&end, &s->outer.at) == 0 ||
	    (s->outer.at.ip.len != 0 && m->now - s->since < EACH))
		return;
	if (s->outer.at.ip.len == 0) /* what others announced before */
		swim_exchange(m->swim, m->now);
	s->outer.at = end;
	s->outer.from = (uint32_t)(mesh_wall(m) + SPREADS);
	s->since = m->now;
	log_debug(
	    "others see this host's WireGuard at %s", ipport_str(&end, buf));
	own_meta_announce(m, m->now);
	peers_recheck(m->peers, m->now);
}
