/*
 * A member with the WireGuard key of this host, in the gossip process. With the
 * same address it is this host, which had another name before: the others refuse
 * the key under the new name until the old one has left. With another address one
 * of the two was cloned from the other. The younger then makes a key of its own,
 * before the two take packets from each other.
 */
#include <string.h>

#include "common/log.h"
#include "wesher/join/join.h"
#include "wesher/net/priv_client.h"

#define FORMER_GAP (10 * US_PER_S) /* between two messages to all members */

static void
former_name_leave(struct join *join, int64_t now, struct member *mb)
{
	char addr[IPADDR_STRLEN];

	if (now < join->key_conflict.former_at)
		return;
	/* Anybody can claim this host's key and address. */
	join->key_conflict.former_at = now + FORMER_GAP;
	log_warnx("this host was %s before; it is %s now, with the overlay "
		  "address %s",
	    mb->name, join->self->name,
	    ipaddr_str(&join->addrs->overlay.addr, addr));
	swim_left(join->self->swim, now, mb);
}

/* An incarnation begins with the time of the start. */
static bool
is_younger(const struct join *join, const struct member *mb)
{
	uint32_t own = swim_incarnation(join->self->swim);

	return own > mb->incarnation ||
	       (own == mb->incarnation &&
		   strcmp(join->self->name, mb->name) > 0);
}

void
key_conflict_members_changed(struct join *join, int64_t now)
{
	const struct ipport here = {
	    join->addrs->underlay.announced, join->conf->cluster_port};
	const struct member_table *t = swim_members(join->self->swim);
	struct member *mb;
	unsigned i;

	for (i = 0; join->key_conflict.seen && i < t->n; i++) {
		mb = t->list[i];
		if (!peers_has_self_key(mb))
			continue;
		if (ipport_cmp(&mb->at, &here) == 0) {
			former_name_leave(join, now, mb);
			return;
		}
		if (!join->key_conflict.asked && is_younger(join, mb) &&
		    priv_rekey() != 0) {
			join->key_conflict.asked = true;
			log_warnx("%s has the same WireGuard key, as a cloned "
				  "machine does: this host makes a new one",
			    mb->name);
		}
	}
}

void
key_conflict_result(struct join *join, int64_t now, const struct priv_result *r)
{
	if (r->error != 0) {
		log_errorx("cannot make a new WireGuard key: %s; try `wesher "
			   "key --new-wireguard`",
		    priv_reason(r->error));
		return;
	}
	memcpy(join->self->id.wireguard, r->key, WG_KEY_LEN);
	peers_set_self_key(join->self->peers, now, r->key);
	self_announce(join->self);
}
