/*
 * The commands of the control socket, in the gossip process. The arguments are
 * root's, but a member that is forgotten may have a hostile name.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "wesher/lib/host_port.h"
#include "wesher/mesh/mesh_int.h"

/* Why no command can be carried out; NULL: it can. */
static const char *
why_not_ready(const struct mesh *m)
{
	if (m->self.leaving)
		return "this host is leaving the mesh";
	if (m->self.swim != NULL)
		return NULL;
	return m->addrs.underlay.net.h.type == PRIV_NET &&
		       m->addrs.underlay.announced.len == 0
		   ? "this host has no address to announce yet"
		   : "this host is starting: try again in a second";
}

static bool
answer(bool ok, char *words, size_t len, const char *text)
{
	strlcpy(words, text, len);
	return ok;
}

/* Begin a command. False: words says why it cannot be carried out. */
static bool
begin(struct mesh *m, int64_t now, char *words, size_t len)
{
	const char *why = why_not_ready(m);

	m->self.now = now;
	return why == NULL || answer(false, words, len, why);
}

/* Why the member cannot be forgotten; NULL: it can. */
static const char *
still_there(const struct mesh *m, const struct member *mb)
{
	struct peer_view v;

	if (mb->is_self)
		return "that is this host: use `wesher leave`";
	if (mb->state < MEMBER_DEAD)
		return "it is alive and would return at once: stop wesher "
		       "there first";
	peers_view(m->self.peers, mb, &v);
	return v.connected ? "it failed or left, but its tunnel is in use"
			   : NULL;
}

static void
drop_member(struct mesh *m, int64_t now, struct member *mb)
{
	struct ipport at;

	member_ipport(mb, &at);
	seeds_drop(m->join.seeds, &at);
	m->forgetting = true;
	(void)swim_drop(m->self.swim, now, mb);
	m->forgetting = false;
}

bool
mesh_forget(
    struct mesh *m, int64_t now, const char *name, char *words, size_t len)
{
	const char *why;
	struct member *mb;
	bool known;

	if (!begin(m, now, words, len))
		return false;
	mb = member_find(swim_members(m->self.swim), name, strlen(name));
	if (mb != NULL && (why = still_there(m, mb)) != NULL)
		return answer(false, words, len, why);
	known = reconnect_forget(&m->join, name);
	if (mb != NULL)
		drop_member(m, now, mb);
	/* wesher-priv must get this after the request that removes the tunnel. */
	known = unreachable_forget(&m->routes, name) || known;
	if (mb == NULL && !known)
		return answer(false, words, len, "no member has that name");
	m->self.members_changed = true;
	log_info("removed member %s (wesher forget)"
		 "\tevent=forgotten member=%s",
	    name, name);
	return answer(true, words, len,
	    "removed on this host; other members remove it after a while, or "
	    "with `wesher forget` there");
}

bool
mesh_join_now(
    struct mesh *m, int64_t now, const char *where, char *words, size_t len)
{
	struct ipport to = {.port = m->conf->cluster_port};
	char host[CONF_JOINLEN];
	uint16_t port;

	if (!begin(m, now, words, len))
		return false;
	if (!host_port_parse(where, host, sizeof(host), &port))
		return answer(false, words, len, "HOST is " HOST_PORT_FORMS);
	if (port != 0)
		to.port = port;
	if (!self_connects(&m->self, &to)) {
		snprintf(words, len,
		    "the sandbox allows no TCP to port %u: start wesher with "
		    "--join %s",
		    to.port, where);
		return false;
	}
	if (seeds_add(m->join.seeds, where, now) == -1)
		return answer(false, words, len,
		    "out of memory, or 64 hosts are being joined already");
	log_info(
	    "joining %s (wesher join)\tevent=joining host=%s", where, where);
	snprintf(words, len, "trying %s until it answers once", where);
	return true;
}

uint32_t
mesh_check(
    struct mesh *m, int64_t now, const char *host, char *words, size_t len)
{
	if (!begin(m, now, words, len))
		return 0;
	return portcheck_start(&m->nat, now, host, words, len);
}

uint32_t
mesh_rotate(struct mesh *m, int64_t now, bool at_once, char *words, size_t len)
{
	if (!begin(m, now, words, len))
		return 0;
	return key_rotation_command(&m->trust, now, at_once, words, len);
}

bool
mesh_admitted(
    struct mesh *m, int64_t now, const char *text, char *words, size_t len)
{
	return begin(m, now, words, len) &&
	       admit_command(&m->trust, now, text, words, len);
}

bool
mesh_expel(
    struct mesh *m, int64_t now, const char *text, char *words, size_t len)
{
	return begin(m, now, words, len) &&
	       expel_command(&m->trust, now, text, words, len);
}

char *
mesh_invited(struct mesh *m)
{
	return invite_requests_json(&m->trust);
}

bool
mesh_invite(
    struct mesh *m, int64_t now, const char *text, char *words, size_t len)
{
	m->self.now = now;
	return invite_command(&m->trust, text, words, len);
}
