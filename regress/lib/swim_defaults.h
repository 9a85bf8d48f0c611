#ifndef REGRESS_SWIM_DEFAULTS_H
#define REGRESS_SWIM_DEFAULTS_H

/*
 * Callbacks for tests that run the membership without the rest of the daemon.
 * They behave like a mesh without admission and NAT: each announcement counts,
 * nothing is signed, and each member can be reached.
 */
#include "wesher/gossip/swim/swim.h"

/* For the initializer of a struct swim_ops. */
#define SWIM_DEFAULT_OPS                                              \
	.admits = default_admits, .order = default_order,             \
	.same_key = default_same_key, .is_local = default_is_local,   \
	.sign = default_sign, .may_list_members = default_allowed,    \
	.is_mass_update = default_same_key,                           \
	.is_on_demand = default_is_on_demand,                         \
	.has_tunnel = default_has_tunnel,                             \
	.unused_tunnel = default_unused_tunnel,                       \
	.is_tunnel_silent = default_is_tunnel_silent,                 \
	.tunnel_received = default_tunnel_received,                   \
	.put_observation = default_put_observation,                   \
	.got_answer = default_got_answer, .got_ack = default_got_ack, \
	.got_observation = default_got_observation, .digest = default_digest

/* For the initializer of a struct swim_config. */
#define SWIM_DEFAULT_CONFIG                                         \
	.rest_above = DEF_REST_ABOVE, .reported = default_reported, \
	.connects = default_allowed

static inline bool
default_admits(void *arg, const struct swim_announcement *a)
{
	(void)arg, (void)a;
	return true;
}

static inline int
default_order(void *arg, const struct member *m, const struct slice *meta)
{
	(void)arg, (void)m, (void)meta;
	return 0;
}

static inline bool
default_same_key(void *arg, const struct member *m, const struct slice *meta)
{
	(void)arg, (void)m, (void)meta;
	return false;
}

static inline bool
default_is_local(void *arg, const struct ipaddr *ip)
{
	(void)arg, (void)ip;
	return false;
}

static inline void
default_sign(void *arg, const struct ipport *at, uint8_t *meta, size_t len)
{
	(void)arg, (void)at, (void)meta, (void)len;
}

static inline bool
default_allowed(void *arg, const struct ipport *to)
{
	(void)arg, (void)to;
	return true;
}

static inline void
default_seen(void *arg, const struct swim_seen *e)
{
	(void)arg, (void)e;
}

static inline uint64_t
default_digest(void *arg, const struct member *m)
{
	(void)arg, (void)m;
	return 0;
}

static inline bool
default_has_tunnel(void *arg, const struct member *m)
{
	(void)arg, (void)m;
	return true;
}

static inline const struct ipaddr *
default_unused_tunnel(void *arg, const struct member *m)
{
	(void)arg, (void)m;
	return NULL;
}

static inline bool
default_is_on_demand(const struct member *m)
{
	(void)m;
	return false;
}

static inline bool
default_is_tunnel_silent(const struct member *m, int64_t now)
{
	(void)m;
	(void)now;
	return false;
}

static inline bool
default_tunnel_received(const struct member *m, int64_t since)
{
	(void)m, (void)since;
	return false;
}

static inline size_t
default_put_observation(void *arg, const struct member *m, uint8_t *buf)
{
	(void)arg, (void)m, (void)buf;
	return 0;
}

static inline void
default_got_answer(const struct member *m, int64_t now)
{
	(void)m;
	(void)now;
}

static inline void
default_got_ack(void *arg, uint32_t seqno)
{
	(void)arg, (void)seqno;
}

static inline void
default_got_observation(void *arg, const struct member *by, const uint8_t *p,
    size_t len)
{
	(void)arg, (void)by, (void)p, (void)len;
}

static inline void
default_reported(void *arg, const struct member *from,
    const uint8_t alive[MEMBER_IDS / 8])
{
	(void)arg, (void)from, (void)alive;
}

#endif
