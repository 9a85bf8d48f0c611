/*
 * The operator's command: wesher invite. It prints an invitation, waits until the new
 * host has come, and signs it. It holds the administrator's key and the invitation's
 * secret, so it asks the daemon only through the proxy.
 *
 * The daemon cannot choose what is signed: this host is checked by this_host.c, the
 * new one by its proof. The daemon does choose the cluster key and the addresses in the
 * invitation, but the new host gives tunnels only to members that the administrators of
 * root's file have signed.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/cli/admin_key.h"
#include "wesher/cli/cli.h"
#include "wesher/cli/invitation.h"
#include "wesher/cli/proxy.h"
#include "wesher/cli/saved_admins.h"
#include "wesher/cli/this_host.h"
#include "wesher/gossip/control.h"

/* The first host of a mesh has no admission yet. 0, or -1: logged. */
static int
admit_self(const struct proxy *p, const uint8_t secret[ADMIN_SECRET_LEN],
    const struct host_report *r, const char *name)
{
	char by[ADMIN_SIGNED], line[CONTROL_LINE_MAX];
	char id64[BASE64_SIZE(sizeof(struct identity))];
	struct identity id;

	if (this_host_identity(r, p->interface, &id) == -1 ||
	    !admin_admit(secret, &id, name, by))
		return -1;
	fprintf(stderr, "admitting this host, %s, first\n", name);
	sodium_bin2base64(
	    id64, sizeof(id64), (const uint8_t *)&id, sizeof(id), BASE64);
	snprintf(line, sizeof(line), "admitted %s %s", id64, by);
	return proxy_command(p, line, NULL) == 0 ? 0 : -1;
}

/* Copy the addresses at which a new host can join. 0, or -1: logged. */
static int
take_addresses(const struct host_report *r, struct conf *t)
{
	struct ipport at;
	unsigned i;

	if (r->behind_nat) {
		log_errorx("this host is behind NAT, where a new one cannot "
			   "reach it: invite from another member");
		return -1;
	}
	for (i = 0; i < PROXY_JOINS; i++)
		if (priv_ep_from(&at, &r->join[i]) && at.ip.len != 0)
			(void)ipport_str(&at, t->join[t->njoin++]);
	if (t->njoin > 0)
		return 0;
	log_errorx("cannot invite: this host announces no address yet; see "
		   "`wesher status`");
	return -1;
}

/* Fill the invitation, and admit this host if it is the first. 0, or -1: logged. */
static int
prepare(const struct proxy *p, const uint8_t secret[ADMIN_SECRET_LEN],
    struct conf *t)
{
	struct host_report r;

	if (!saved_admins_read(p->interface, &t->admins)) {
		log_errorx(
		    "this host runs without --admin-key (--admission "
		    "off): start it with the key that `wesher admin new` "
		    "printed");
		return -1;
	}
	if (proxy_host(p, &r) != 0 ||
	    this_host_name(&r, t->invitation.by) == -1 ||
	    take_addresses(&r, t) == -1 ||
	    (!r.admitted &&
		admit_self(p, secret, &r, t->invitation.by) == -1) ||
	    proxy_cluster_key(p, t->keys[0]) != 0)
		return -1;
	randombytes_buf(t->invitation.secret, CONF_SECRET);
	return 0;
}

static int
print_invitation(const struct conf *t, const char *name)
{
	char text[INVITATION_MAX];

	if (invitation_write(t, text) == 0) {
		log_errorx("cannot invite: the name of this host is not valid "
			   "UTF-8; see hostname(1)");
		return -1;
	}
	printf("%s\n", text);
	sodium_memzero(text, sizeof(text));
	fprintf(stderr,
	    "give this to `wesher --invitation-file -` on %s; waiting for it\n",
	    name);
	return fflush(stdout) == EOF ? -1 : 0;
}

/* Wait for a host of that name that has the secret. 0, or -1: logged. */
static int
wait_for_proof(const struct proxy *p, const uint8_t secret[CONF_SECRET],
    const char *name, struct identity *id)
{
	struct invited_report r;
	uint8_t want[INVITED_MAC];
	unsigned i;

	for (;;) {
		sleep(1);
		if (proxy_invited(p, name, &r) != 0)
			return -1;
		for (i = 0; i < INVITED_HOSTS_MAX; i++) {
			*id = r.host[i].id;
			invite_mac(secret, id, name, want);
			if (sodium_memcmp(r.host[i].proof, want, INVITED_MAC) ==
			    0)
				return 0;
		}
	}
}

/* Returns the exit status. */
static int
invite(const struct proxy *p, const uint8_t secret[ADMIN_SECRET_LEN],
    struct conf *t, const char *name)
{
	char by[ADMIN_SIGNED], line[CONTROL_LINE_MAX];
	struct identity id;
	int ret;

	if (prepare(p, secret, t) == -1 || print_invitation(t, name) == -1 ||
	    wait_for_proof(p, t->invitation.secret, name, &id) == -1)
		return 1;
	if (!admin_admit(secret, &id, name, by)) {
		log_errorx(
		    "cannot admit %s: the host with the invitation sent a "
		    "key of zeros; check that host, and invite it again",
		    name);
		return 1;
	}
	snprintf(line, sizeof(line), "invite %s %s", by, name);
	if ((ret = proxy_command(p, line, NULL)) == 0)
		fprintf(stderr, "%s is admitted\n", name);
	return ret;
}

int
invite_main(struct conf *c, const struct options *o)
{
	static struct conf token;
	uint8_t secret[ADMIN_SECRET_LEN];
	struct proxy p;
	int ret = 1;

	if (proxy_start(&p, c, o, true) == -1)
		return 1;
	if (admin_open(o, secret) == 0)
		ret = invite(&p, secret, &token, o->operand);
	sodium_memzero(secret, sizeof(secret));
	sodium_memzero(&token, sizeof(token));
	proxy_stop(&p);
	return ret;
}
