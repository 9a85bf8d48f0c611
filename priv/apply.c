/*
 * Brings allowed changes to the kernel in batches. A route is added after its
 * peer and deleted before it. An unreachable route to the same address is added
 * first and stays when the peer goes, so that no packet leaves unencrypted by
 * the default route. An endpoint is set only if it has changed or is renewed,
 * because that overwrites what WireGuard learned by roaming.
 */
#include <errno.h>
#include <string.h>

#include "priv/priv.h"

void
apply_room(struct priv *p)
{
	const struct batch *b = &p->batch;
	const size_t most = BATCH - b->withheld - BATCH_STEP_MAX;

	if (b->nwg > most || b->ndel > most || b->nadd + b->npend > most)
		apply_flush(p);
}

/* Take the next entry of a queue. A flush in the middle of a step could free the
 * peer that the step works on, so a full queue ends the process. */
static size_t
next_entry(const struct batch *b, size_t *used)
{
	if (*used >= BATCH - b->withheld)
		fatalx("the queue for the kernel is full");
	return (*used)++;
}

void
apply_wg(struct priv *p, enum wg_op op, const struct wg_peer *w)
{
	struct batch *b = &p->batch;

	b->wg[next_entry(b, &b->nwg)] = (struct wg_change){op, *w};
}

void
apply_route(struct priv *p, const struct rtnl_change *c)
{
	struct batch *b = &p->batch;

	if (c->del)
		b->del[next_entry(b, &b->ndel)] = *c;
	else
		b->add[next_entry(b, &b->nadd)] = *c;
}

uint8_t
apply_bits(const struct policy_env *e, const struct ipaddr *a)
{
	const struct ipnet *net = &e->pol->overlay;

	return e->pol->exclusive_net && ipaddr_eq(a, &net->ip)
		   ? net->bits
		   : (uint8_t)(a->len * 8);
}

void
apply_unreachable(struct priv *p, bool del, const struct ipaddr *a)
{
	struct batch *b = &p->batch;
	size_t i;

	/*
	 * A flush deletes before it adds, so remove an addition that is queued.
	 */
	for (i = 0; del && i < b->nadd; i++)
		if (b->add[i].unreachable && ipaddr_eq(&b->add[i].dst, a))
			b->add[i--] = b->add[--b->nadd];
	apply_route(
	    p, &(struct rtnl_change){del, true, apply_bits(&p->env, a), *a});
}

/* Add an unreachable route. At MAX_PEERS, delete that of the vacant address
 * that ends first. */
static void
cover(struct priv *p, const struct ipaddr *a)
{
	struct vacants *vs = &p->env.vacants;
	struct vacant *v = vacant_find(vs, a);

	if (v == NULL && p->env.peers.n + vs->n >= MAX_PEERS &&
	    (v = vacant_first(vs)) != NULL)
		apply_unreachable(p, true, &v->addr);
	if (v != NULL)
		vacant_drop(vs, v);
	apply_unreachable(p, false, a);
}

int
apply_vacant(struct priv *p, const struct ipaddr *a, uint32_t seconds)
{
	const uint32_t most = p->env.pol->forget_after;
	struct vacant *v = vacant_find(&p->env.vacants, a);

	if (seconds == 0 && v != NULL) {
		apply_unreachable(p, true, a);
		vacant_drop(&p->env.vacants, v);
	}
	if (seconds == 0 || peers_by_addr(&p->env.peers, a) != NULL ||
	    p->env.peers.n >= MAX_PEERS)
		return 0;
	if (v == NULL)
		cover(p, a);
	return vacant_put(&p->env.vacants, a,
		   p->env.now + (seconds < most ? seconds : most) * 1000LL)
		   ? 0
		   : -ENOMEM;
}

/* Remove a peer from the table; its address becomes vacant. */
static void
vacate(struct priv *p, struct peer *q)
{
	struct vacant *v = vacant_put(&p->env.vacants, &q->w.addr,
	    p->env.now + p->env.pol->forget_after * 1000LL);

	if (v != NULL)
		v->had_peer = true;
	p->table.is_loaded &= !policy_filters(&p->env);
	prefixes_forget(&p->env.peers, q);
	peers_remove(&p->env.peers, q, p->env.now, p->env.wall);
}

