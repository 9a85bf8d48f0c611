/*
 * This host's overlay address, in the gossip process. wesher-priv derives it
 * from the host name and the attempt that this file asks for, so the gossip
 * process cannot name an address. overlay_probe.c chooses the attempt before a
 * join, overlay_conflict.c another one when a member claims the same address.
 * With --overlay-addr wesher-priv gives that address for any attempt.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/overlay.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/net/priv_client.h"

#define RETRY (10 * US_PER_S)

void
overlay_addr_init(struct overlay_addr *o)
{
	o->listed = -1;
	o->ask_at = NEVER;
}

bool
overlay_addr_is_static(const struct mesh *m)
{
	return m->conf->overlay_addr.len != 0;
}

/* The first attempt from there on whose address a host may have, or -1. */
static int
usable(const struct mesh *m, unsigned from)
{
	struct ipaddr addr;

	if (overlay_addr_is_static(m))
		return from == 0 ? 0 : -1;
	/* Go wesher may have given the first or last address of the network. */
	if (m->state.has_attempt && from == m->state.attempt)
		return (int)from;
	return overlay_first(
	    &m->conf->overlay, m->name, strlen(m->name), from, &addr);
}

static void
ask(struct mesh *m, int64_t now, unsigned attempt)
{
	m->overlay.asked = (uint8_t)attempt;
	if (priv_self(m->overlay.asked,
		m->wgport_asked != m->conf->wireguard_port) == 0)
		m->overlay.ask_at = now + RETRY;
}

void
overlay_addr_request(struct mesh *m, int64_t now, unsigned attempt)
{
	m->overlay.moving = true;
	ask(m, now, attempt);
}

void
overlay_addr_repeat(struct mesh *m, int64_t now)
{
	ask(m, now, m->overlay.asked);
}

void
overlay_addr_start(struct mesh *m, int64_t now)
{
	int attempt;

	if (m->state.from_go && usable(m, 0) != 0)
		m->state.has_attempt = true; /* 0 */
	attempt = usable(m, overlay_addr_first_attempt(m));
	if (attempt == -1)
		attempt = usable(m, 0);
	if (attempt == -1)
		fatalx("no usable address for %s in the overlay network: "
		       "choose a wider --overlay-net",
		    m->name);
	ask(m, now, (unsigned)attempt);
}

/* Does the error concern this one address only? */
static bool
is_about_addr(int error)
{
	return error == EADDRNOTAVAIL || error == EADDRINUSE ||
	       error == ENOTUNIQ || error == EXDEV;
}

static void
complain(struct mesh *m, const struct priv_result *r)
{
	struct ipaddr addr = {0};
	char buf[IPADDR_STRLEN];
	const char *hint = "";

	if (m->overlay.complained)
		return;
	m->overlay.complained = true;
	(void)priv_ip_from(&addr, &r->addr);
	if (is_about_addr(r->error))
		hint = overlay_addr_is_static(m)
			   ? " (--overlay-addr)"
			   : " (is --overlay-net in use on this host?)";
	log_errorx("cannot have the overlay address %s: %s; trying again%s",
	    ipaddr_str(&addr, buf), priv_reason(r->error), hint);
}

/* The attempt after the refused one, or -1. */
static int
next_attempt(struct mesh *m, const struct priv_result *r)
{
	struct overlay_addr *o = &m->overlay;
	struct ipaddr addr = {0};

	if (!is_about_addr(r->error))
		return -1;
	if (o->candidates == NULL)
		return m->swim == NULL ? usable(m, o->asked + 1u) : -1;
	(void)priv_ip_from(&addr, &r->addr);
	candidates_mark(o->candidates, &addr, CANDIDATE_NEVER);
	return candidates_pick(o->candidates, overlay_addr_first_attempt(m));
}

static void
refused(struct mesh *m, int64_t now, const struct priv_result *r)
{
	struct overlay_addr *o = &m->overlay;
	int next = next_attempt(m, r);

	if (next != -1) {
		if (o->skipped.len == 0 && priv_ip_from(&o->skipped, &r->addr))
			o->skipped_error = r->error;
		log_debug("overlay address of attempt %d refused: %s", o->asked,
		    priv_reason(r->error));
		ask(m, now, (unsigned)next);
		return;
	}
	if (m->swim != NULL && is_about_addr(r->error)) {
		/* Keep the present address. */
		o->moving = false;
		o->asked = o->attempt;
		if (o->candidates != NULL)
			overlay_conflict_full(m, now, o->candidates);
		overlay_addr_chosen(m, now);
		return;
	}
	complain(m, r);
	if (is_about_addr(r->error) && (next = usable(m, 0)) != -1)
		o->asked = (uint8_t)next;
	o->ask_at = now + RETRY;
}

static void
changed(struct mesh *m, int64_t now)
{
	char buf[IPADDR_STRLEN];

	m->overlay.moving = false;
	overlay_conflict_moved(m, now);
	log_info("the overlay address of this host changed to %s"
		 "\tevent=address overlay=%s",
	    ipaddr_str(&m->overlay.addr, buf), buf);
	peers_set_self(m->peers, now, &m->overlay.addr);
	host_addr_place(m, now);
	host_addr_accept(m);
	own_meta_announce(m, now);
	/* Newcomers choose among the addresses that they know to be free. */
	if (m->announce_at == NEVER && !overlay_probe_hides(m, now))
		swim_announce_all(m->swim, now);
	m->save.at = now;
}

static void
say_skipped(struct overlay_addr *o)
{
	char was[IPADDR_STRLEN], is[IPADDR_STRLEN];

	if (o->skipped.len == 0)
		return;
	log_warnx("this host cannot have the overlay address %s: %s; it has %s "
		  "instead",
	    ipaddr_str(&o->skipped, was), priv_reason(o->skipped_error),
	    ipaddr_str(&o->addr, is));
	o->skipped.len = 0;
}

void
overlay_addr_result(struct mesh *m, int64_t now, const struct priv_result *r)
{
	struct ipaddr was;

	if (r->error != 0) {
		refused(m, now, r);
		return;
	}
	was = m->overlay.addr;
	if (!priv_ip_from(&m->overlay.addr, &r->addr))
		return;
	m->overlay.attempt = m->overlay.asked;
	say_skipped(&m->overlay);
	if (m->swim == NULL) {
		mesh_up(m, now);
		return;
	}
	if (!ipaddr_eq(&was, &m->overlay.addr) || m->overlay.moving)
		changed(m, now);
	overlay_addr_chosen(m, now);
}

void
overlay_addr_chosen(struct mesh *m, int64_t now)
{
	struct overlay_addr *o = &m->overlay;

	o->chosen = true;
	m->probe.decide = false;
	m->probe.hidden_until = now;
	free(o->candidates);
	o->candidates = NULL;
	if (overlay_addr_is_static(m))
		return;
	m->state.has_attempt = true;
	m->state.attempt = o->attempt;
	m->save.at = now;
}

unsigned
overlay_addr_first_attempt(const struct mesh *m)
{
	return m->conf->init && !m->overlay.chosen ? 0 : m->state.attempt;
}

void
overlay_addr_tick(struct mesh *m, int64_t now)
{
	if (now < m->overlay.ask_at)
		return;
	m->overlay.ask_at = NEVER;
	overlay_addr_repeat(m, now);
}
