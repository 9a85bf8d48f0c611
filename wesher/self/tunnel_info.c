/*
 * A member's tunnel as reports and the state file describe it, in the gossip
 * process. It only reads what swim/ and peers/ have checked.
 */
#include <string.h>

#include "wesher/self/self.h"

const char *
tunnel_path_name(const struct peer_view *v)
{
	if (v->why != PEER_OK)
		return NULL;
	switch (v->path) {
	case PEERS_PATH_TRY:
	case PEERS_PATH_SILENT:
		return "none";
	case PEERS_PATH_PROBE:
	case PEERS_PATH_RELAYED:
		return "relayed";
	default:
		return v->lan ? "lan" : "direct";
	}
}

static bool
is_relayed(const struct peer_view *v)
{
	return v->path == PEERS_PATH_RELAYED || v->path == PEERS_PATH_PROBE;
}

const struct member *
tunnel_relay(const struct self *self, const struct peer_view *v)
{
	const struct ipport at = {v->relay.ip, self->conf->cluster_port};

	return is_relayed(v) ? member_find_addr(swim_members(self->swim), &at)
			     : NULL;
}

int64_t
tunnel_handshake_age(const struct self *self, const struct peer_view *v)
{
	int64_t age = self_wall(self) - v->handshake;

	if (v->handshake == 0)
		return -1;
	return age < 0 ? 0 : age;
}

void
tunnel_to_node(const struct self *self, const struct member *mb,
    struct peer_view *v, struct state_node *n)
{
	memset(n, 0, sizeof(*n));
	n->name = (char *)(uintptr_t)mb->name;
	member_ipport(mb, &n->addr);
	n->meta = (uint8_t *)(uintptr_t)member_meta(mb);
	n->metalen = mb->metalen;
	peers_view(self->peers, mb, v);
	if (v->decoded) {
		n->overlay = v->meta.overlay;
		n->has_pubkey = v->meta.has_pubkey;
		memcpy(n->pubkey, v->meta.pubkey, sizeof(n->pubkey));
	}
	n->since = v->since;
	n->answered = mb->answered;
	if (mb->inside && v->handshake != 0 && !is_relayed(v) &&
	    !ipaddr_is_loopback(&v->endpoint.ip))
		n->endpoint = v->endpoint;
}
