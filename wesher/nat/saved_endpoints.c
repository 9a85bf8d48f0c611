/*
 * Tunnels to the members behind NAT after a reboot, in the gossip process. This
 * host cannot join those members without a tunnel, but their NAT routers still
 * let packets from its WireGuard port in. So it sets their tunnels from the
 * state file and initiates. peers/ takes a tunnel over by setting the same key,
 * which keeps the session. wesher-priv checks these requests like all others.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/signed/signed.h"
#include "common/sys/sys.h"
#include "wesher/nat/nat_int.h"

/* WireGuard initiates every 5 s, so a stale endpoint gets about two packets. */
#define SAVED_ENDPOINT_TIMEOUT (10 * US_PER_S)
#define REMOVE_RETRY_INTERVAL  (1 * US_PER_S)

static bool
has_usable_endpoint(
    const struct nat *nat, const struct state_node *n, struct meta *m)
{
	return n->failed == 0 && check_endpoint(&n->endpoint) &&
	       self_reaches(nat->self, &n->endpoint.ip) &&
	       strcmp(n->name, nat->self->name) != 0 &&
	       meta_decode(n->meta, n->metalen, m) == 0 && m->has_pubkey &&
	       ipaddr_eq(&m->overlay, &n->addr.ip) &&
	       ipnet_contains(&nat->conf->overlay, &m->overlay) &&
	       (!m->is_static || nat->conf->allow_static);
}

static void
request_tunnel(struct nat *nat, const struct state_node *n,
    const struct meta *meta, saved_endpoint_request *request, void *arg)
{
	struct saved_tunnel *t =
	    &nat->saved_endpoints.v[nat->saved_endpoints.n];
	struct priv_peer_set m = {.namelen = (uint8_t)strlen(n->name),
	    .attempt = meta->attempt,
	    .chain.admission = meta_admission(meta)};
	char buf[IPPORT_STRLEN];

	memcpy(m.name, n->name, m.namelen);
	memcpy(m.key, meta->pubkey, WG_KEY_LEN);
	memcpy(m.signing_key, meta->signing_key, SIGNING_KEY_LEN);
	if (meta->psk_id != 0 && meta->psk_id == nat->conf->psk_id)
		m.flags |= PRIV_PEER_PSK;
	if (meta->is_static)
		priv_ip_to(&m.addr, &meta->overlay);
	priv_ep_to(&m.endpoint, &n->endpoint);
	if ((t->seq = request(arg, n, &m)) == 0)
		return;
	memcpy(t->key, m.key, WG_KEY_LEN);
	t->addr = n->addr;
	if (t->addr.port == 0)
		t->addr.port = nat->conf->cluster_port;
	nat->saved_endpoints.n++;
	log_debug("trying the last endpoint of %s, %s", n->name,
	    ipport_str(&n->endpoint, buf));
}

void
saved_endpoints_start(
    struct nat *nat, int64_t now, saved_endpoint_request *request, void *arg)
{
	const struct state *state = nat->state;
	const struct state_node *n = state->nodes;
	struct saved_endpoints *r = &nat->saved_endpoints;
	struct meta meta;
	size_t i;

	/* From behind NAT, a packet that comes too early spoils hole
	 * punching. */
	if (nat->self->adopted.tunnels > 0 ||
	    state->reach == SAVED_REACH_BEHIND_NAT ||
	    self_wall(nat->self) - state->saved > nat->conf->forget_after)
		return;
	for (i = 0; i < state->nnodes && r->n < SAVED_ENDPOINTS_MAX; i++, n++) {
		if (!has_usable_endpoint(nat, n, &meta))
			continue;
		if (r->v == NULL &&
		    (r->v = calloc(SAVED_ENDPOINTS_MAX, sizeof(*r->v))) == NULL)
			return;
		request_tunnel(nat, n, &meta, request, arg);
	}
	r->until = now + SAVED_ENDPOINT_TIMEOUT;
	if (r->n > 0)
		underlay_accept_tunnels(nat->addrs);
}

static void
forget_tunnel(struct saved_endpoints *r, unsigned i)
{
	r->v[i] = r->v[--r->n];
}

const struct ipport *
saved_endpoints_result(struct nat *nat, const struct priv_result *res)
{
	struct saved_endpoints *r = &nat->saved_endpoints;
	bool own;
	unsigned i;

	for (i = 0; i < r->n; i++)
		if (memcmp(r->v[i].key, res->key, WG_KEY_LEN) == 0)
			break;
	if (i == r->n)
		return NULL;
	own = res->h.seq == r->v[i].seq;
	if (own && res->error == 0) {
		nat->self->ops.trigger(&r->v[i].addr.ip);
		return &r->v[i].addr;
	}
	/* Either the tunnel was refused, or peers/ has taken it over. */
	if (own || res->error == 0)
		forget_tunnel(r, i);
	return NULL;
}

/* If the tunnel has to stay for the moment, saved_endpoints_tick() tries
 * again. */
static void
remove_tunnel(struct nat *nat, unsigned i)
{
	const uint8_t *key = nat->saved_endpoints.v[i].key;

	/* The removal would undo a request of peers/ that is under way. */
	if (peers_with_key(nat->self->peers, key) != NULL &&
	    !peers_settled(nat->self->peers))
		return;
	if (priv_peer_del(key) != 0)
		forget_tunnel(&nat->saved_endpoints, i);
}

void
saved_endpoints_remove_conflict(struct nat *nat, const struct member *mb)
{
	struct saved_endpoints *r = &nat->saved_endpoints;
	struct meta meta;
	unsigned i;

	if (r->n == 0 || mb->state >= MEMBER_DEAD ||
	    meta_decode(member_meta(mb), mb->metalen, &meta) == -1)
		return;
	for (i = r->n; i-- > 0;)
		if (ipaddr_eq(&r->v[i].addr.ip, &meta.overlay) &&
		    memcmp(r->v[i].key, meta.pubkey, WG_KEY_LEN) != 0)
			remove_tunnel(nat, i);
}

void
saved_endpoints_tick(struct nat *nat, int64_t now)
{
	struct saved_endpoints *r = &nat->saved_endpoints;
	unsigned i;

	if (r->v == NULL || now < r->until)
		return;
	for (i = r->n; i-- > 0;)
		remove_tunnel(nat, i);
	r->until = now + REMOVE_RETRY_INTERVAL;
	if (r->n == 0) {
		free(r->v);
		r->v = NULL;
		/* Save again: the state was saved after the join, before the
		 * tunnels' endpoints were known. */
		self_save(nat->self, SAVE_SOON);
	}
}

int64_t
saved_endpoints_deadline(const struct nat *nat)
{
	return nat->saved_endpoints.v == NULL ? NEVER
					      : nat->saved_endpoints.until;
}
