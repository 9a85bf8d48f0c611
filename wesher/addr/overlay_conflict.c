/*
 * Other members that claim this host's overlay address, in the gossip process,
 * and when this host takes another one: wesher-protocol(7), When a member
 * changes its address.
 *
 * A malicious member may claim any address that it finds a name for, and must
 * not drive this host from one address to the next. So this host changes only
 * while its claim is young, and at most once a day after a heal. In all other
 * cases it stays: the other members keep the claim that they saw first.
 */
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/log.h"
#include "common/overlay.h"
#include "wesher/addr/addrs.h"
#include "wesher/lib/event.h"

#define ASK_MAX	   (30 * US_PER_S) /* see ask_until */
#define SETTLE	   (60 * US_PER_S)
#define HEAL	   (60 * US_PER_S)
#define OLD_RIVAL  (20 * US_PER_S) /* a younger one would have moved */
#define DAY	   86400 /* s */
#define MOVES_MAX  32 /* while this host settles */
#define HEAL_MOVES 4 /* after a heal, when all claims are known */
#define CHECK_FULL (60 * US_PER_S)
#define CHECK_SOON (1 * US_PER_S) /* memory was short */
#define LOG_EVERY  (3600 * US_PER_S)

void
overlay_conflict_init(struct overlay_conflict *c)
{
	c->settle_at = c->rival_at = c->check_at = NEVER;
	c->healed_until = c->logged = c->ask_until = INT64_MIN / 2;
}

void
overlay_conflict_start(struct addrs *addrs, int64_t now, bool saved)
{
	addrs->conflict.first_inc = swim_incarnation(addrs->self->swim);
	if (saved)
		addrs->conflict.ask_until = now + ASK_MAX;
}

void
overlay_conflict_moved(struct addrs *addrs, int64_t now)
{
	struct overlay_conflict *c = &addrs->conflict;

	c->claimed_at = now;
	c->settled = addrs->overlay.listed == addrs->overlay.attempt;
	c->rival_at = c->check_at = NEVER;
	c->contested = true;
}

bool
overlay_claim_read(const struct addrs *addrs, const char *name, size_t namelen,
    const uint8_t *meta, size_t len, struct overlay_claim *c)
{
	const struct ipnet *net = &addrs->conf->overlay;
	struct ipaddr derived;
	struct meta md;

	if (len == 0 || meta_decode(meta, len, &md) == -1)
		return false;
	c->addr = md.overlay;
	c->is_static = md.has_ext && md.is_static;
	c->by = (struct addr_claim){.name = name,
	    .namelen = namelen,
	    .movable = md.has_ext && !md.is_static};
	if (c->is_static)
		return check_overlay_host(net, &c->addr);
	overlay_addr(net, name, namelen, md.has_ext ? md.attempt : 0, &derived);
	return ipaddr_eq(&c->addr, &derived);
}

/* By the order of claims alone. */
static bool
is_better(const struct addrs *addrs, const struct overlay_claim *c)
{
	const struct addr_claim self = {.name = addrs->self->name,
	    .namelen = strlen(addrs->self->name),
	    .movable = !overlay_addr_is_static(addrs)};

	return addr_claim_wins(&c->by, &self);
}

enum candidate_use
overlay_claim_use(const struct addrs *addrs, const struct overlay_claim *c,
    enum member_state state)
{
	if (state == MEMBER_LEFT)
		return CANDIDATE_FREE;
	if (state == MEMBER_DEAD)
		return CANDIDATE_GONE;
	return is_better(addrs, c) ? CANDIDATE_STRONG : CANDIDATE_WEAK;
}

static bool
claim_of(
    const struct addrs *addrs, const struct member *mb, struct overlay_claim *c)
{
	return !mb->is_self && overlay_claim_read(addrs, mb->name, mb->namelen,
				   member_meta(mb), mb->metalen, c);
}

void
overlay_claims_mark(struct addrs *addrs, struct candidates *all)
{
	const struct member_table *t = swim_members(addrs->self->swim);
	struct overlay_claim c;
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (claim_of(addrs, t->list[i], &c))
			candidates_mark(all, &c.addr,
			    overlay_claim_use(addrs, &c,
				(enum member_state)t->list[i]->state));
}

/* Does it claim this host's address and may have it? The search for the bytes
 * saves decoding the metadata of most members. */
