#ifndef WESHER_NET_PRIV_CLIENT_H
#define WESHER_NET_PRIV_CLIENT_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "common/privmsg.h"

/*
 * The gossip process's end of the boundary, wesher-priv(8). priv_x() sends the
 * request x, which do_x() in priv/request_dispatch.c serves. Requests are queued and
 * never block; the answer is a RESULT with the request's number.
 */
struct event_base;

struct priv_client_handler {
	void (*hello)(const struct priv_hello *m);
	void (*net)(const struct priv_net *m);
	void (*result)(const struct priv_result *m);
	void (*stat)(const struct priv_stat *m);
	void (*leave)(void);
	void (*stop)(void);
	void (*gone)(const char *why); /* wesher-priv ended, or a bad record */
	void (*kept)(const struct priv_route *m);
};

/* 0, or -1 with errno. */
int priv_client_start(
    struct event_base *base, int fd, const struct priv_client_handler *h);

/*
 * Number, queue and send a request; its size follows from its type. Returns its
 * number (never 0), or 0 when out of memory.
 */
uint32_t priv_request(union priv_msg *m, enum priv_type type);

static inline uint32_t
priv_bare(enum priv_type type)
{
	union priv_msg m = {.h = {0}};

	return priv_request(&m, type);
}

#define priv_ready() priv_bare(PRIV_READY)
#define priv_sync()  priv_bare(PRIV_SYNC)
#define priv_stats() priv_bare(PRIV_STATS)
#define priv_rekey() priv_bare(PRIV_REKEY)

static inline uint32_t
priv_self(uint8_t attempt, bool own_port)
{
	union priv_msg m = {.self = {.attempt = attempt, .own_port = own_port}};

	return priv_request(&m, PRIV_SELF);
}

/* The header is filled in here. */
static inline uint32_t
priv_peer_set(const struct priv_peer_set *p)
{
	union priv_msg m = {.peer_set = *p};

	return priv_request(&m, PRIV_PEER_SET);
}

static inline uint32_t
priv_peer_del(const uint8_t key[WG_KEY_LEN])
{
	union priv_msg m = {.h = {0}};

	memcpy(m.peer_del.key, key, WG_KEY_LEN);
	return priv_request(&m, PRIV_PEER_DEL);
}

static inline uint32_t
priv_alive(uint32_t members, uint32_t alive, uint32_t failed)
{
	union priv_msg m = {
	    .alive = {.members = members, .alive = alive, .failed = failed}};

	return priv_request(&m, PRIV_ALIVE);
}

/* Keep an address unreachable for that many seconds; 0: no longer. */
static inline uint32_t
priv_vacant(const struct ipaddr *addr, uint32_t seconds)
{
	union priv_msg m = {.vacant = {.seconds = seconds}};

	priv_ip_to(&m.vacant.addr, addr);
	return priv_request(&m, PRIV_VACANT);
}

/* Send one packet from WireGuard's port. */
static inline uint32_t
priv_punch(const struct ipport *to)
{
	union priv_msg m = {.h = {0}};

	priv_ep_to(&m.punch.endpoint, to);
	return priv_request(&m, PRIV_PUNCH);
}

/* Give a prefix to the peer with that key, or remove it if key is NULL. */
static inline uint32_t
priv_route(const struct ipnet *net, const uint8_t *key)
{
	union priv_msg m = {.route = {.bits = net->bits}};

	priv_ip_to(&m.route.addr, &net->ip);
	if (key != NULL)
		memcpy(m.route.key, key, WG_KEY_LEN);
	return priv_request(&m, PRIV_ROUTE);
}

/* Begin or end default deny, which applies while this host has no signed rules. */
static inline uint32_t
priv_filter(bool denies)
{
	union priv_msg m = {.filter = {.denies = denies}};

	return priv_request(&m, PRIV_FILTER);
}

/* The administrator has expelled that name. */
static inline uint32_t
priv_expel(const struct admission *by, const char *name)
{
	union priv_msg m = {.expel = {.by = *by}};

	m.expel.namelen = (uint8_t)strlen(name);
	memcpy(m.expel.name, name, m.expel.namelen);
	return priv_request(&m, PRIV_EXPEL);
}

/* The administrator has signed that record. */
static inline uint32_t
priv_record(const struct record *r)
{
	union priv_msg m = {.record = {.record = *r}};

	return priv_request(&m, PRIV_RECORD);
}

#endif
