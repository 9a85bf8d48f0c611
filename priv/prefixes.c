/*
 * The allowed IPs that peers have beside their own address: networks, and the devices of
 * a gateway. The table changes here at once, and the kernel in apply_flush().
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "priv/priv.h"

static int
cmp_net(struct prefix *a, struct prefix *b)
{
	return ipnet_cmp(&a->net, &b->net);
}

RB_PROTOTYPE(tree_net, prefix, entry, cmp_net)
RB_GENERATE(tree_net, prefix, entry, cmp_net)

struct prefix *
prefix_find(struct peers *ps, const struct ipnet *net)
{
	return RB_FIND(tree_net, &ps->prefixes, &(struct prefix){.net = *net});
}

static void
allow(struct priv *p, const struct wg_peer *to, const struct ipnet *net)
{
	struct wg_peer w = {.addr = net->ip, .bits = net->bits};

	memcpy(w.key, to->key, WG_KEY_LEN);
	apply_wg(p, WG_ALLOW, &w);
}

int
prefix_keep(struct peers *ps, const struct ipnet *net, struct peer *q)
{
	struct prefix *x = prefix_find(ps, net);

	if (x != NULL)
		x->peer->nprefixes--;
	else if (ps->nprefixes == PREFIXES_MAX)
		return -ENOSPC;
	else if ((x = calloc(1, sizeof(*x))) == NULL)
		return -ENOMEM;
	else {
		x->net = *net;
		RB_INSERT(tree_net, &ps->prefixes, x);
		ps->nprefixes++;
	}
	x->peer = q;
	q->nprefixes++;
	return 0;
}

/* WireGuard takes the prefix from its former peer in the same step. */
int
prefix_give(struct priv *p, const struct ipnet *net, struct peer *q)
{
	const int err = prefix_keep(&p->env.peers, net, q);

	if (err == 0)
		allow(p, &q->w, net);
	return err;
}

static void
forget(struct peers *ps, struct prefix *x)
{
	RB_REMOVE(tree_net, &ps->prefixes, x);
	ps->nprefixes--;
	x->peer->nprefixes--;
	free(x);
}

/* Before Linux 6.16 a single allowed IP cannot be removed, and replacing all of them
 * loses packets. So it moves to a peer that is removed at once. */
void
prefix_revoke(struct priv *p, const struct ipnet *net)
{
	struct wg_peer scratch = {0};

	randombytes_buf(scratch.key, WG_KEY_LEN);
	allow(p, &scratch, net);
	apply_wg(p, WG_DEL, &scratch);
}

void
prefix_remove(struct priv *p, const struct ipnet *net)
{
	struct prefix *x = prefix_find(&p->env.peers, net);

	if (x == NULL)
		return;
	prefix_revoke(p, net);
	forget(&p->env.peers, x);
}

void
prefixes_forget(struct peers *ps, struct peer *q)
{
	struct prefix *x, *next;

	for (x = RB_MIN(tree_net, &ps->prefixes); q->nprefixes > 0; x = next) {
		next = RB_NEXT(tree_net, NULL, x);
		if (x->peer == q)
			forget(ps, x);
	}
}

void
prefixes_restore(struct priv *p, const struct peer *q)
{
	struct ipnet net = {0};
	struct prefix *x;

	/* A flush may remove other peers and their prefixes, so no pointer is kept. */
	while (q->nprefixes > 0 && (x = prefix_behind(&p->env.peers, &net))) {
		net = x->net;
		if (x->peer != q)
			continue;
		apply_room(p);
		if (policy_keeps(&p->env, &net, q))
			allow(p, &q->w, &net);
		else
			prefix_remove(p, &net);
	}
}

struct prefix *
prefix_behind(struct peers *ps, const struct ipnet *net)
{
	struct prefix after = {.net = {net->ip, (uint8_t)(net->bits + 1)}};

	return RB_NFIND(tree_net, &ps->prefixes, &after);
}
