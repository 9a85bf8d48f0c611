/* What all modules share, in the gossip process: the clock, random numbers,
 * and sending to a member. Nothing here reads input from the network. */
#include <stdlib.h>
#include <string.h>

#include "common/pathnames.h"
#include "common/sys/sys.h"
#include "wesher/gossip/self/self.h"
#include "wesher/shared/lib/private_addr.h"
#include "wesher/shared/lib/random.h"
#include "wesher/shared/lib/text.h"

#define RESEND_INTERVAL_MIN (200 * US_PER_MS)
#define RESEND_INTERVAL_MAX (10 * US_PER_S)
#define STREAM_OWNER_SHIFT  28 /* the owner is in the top bits of an id */

void
self_init(struct self *self, const struct conf *conf,
    const struct self_ops *ops, struct state *state,
    const struct self_hooks *hooks)
{
	*self = (struct self){.conf = conf,
	    .ops = *ops,
	    .hooks = *hooks,
	    .state = state,
	    .announce_at = NEVER};
}

void
self_free(struct self *self)
{
	peers_free(self->peers);
	swim_free(self->swim);
	free(self->other_family_cache);
}

void
self_announce(struct self *self)
{
	self->hooks.announce(self->hooks.arg);
}

void
self_announce_after(struct self *self, uint32_t serial)
{
	if (serial < self->state->serial)
		return;
	self->state->serial = serial;
	self_announce(self);
	self_save(self, SAVE_SOON);
}

void
self_save(struct self *self, enum save_when when)
{
	self->hooks.save(self->hooks.arg, when);
}

bool
self_save_now(struct self *self)
{
	self_save(self, SAVE_NOW);
	return self->save_error == 0;
}

bool
self_check_saved(const struct self *self, char *reply, size_t len)
{
	const size_t used = strlen(reply);

	if (self->save_error == 0)
		return true;
	return REFUSE(reply + used, len - used,
	    "%sthis host cannot save its state (%s): check the disk "
	    "of " STATE_DIR ", and repeat the command",
	    used > 0 ? "; " : "", strerror(self->save_error));
}

uint32_t
self_command_id(struct self *self)
{
	return ++self->last_command_id;
}

void
self_command_done(struct self *self, uint32_t id, bool ok, const char *text)
{
	json_t *doc = json_pack("{s:o}", ok ? "ok" : "error", json_text(text));
	char *line = json_dumps(doc, 0);

	self->ops.command_done(id, line);
	free(line);
	json_decref(doc);
}

int64_t
self_wall_us(const struct self *self)
{
	return self->ops.wall();
}

int64_t
self_wall(const struct self *self)
{
	return self_wall_us(self) / US_PER_S;
}

uint32_t
self_random(void *arg)
{
	(void)arg;
	return random_u32();
}

void
self_random_key(uint8_t *key, size_t len)
{
	uint32_t word;
	size_t i;

	for (i = 0; i < len; i += sizeof(word)) {
		word = random_u32();
		memcpy(key + i, &word, sizeof(word));
	}
}

int64_t
self_resend_at(int64_t now, int64_t since)
{
	int64_t wait = (now - since) / 20;

	wait = wait < RESEND_INTERVAL_MIN ? RESEND_INTERVAL_MIN : wait;
	return now + (wait > RESEND_INTERVAL_MAX ? RESEND_INTERVAL_MAX : wait);
}

bool
self_connects(const struct self *self, const struct ipport *to)
{
	return self->ops.connects(to);
}

bool
self_reaches(const struct self *self, const struct ipaddr *ip)
{
	if (!self->ops.reaches(ip))
		return false;
	/* With --advertise-addr the host may have no address yet. */
	if (!self->has4 && !self->has6)
		return true;
	return ip->len == 4 ? self->has4 : self->has6;
}

bool
self_would_stray(const struct self *self, const struct ipaddr *ip)
{
	const struct ipport to = {*ip, self->conf->cluster_port};
	struct ipaddr source;

	if (!ipaddr_is_private(ip))
		return false;
	source = self->ops.source(&to);
	return local_addr_is_public(self->conf, &source);
}

void
self_send(struct self *self, const struct ipport *to, const uint8_t *plain,
    size_t len)
{
	const struct member *mb =
	    self->swim == NULL ? NULL
			       : member_find_addr(swim_members(self->swim), to);
	struct ipport at = *to;

	/* Publicly reachable members tell it the same. */
	if (mb != NULL && peers_is_resting(mb))
		return;
	if (mb != NULL)
		peers_note_gossip(mb, self->now);
	tunnel_addr_to(self, &at);
	if (at.ip.len != 0)
		self->ops.send(&at, plain, len);
}

uint32_t
self_stream_id(struct self *self, enum stream_owner owner)
{
	const uint32_t count = ++self->last_stream_id %
			       (1u << STREAM_OWNER_SHIFT);

	return (uint32_t)owner << STREAM_OWNER_SHIFT | count;
}

enum stream_owner
self_stream_owner(uint32_t id)
{
	const uint32_t owner = id >> STREAM_OWNER_SHIFT;

	return owner < STREAM_NAT_DETECT ? STREAM_SWIM
					 : (enum stream_owner)owner;
}

bool
self_machine_name(const struct self *self, char name[NAME_MAX_LEN + 1])
{
	name[NAME_MAX_LEN] = '\0';
	return self->ops.host_name != NULL &&
	       self->ops.host_name(name, NAME_MAX_LEN) == 0;
}