static bool
is_rival(
    const struct addrs *addrs, const struct member *mb, struct overlay_claim *c)
{
	const struct ipaddr *self = &addrs->overlay.addr;

	return mb->state <= MEMBER_SUSPECT && mb->metalen > 0 &&
	       memmem(member_meta(mb), mb->metalen, self->b, self->len) !=
		   NULL &&
	       claim_of(addrs, mb, c) && ipaddr_eq(&c->addr, self) &&
	       (!c->is_static || addrs->conf->allow_static);
}

/* The rival with the best claim. False: there is none. */
static bool
find_rival(struct addrs *addrs, struct overlay_claim *best)
{
	const struct member_table *t = swim_members(addrs->self->swim);
	struct overlay_claim c;
	bool found = false;
	unsigned i;

	for (i = 0; i < t->n; i++)
		if (is_rival(addrs, t->list[i], &c) &&
		    (!found || addr_claim_wins(&c.by, &best->by))) {
			found = true;
			*best = c;
		}
	return found;
}

void
overlay_conflict_news(struct addrs *addrs, int64_t now, const struct member *mb)
{
	struct overlay_conflict *c = &addrs->conflict;
	struct overlay_claim claim;

	if (c->settle_at == NEVER && now >= c->ask_until)
		c->settle_at = c->claimed_at = now;
	if (!c->contested && is_rival(addrs, mb, &claim))
		c->contested = true;
}

void
overlay_conflict_healed(struct addrs *addrs, int64_t now)
{
	addrs->conflict.healed_until = now + HEAL;
	addrs->conflict.contested |= addrs->conflict.rival_at != NEVER;
}

/*
 * Was it in another part of the mesh for long? A member with the extension
 * starts with the time as its incarnation, so the incarnation tells its age. A
 * member that joined after the mesh fell apart never saw the others fail, yet it
 * must notice the heal. A rival proves nothing: it would be its own witness.
 */
void
overlay_conflict_new_member(
    struct addrs *addrs, int64_t now, const struct member *mb)
{
	int64_t settle = addrs->conflict.settle_at;
	struct overlay_claim c;

	if (mb->has_ext && settle != NEVER &&
	    now >= settle + CLAIM_CONTEST_WINDOW &&
	    self_wall(addrs->self) - mb->incarnation >= HEAL / US_PER_S &&
	    !is_rival(addrs, mb, &c))
		overlay_conflict_healed(addrs, now);
}

void
overlay_conflict_listed(struct addrs *addrs, const struct swim_join_result *res)
{
	struct overlay_conflict *c = &addrs->conflict;
	struct ipaddr derived;
	struct meta md;

	if (c->ask_until > addrs->self->now) {
		c->ask_until = addrs->self->now;
		c->settle_at = c->claimed_at = addrs->self->now;
		c->contested = true;
	}
	/* Only the first answer counts: later ones repeat what this host said in
	 * this run. */
	if ((c->settle_at != NEVER && c->settle_at != addrs->self->now) ||
	    res->self_inc == c->first_inc || res->self_metalen == 0 ||
	    meta_decode(res->self_meta, res->self_metalen, &md) == -1 ||
	    !md.has_ext)
		return;
	if (ipaddr_eq(&md.overlay, &addrs->overlay.addr))
		c->settled = true;
	overlay_addr(&addrs->conf->overlay, addrs->self->name,
	    strlen(addrs->self->name), md.attempt, &derived);
	if (!md.is_static && ipaddr_eq(&md.overlay, &derived))
		addrs->overlay.listed = md.attempt;
}

static bool
is_young(const struct overlay_conflict *c, int64_t now)
{
	return !c->settled && c->settle_at != NEVER &&
	       now < c->claimed_at + CLAIM_CONTEST_WINDOW &&
	       now < c->settle_at + SETTLE && c->moves < MOVES_MAX;
}

/* After a heal at most once a day. If the clock is set back, it is two. */
static bool
may_heal(const struct addrs *addrs, int64_t now)
{
	int64_t ago = self_wall(addrs->self) - addrs->state->moved;

	return now < addrs->conflict.healed_until &&
	       (addrs->state->moved == 0 || ago >= DAY || ago < -DAY);
}

static bool
may_log(struct addrs *addrs, int64_t now)
{
	if (now < addrs->conflict.logged + LOG_EVERY)
		return false;
	addrs->conflict.logged = now;
	return true;
}

