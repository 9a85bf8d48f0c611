/*
 * How a stream is opened through routers and tunnels. Its first packet takes the
 * whole way and is repeated as TCP does. When it arrives the way back exists, and
 * the request and its answer take the time of their round trips. On a spare
 * connection, that first packet stands for the request.
 */
#include <stdlib.h>
#include <string.h>

#include "regress/sim/underlay.h"
#include "wesher/gossip/net/net_int.h"

#define PORT_FIRST 32768
#define PORTS	   28000

struct connection {
	bool used;
	uint32_t life; /* of this entry */
	uint32_t node, node_life, id; /* whose stream */
	struct ipport from, to;
	uint8_t *msg; /* NULL: it becomes a spare */
	size_t len;
	uint32_t key;
	unsigned tries;
	bool is_on_spare;
};

static void
end(struct connection *k)
{
	free(k->msg);
	k->msg = NULL;
	k->used = false;
	k->life++;
}

void
connections_free(struct sim_underlay *u)
{
	uint32_t i;

	for (i = 0; i < u->nconn; i++)
		free(u->conn[i].msg);
	free(u->conn);
}

static uint32_t
unused(struct sim_underlay *u)
{
	uint32_t i;

	for (i = 0; i < u->nconn; i++)
		if (!u->conn[i].used)
			return i;
	u->conn = reallocarray(u->conn, ++u->nconn, sizeof(*u->conn));
	sim_assert(u->conn != NULL);
	memset(&u->conn[i], 0, sizeof(u->conn[i]));
	return i;
}

static void
send_syn(struct cluster *c, uint32_t i)
{
	struct connection *k = &c->underlay->conn[i];
	struct node *n = &c->node[k->node];
	uint32_t what = parcel_new(&c->q);
	struct parcel *p = parcel(&c->q, what);

	p->kind = P_SYN;
	p->tcp = true;
	p->len = 0;
	p->id = i;
	p->life = k->life;
	p->src = k->from;
	p->dst = k->to;
	if (ipnet_contains(&n->host->conf.overlay, &k->to.ip)) {
		p->head.inner = INNER_SYN;
		p->head.syn = i;
		tunnel_send(n, &k->to.ip, what);
	} else if (k->from.ip.len == 0 ||
		   host_has_addr(c, k->node, &k->from.ip)) {
		underlay_send(n, what);
	} else {
		parcel_free(&c->q, what);
	}
}

/* Send the first packet, and again after 1, 2 and 4 s. */
void
connection_again(struct cluster *c, uint32_t i, uint32_t life)
{
	struct connection *k = &c->underlay->conn[i];
	int64_t wait = SEC << k->tries;
	uint32_t what;
	struct parcel *p;

	if (!k->used || k->life != life)
		return;
	if (c->node[k->node].life != k->node_life) {
		end(k);
		return;
	}
	if (2 * wait > c->cfg.profile->stream_timeout) {
		if (k->msg != NULL)
			net_fail_in(c, &c->node[k->node], k->id, 0);
		end(k);
		return;
	}
	k->tries++;
	what = parcel_new(&c->q);
	p = parcel(&c->q, what);
	p->kind = P_SYN_AGAIN;
	p->from = p->to = k->node;
	p->id = i;
	p->life = life;
	queue_put(&c->q, what, c->now + wait);
	send_syn(c, i);
}

void
underlay_keep_spare(struct node *n, const struct ipport *from,
    const struct ipport *to)
{
	struct spare_connection *s = n->spare, *const end = s +
							    nitems(n->spare);

	while (s < end && s->life == n->life && s->until > n->c->now)
		s++;
	if (s < end)
		*s = (struct spare_connection){
		    *from, *to, n->life, n->c->now + SPARE_TIMEOUT_S * SEC};
}

static bool
take_spare(struct node *n, struct connection *k)
{
	struct spare_connection *s;

	if (k->msg == NULL || user_stream_type(k->msg[0], k->msg + 1,
				  k->len - 1) == USER_TCP_REQUEST)
		return false;
	for (s = n->spare; s < n->spare + nitems(n->spare); s++)
		if (s->life == n->life && s->until > n->c->now &&
		    ipport_cmp(&s->to, &k->to) == 0 &&
		    ipaddr_eq(&s->from.ip, &k->from.ip)) {
			k->from = s->from;
			s->until = 0;
			return true;
		}
	return false;
}

void
underlay_stream(struct node *n, uint32_t id, const struct ipport *to,
    const uint8_t *msg, size_t len)
{
	struct sim_underlay *u = n->c->underlay;
	uint32_t i = unused(u);
	struct connection *k = &u->conn[i];
	const struct sim_link *l = link_towards(u, n->i, &to->ip);

	k->used = true;
	k->node = n->i;
	k->node_life = n->life;
	k->id = id;
	k->to = *to;
	k->key = host_seals(n, to);
	k->len = len;
	if (msg != NULL) {
		k->msg = malloc(len + 1);
		sim_assert(k->msg != NULL);
		memcpy(k->msg, msg, len);
	}
	k->from = (struct ipport){
	    .port = (uint16_t)(PORT_FIRST + n->streams % PORTS)};
	if (l != NULL)
		k->from.ip = l->source[family_of(&to->ip)];
	k->tries = 0;
	k->is_on_spare = take_spare(n, k);
	connection_again(n->c, i, k->life);
}

void
connection_arrive(struct cluster *c, unsigned j, const struct parcel *syn)
{
	struct connection *k = &c->underlay->conn[syn->id];
	struct node *n = &c->node[k->node];
	int64_t us = underlay_latency(c, k->node, j);
	struct parcel *p;
	uint32_t what;

	if (!k->used || k->life != syn->life)
		return;
	if (k->msg == NULL) {
		if (c->node[j].s != NULL && n->life == k->node_life)
			underlay_keep_spare(n, &k->from, &k->to);
		end(k);
		return;
	}
	if (c->node[j].s == NULL) {
		net_fail_in(c, n, k->id, us);
		end(k);
		return;
	}
	net_fail_in(c, n, k->id, us + c->cfg.profile->stream_timeout);
	what = parcel_new(&c->q);
	p = parcel(&c->q, what);
	p->kind = P_REQUEST;
	p->from = k->node;
	p->to = j;
	p->id = k->id;
	p->life = n->life;
	p->src = syn->src;
	p->dst = syn->dst;
	p->origin = k->from;
	p->dialled = k->to;
	p->big = k->msg;
	p->key = k->key;
	p->len = (uint32_t)k->len;
	queue_put(&c->q, what,
	    c->now + (k->is_on_spare ? 0 : 2 * us) +
		c->underlay->edge[j].queue_delay +
		c->underlay->edge[k->node].queue_delay);
	k->msg = NULL;
	end(k);
}