static struct pend *
pend_new(struct priv *p, struct peer *q, const struct priv_result *r)
{
	struct batch *b = &p->batch;
	struct pend *pd = &b->pend[next_entry(b, &b->npend)];

	*pd = (struct pend){.res = *r, .p = q, .wg = -1, .rt = -1};
	return pd;
}

/* With many peers the handshake time may be old: assume a recent one. */
void
apply_drop(struct priv *p, struct peer *q, const struct ipaddr *keep)
{
	const struct ipnet host = ipnet_host(&q->w.addr);

	if (p->env.peers.n <= DUMP_FEW)
		repair_dump(p);
	else if (p->env.now - p->dumped >= DUMP_AGE(p))
		q->k.handshake = p->env.wall;
	if (keep == NULL || !ipaddr_eq(&q->w.addr, keep))
		apply_route(
		    p, &(struct rtnl_change){true, false, 0, q->w.addr});
	if (q->remote)
		prefix_remove(p, &host);
	else
		apply_wg(p, WG_DEL, &q->w);
	/* The key must be gone before the table gives its address new rights. */
	if (policy_filters(&p->env)) {
		(void)wg_apply(p->env.ifindex,
		    &(struct wg_change){WG_DEL, q->w}, 1, &(int){0});
		p->table.held = p->table.at = 0;
	}
	vacate(p, q);
	duty_hosts_changed(p);
}

/* The change that the kernel needs for a peer that it has, or -1. */
static int
difference(const struct priv *p, const struct peer *q, const struct want *w,
    struct wg_peer *out)
{
	bool ep = ipport_cmp(&q->w.endpoint, &w->w.endpoint) != 0;

	out->psk = wg_psk_change(q->w.psk, w->w.psk);
	if (w->reset || q->unsure)
		return WG_ADD;
	if (q->adopted && peers_fresh(q, p->env.wall) &&
	    q->k.handshake <= p->env.wall) /* else the clock was behind */
		ep = false;
	ep = ep || w->renew;
	if (!ep)
		memset(&out->endpoint, 0, sizeof(out->endpoint));
	if (q->nprefixes > 0) /* they stay */
		memset(&out->addr, 0, sizeof(out->addr));
	if (q->w.keepalive != w->w.keepalive || q->w.psk != w->w.psk)
		return WG_ADD;
	return ep ? WG_ENDPOINT : -1;
}

/* Add the peer to the table, or change it there. NULL when out of memory. */
static struct peer *
remember(struct priv *p, struct peer *q, const struct want *w)
{
	const uint8_t kind = w->chain.admission.kind;
	struct peers *ps = &p->env.peers;

	if (q == NULL || q->adopted || strcmp(q->name, w->name) != 0 ||
	    q->is_admitted != w->is_admitted ||
	    q->name_is_taken != w->name_is_taken || q->device != w->device ||
	    q->remote != (w->gateway != NULL))
		p->table.is_loaded &= !policy_filters(&p->env);
	q = q == NULL ? peers_add(ps, &w->w, w->name, w->namelen)
		      : peers_set(ps, q, &w->w, w->name, w->namelen);
	if (q == NULL)
		return NULL;
	q->hosts = w->hosts;
	q->admitted = w->chain.admission.time;
	q->number = kind == RECORD_ADMISSION ? w->chain.admission.number : 0;
	q->is_admitted = w->is_admitted;
	q->by_ticket = kind == RECORD_BY_TICKET;
	q->name_is_taken = w->name_is_taken;
	q->passive = w->passive;
	q->device = w->device;
	q->remote = w->gateway != NULL;
	q->pending = true;
	if (w->renew) /* the next STAT must not have the former endpoint */
		p->dumped = 0;
	duty_hosts_changed(p);
	return q;
}