void
overlay_conflict_full(
    struct addrs *addrs, int64_t now, const struct candidates *all)
{
	char net[IPNET_STRLEN];

	addrs->conflict.full = true;
	addrs->conflict.check_at = now + CHECK_FULL;
	if (may_log(addrs, now))
		log_errorx("all %u overlay addresses of the name %s in %s are "
			   "taken: this host gets no tunnels; choose a wider "
			   "--overlay-net\tevent=no-address",
		    candidates_count(all), addrs->self->name,
		    ipnet_str(&addrs->conf->overlay, net));
}

static struct event_news
news_of(const struct addrs *addrs, const struct overlay_claim *c)
{
	return (struct event_news){.kind = EVENT_CONFLICT,
	    .member = c->by.name,
	    .overlay = addrs->overlay.addr,
	    .why = "two hosts have one address"};
}

static void
leave_to(struct addrs *addrs, int64_t now, const struct overlay_claim *c)
{
	struct event_news news = news_of(addrs, c);
	struct candidates *all = malloc(sizeof(*all));
	char buf[IPADDR_STRLEN];
	int next;

	if (all == NULL) {
		addrs->conflict.contested = true;
		addrs->conflict.check_at = now + CHECK_SOON;
		return;
	}
	candidates_init(all, &addrs->conf->overlay, addrs->self->name);
	overlay_claims_mark(addrs, all);
	next = candidates_pick(all, overlay_addr_first_attempt(addrs));
	if (next == -1) {
		/* A rival with the worse claim found no free address itself. */
		if (addrs->conflict.full || is_better(addrs, c))
			overlay_conflict_full(addrs, now, all);
		free(all);
		return;
	}
	news.level = LOG_L_INFO;
	event_sayf(&news,
	    "the overlay address %s belongs to %s: taking another",
	    ipaddr_str(&addrs->overlay.addr, buf), c->by.name);
	free(addrs->overlay.candidates);
	addrs->overlay.candidates = all;
	addrs->conflict.moves++;
	overlay_addr_request(addrs, now, (unsigned)next);
}

/* Two parts of the mesh are one again: this host is young once more. */
static void
heal(struct addrs *addrs, int64_t now, const struct overlay_claim *c)
{
	addrs->state->moved = self_wall(addrs->self);
	addrs->overlay.listed = -1;
	addrs->conflict.settled = false;
	addrs->conflict.settle_at = now;
	addrs->conflict.moves = MOVES_MAX - HEAL_MOVES;
	leave_to(addrs, now, c);
}

static void
say_static(struct addrs *addrs, int64_t now, const struct overlay_claim *c)
{
	struct event_news news = news_of(addrs, c);
	char buf[IPADDR_STRLEN];

	if (!may_log(addrs, now))
		return;
	news.level = LOG_L_ERROR;
	event_sayf(&news,
	    "--overlay-addr %s is also claimed by %s: the first of the two "
	    "gets the tunnels; choose another",
	    ipaddr_str(&addrs->overlay.addr, buf), c->by.name);
}

static void
judge(struct addrs *addrs, int64_t now, const struct overlay_claim *rival)
{
	struct overlay_conflict *c = &addrs->conflict;

	if (c->rival_at == NEVER)
		c->rival_at = now;
	if (overlay_addr_is_static(addrs))
		say_static(addrs, now, rival);
	else if (c->full)
		leave_to(addrs, now, rival);
	else if (is_young(c, now)) {
		if (is_better(addrs, rival) || now >= c->rival_at + OLD_RIVAL)
			leave_to(addrs, now, rival);
		else
			c->check_at = c->rival_at + OLD_RIVAL;
	} else if (may_heal(addrs, now) && is_better(addrs, rival))
		heal(addrs, now, rival);
}

void
overlay_conflict_follow_up(struct addrs *addrs, int64_t now)
{
	struct overlay_conflict *c = &addrs->conflict;
	struct overlay_claim rival;

	if (addrs->overlay.moving || !addrs->overlay.chosen ||
	    (!c->contested && now < c->check_at))
		return;
	c->contested = false;
	c->check_at = NEVER;
	if (find_rival(addrs, &rival)) {
		judge(addrs, now, &rival);
		return;
	}
	c->rival_at = NEVER;
	c->full = false;
}
