/*
 * Relaying the tunnels of other members, in the gossip process. A pair keeps
 * its port as long as one of its ends repeats the request. At that port the
 * relay process accepts packets only from the addresses that this host's
 * WireGuard observes for the two ends.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/nat/nat.h"
#include "wesher/relay/relay.h"

/* The ends repeat their request every 20 s. */
#define PAIR_LIFETIME (65 * US_PER_S)

struct relay_pair {
	uint8_t pair[WG_KEY_LEN];
	struct ipaddr ip[2]; /* the smaller one first */
	uint32_t end[2]; /* the hashes of their names */
	int64_t until;
};

bool
relay_server_init(struct nat *nat)
{
	const struct conf *c = nat->conf;

	if (c->relay.first == 0)
		return true;
	nat->relaying.n = c->relay.last - c->relay.first + 1u;
	nat->relaying.pair = calloc(
	    nat->relaying.n, sizeof(*nat->relaying.pair));
	return nat->relaying.pair != NULL;
}

void
relay_server_report(struct nat *nat, const struct relay_counters *c)
{
	struct relaying *r = &nat->relaying;

	if (c != NULL) {
		r->bytes = c->bytes;
		r->packets = c->packets;
		r->dropped = c->dropped;
		r->refused = c->refused;
		return;
	}
	log_warnx("the relay process has ended: this host relays nothing until "
		  "it is restarted");
	r->n = 0;
	if (nat->self->swim != NULL)
		self_announce(nat->self);
}

/* Get the addresses that this host observes for both ends, in order. */
static bool
get_observed_addrs(struct nat *nat, int64_t now,
    const struct member *const ends[2], struct ipaddr ip[2])
{
	struct ipport a, b;
	bool swap;

	if (!peers_observed_endpoint(nat->self->peers, now, ends[0], &a) ||
	    !peers_observed_endpoint(nat->self->peers, now, ends[1], &b))
		return false;
	swap = memcmp(a.ip.b, b.ip.b, sizeof(a.ip.b)) > 0;
	ip[swap] = a.ip;
	ip[!swap] = b.ip;
	return true;
}

/* Returns the pair's entry, a free one, or NULL. One member gets at most half
 * of the entries, but may always have two. */
static struct relay_pair *
find_pair_slot(
    const struct relaying *r, int64_t now, const struct relay_pair *is)
{
	struct relay_pair *vacant = NULL;
	unsigned i, held = 0;

	for (i = 0; i < r->n; i++) {
		if (memcmp(r->pair[i].pair, is->pair, WG_KEY_LEN) == 0)
			return &r->pair[i];
		if (r->pair[i].until > now)
			held += r->pair[i].end[0] == is->end[0] ||
				r->pair[i].end[1] == is->end[0];
		else if (vacant == NULL)
			vacant = &r->pair[i];
	}
	return held >= 2 && held >= r->n / 2 ? NULL : vacant;
}

uint16_t
relay_server_allocate(struct nat *nat, int64_t now, const struct member *a,
    const struct member *b, const uint8_t key[WG_KEY_LEN])
{
	const struct member *const ends[2] = {a, b};
	struct relay_pair *p, is = {.until = now + PAIR_LIFETIME,
				  .end = {a->name_hash, b->name_hash}};
	struct meta meta;
	uint16_t port;

	if (meta_decode(member_meta(a), a->metalen, &meta) == -1)
		return 0;
	relaying_xor_keys(meta.pubkey, key, is.pair);
	if (!get_observed_addrs(nat, now, ends, is.ip) ||
	    (p = find_pair_slot(&nat->relaying, now, &is)) == NULL)
		return 0;
	port = (uint16_t)(nat->conf->relay.first + (p - nat->relaying.pair));
	if (memcmp(p->pair, is.pair, WG_KEY_LEN) != 0 ||
	    !ipaddr_eq(&p->ip[0], &is.ip[0]) ||
	    !ipaddr_eq(&p->ip[1], &is.ip[1])) {
		if (nat->self->ops.relay(&(struct relay_request){
			port, RELAY_NEW, {is.ip[0], is.ip[1]}, 0}) == -1)
			return 0;
		log_debug("relaying between %s and %s at port %u", a->name,
		    b->name, port);
	}
	*p = is;
	return port;
}