int
apply_set(struct priv *p, const struct want *w, struct priv_result *r)
{
	const struct ipnet host = ipnet_host(&w->w.addr);
	const bool remote = w->gateway != NULL;
	struct peer *q = peers_by_key(&p->env.peers, w->w.key);
	struct wg_peer diff = w->w;
	struct pend *pd;
	bool fresh, route, loses_name;
	int err, op = WG_ADD;

	if (w->old != NULL && w->old != q)
		apply_drop(p, w->old, &w->w.addr);
	if (q != NULL &&
	    (!ipaddr_eq(&q->w.addr, &w->w.addr) || q->remote != remote)) {
		apply_drop(p, q, NULL);
		q = NULL;
	}
	fresh = q == NULL;
	route = fresh || q->adopted;
	loses_name = !fresh && (q->is_admitted > w->is_admitted ||
				   q->name_is_taken < w->name_is_taken);
	if (!remote)
		prefix_remove(p, &host);
	else if ((err = prefix_give(p, &host, w->gateway)) != 0)
		return err;
	if (fresh)
		cover(p, &w->w.addr);
	else
		op = difference(p, q, w, &diff);
	/* The kernel learns it from the first handshake. */
	if (w->passive && (fresh || w->reset))
		memset(&diff.endpoint, 0, sizeof(diff.endpoint));
	if ((q = remember(p, q, w)) == NULL)
		return -ENOMEM;
	pd = pend_new(p, q, r);
	pd->fresh = fresh && !remote;
	pd->route = route;
	/* Deleting and adding in one message ends the session and leaves no
	 * gap. */
	if (w->reset && !fresh) {
		memset(&q->k, 0, sizeof(q->k)); /* of the old session */
		apply_wg(p, WG_DEL, &w->w);
	}
	if (op != -1 && !remote) {
		pd->wg = (int)p->batch.nwg;
		apply_wg(p, (enum wg_op)op, &diff);
	}
	if (!fresh && (route || loses_name || diff.addr.len != 0))
		prefixes_restore(p, q);
	return 0;
}

int
apply_prefix(struct priv *p, const struct ipnet *net, struct peer *q,
    struct priv_result *r)
{
	const size_t first = p->batch.nwg;
	int err = 0;

	if (q == NULL)
		prefix_remove(p, net);
	else if ((err = prefix_give(p, net, q)) != 0)
		return err;
	pend_new(p, NULL, r)->wg = p->batch.nwg > first ? (int)first : -1;
	return 0;
}

void
apply_del(struct priv *p, struct peer *q, struct priv_result *r)
{
	pend_new(p, NULL, r)->wg = q->remote ? -1 : (int)p->batch.nwg;
	apply_drop(p, q, NULL);
}

/* The error is that of the peer, else that of its route. */
static void
answer(struct priv *p, struct pend *pd)
{
	struct batch *b = &p->batch;
	int err = pd->wg == -1 ? 0 : b->wgerr[pd->wg];

	if (pd->rt != -1 && err == 0)
		err = b->adderr[pd->rt];
	if (pd->p == NULL && err == -ENOENT)
		err = 0;
	if (pd->p != NULL) {
		pd->p->pending = false;
		pd->p->unsure = err != 0; /* repeat all with the next change */
	}
	if (err != 0) {
		if (err != -ENOLINK && bucket_take(&p->said, p->env.now))
			log_warnx(
			    "%s: the kernel refused it: %s\tevent=kernel-error",
			    priv_type_name(pd->res.request), strerror(-err));
		p->repair_at = p->env.now;
		if (pd->fresh)
			vacate(p, pd->p);
	}
	pd->res.error = -err;
	dispatch_put(p, &pd->res);
}

void
apply_flush(struct priv *p)
{
	static const struct ipaddr none;
	struct batch *b = &p->batch;
	unsigned ifi = p->env.ifindex;
	/* A peer that came before its table might have the rights of a different one. */
	int err = policy_filters(&p->env) && table_set(p) != 0 ? -ENOLINK : 0;
	size_t i;

	if (b->ndel > 0)
		(void)rtnl_routes(ifi, &none, b->del, b->ndel, b->delerr);
	if (b->nwg > 0 &&
	    (err != 0 || (err = wg_apply(ifi, b->wg, b->nwg, b->wgerr)) != 0))
		for (i = 0; i < b->nwg; i++)
			b->wgerr[i] = err;
	for (i = 0; i < b->npend; i++) {
		struct pend *pd = &b->pend[i];

		if (!pd->route || (pd->wg != -1 && b->wgerr[pd->wg] != 0))
			continue;
		pd->rt = (int)b->nadd;
		apply_route(p, &(struct rtnl_change){.dst = pd->p->w.addr});
	}
	if (b->nadd > 0 && (err = rtnl_routes(ifi, &p->env.self, b->add,
				b->nadd, b->adderr)) != 0)
		for (i = 0; i < b->nadd; i++)
			b->adderr[i] = b->adderr[i] ? b->adderr[i] : err;
	for (i = 0; i < b->npend; i++)
		answer(p, &b->pend[i]);
	b->nwg = b->ndel = b->nadd = b->npend = 0;
}
