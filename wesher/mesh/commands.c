/*
 * `wesher forget` and `wesher join`, in the gossip process. The arguments are
 * root's, but a member that is forgotten may have a hostile name.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "wesher/lib/host_port.h"
#include "wesher/mesh/mesh_int.h"

const char *
mesh_not_now(const struct mesh *m)
{
	if (m->leaving)
		return "this host is leaving the mesh";
	if (m->swim != NULL)
		return NULL;
	return m->addr.net.h.type == PRIV_NET && m->addr.announced.len == 0
		   ? "this host has no address to announce yet"
		   : "this host is starting: try again in a second";
}

static bool
answer(bool ok, char *words, size_t len, const char *text)
{
	strlcpy(words, text, len);
	return ok;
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
	peers_view(m->peers, mb, &v);
	return v.connected ? "it failed or left, but its tunnel is in use"
			   : NULL;
}

static void
drop_member(struct mesh *m, int64_t now, struct member *mb)
{
	struct ipport at;

	member_ipport(mb, &at);
	seeds_drop(m->seeds, &at);
	m->forgetting = true;
	(void)swim_drop(m->swim, now, mb);
	m->forgetting = false;
}

bool
mesh_forget(
    struct mesh *m, int64_t now, const char *name, char *words, size_t len)
{
	const char *why = mesh_not_now(m);
	struct member *mb;
	bool known;

	m->now = now;
	if (why != NULL)
		return answer(false, words, len, why);
	mb = member_find(swim_members(m->swim), name, strlen(name));
	if (mb != NULL && (why = still_there(m, mb)) != NULL)
		return answer(false, words, len, why);
	known = reconnect_forget(m, name);
	if (mb != NULL)
		drop_member(m, now, mb);
	/* wesher-priv must get this after the request that removes the tunnel. */
	known = unreachable_forget(m, name) || known;
	if (mb == NULL && !known)
		return answer(false, words, len, "no member has that name");
	m->members_changed = true;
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
	const char *why = mesh_not_now(m);
	char host[CONF_JOINLEN];
	uint16_t port;

	m->now = now;
	if (why != NULL)
		return answer(false, words, len, why);
	if (!host_port_parse(where, host, sizeof(host), &port))
		return answer(false, words, len, "HOST is " HOST_PORT_FORMS);
	if (port != 0)
		to.port = port;
	if (!mesh_connects(m, &to)) {
		snprintf(words, len,
		    "the sandbox allows no TCP to port %u: start wesher with "
		    "--join %s",
		    to.port, where);
		return false;
	}
	if (seeds_add(m->seeds, where, now) == -1)
		return answer(false, words, len,
		    "out of memory, or 64 hosts are being joined already");
	log_info(
	    "joining %s (wesher join)\tevent=joining host=%s", where, where);
	snprintf(words, len, "trying %s until it answers once", where);
	return true;
}
