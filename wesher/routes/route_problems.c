/* Says why routes do not work, for the status and the problems of the gossip process. */
#include <string.h>

#include "wesher/routes/routes_int.h"

const char *
withdrawal_text(unsigned cause)
{
	switch (cause) {
	case WITHDRAWN_FORWARDING_OFF:
		return "does not forward packets";
	case WITHDRAWN_NO_ROUTE:
		return "has no link or no route to that network";
	case WITHDRAWN_FIREWALL:
		return "has a firewall that drops forwarded packets";
	case WITHDRAWN_NO_IPV6:
		return WHY_NO_IPV6;
	default:
		return "has withdrawn the route";
	}
}

/* An exit node's 0.0.0.0/0 stands for the internet, and contains no other prefix. */
static bool
is_wanted(const struct accepted_prefix *g, const struct ipnet *net)
{
	return (g->net.bits == 0) == (net->bits == 0) &&
	       ipnet_overlaps(&g->net, net);
}

struct withdrawn_net
router_withdrawal(const struct routes *routes, const struct router *r,
    const struct accepted_prefix *g)
{
	const struct offer *o = &r->offer;
	size_t i;

	if (!is_other_online_member(r->member) || !r->tunnel.is_set ||
	    (g->from[0] != '\0' && strcmp(g->from, r->member->name) != 0))
		return (struct withdrawn_net){0};
	for (i = 0; router_is_firewalled(r) && i < o->nnets; i++)
		if (is_wanted(g, &o->nets[i]) &&
		    choice_rules_allow(routes, r, &o->nets[i]))
			return (struct withdrawn_net){
			    o->nets[i], WITHDRAWN_FIREWALL};
	for (i = 0; i < o->nwithdrawn; i++)
		if (is_wanted(g, &o->withdrawn[i].net) &&
		    choice_rules_allow(routes, r, &o->withdrawn[i].net))
			return o->withdrawn[i];
	return (struct withdrawn_net){0};
}

static void
report_withdrawal(struct problems *list, const char *router,
    const struct ipnet *net, unsigned cause)
{
	char buf[IPNET_STRLEN];

	if (cause == WITHDRAWN_NO_ROUTE)
		problem_report(list, PROBLEM_ROUTE_MISSING, router,
		    "it has no route to %s", ipnet_str(net, buf));
	else if (cause == WITHDRAWN_FIREWALL)
		problem_report(list, PROBLEM_FORWARD_FIREWALL, router,
		    "its firewall drops forwarded packets");
	else if (cause == WITHDRAWN_NO_IPV6)
		problem_report(
		    list, PROBLEM_ROUTE_MISSING, router, "it %s", WHY_NO_IPV6);
	else if (cause == WITHDRAWN_FORWARDING_OFF)
		problem_report(list, PROBLEM_FORWARDING_OFF, router,
		    "it does not forward packets%s",
		    net->ip.len == 16 ? " of IPv6" : "");
}

static bool
has_working_route(struct routes *routes, const struct accepted_prefix *g)
{
	struct route *rt;

	for (rt = choice_first(&routes->choice); rt; rt = choice_next(rt))
		if (is_wanted(g, &rt->net) && rt->router != NULL &&
		    !rt->is_down)
			return true;
	return false;
}

/* After a start, the offers take a moment to arrive. */
#define OFFERS_GRACE_PERIOD (15 * US_PER_S)

static void
review_accepted(struct routes *routes, struct problems *list,
    const struct accepted_prefix *g)
{
	const struct router *r;
	const struct ipnet *own;
	char buf[IPNET_STRLEN];
	size_t i;

	for (i = 0; (own = own_offer_prefix(routes, i)) != NULL; i++)
		if (is_wanted(g, own) && ipnet_covers(own, &g->net))
			return;
	TAILQ_FOREACH (r, &routes->routers.all, entry) {
		const struct withdrawn_net w = router_withdrawal(routes, r, g);

		report_withdrawal(list, r->member->name, &w.net, w.cause);
	}
	/* A prefix without a name is a permission, which nobody has to use. */
	if (g->from[0] != '\0' && !has_working_route(routes, g) &&
	    routes->self->now - routes->self->started >= OFFERS_GRACE_PERIOD)
		problem_report(list, PROBLEM_NO_ROUTER, ipnet_str(&g->net, buf),
		    "no member routes it");
}

void
routes_report_problems(struct routes *routes, struct problems *list)
{
	const struct route_options *r = &routes->conf->ranges;
	const struct ipnet *net;
	size_t i;

	for (i = 0; (net = own_offer_prefix(routes, i)) != NULL; i++)
		report_withdrawal(list, routes->self->name,
		    real_network(r, net), own_offer_withdrawal(routes, i));
	for (i = 0; i < r->n; i++)
		if (!routes->addrs->underlay.net.is_local[i])
			review_accepted(routes, list, &r->v[i]);
}
