/* Kinds of places, and which of them can have a direct tunnel. */
#include "regress/sim/places.h"

const char *const place_names[PLACES] = {
    [AT_PUBLIC] = "public",
    [AT_FORWARD] = "forwarded",
    [AT_FULL_CONE] = "full cone",
    [AT_FIREWALL] = "firewall",
    [AT_RESTRICTED] = "restricted",
    [AT_OPEN_INPUT] = "open input",
    [AT_CGNAT] = "CGNAT",
    [AT_SYMMETRIC] = "symmetric",
};

int
place_host(struct cluster *c, unsigned i, enum place where)
{
	static const enum nat_kind kinds[PLACES] = {
	    [AT_FORWARD] = NAT_FORWARD,
	    [AT_FULL_CONE] = NAT_FULL_CONE,
	    [AT_FIREWALL] = NAT_FIREWALL,
	    [AT_RESTRICTED] = NAT_RESTRICTED,
	    [AT_OPEN_INPUT] = NAT_OPEN_INPUT,
	    [AT_CGNAT] = NAT_RESTRICTED,
	    [AT_SYMMETRIC] = NAT_SYMMETRIC,
	};
	int r = INTERNET;

	if (where == AT_CGNAT)
		r = (int)router_new(c, NAT_RESTRICTED, INTERNET);
	if (where != AT_PUBLIC)
		r = (int)router_new(c, kinds[where], r);
	host_behind(c, i, r);
	return r;
}

bool
places_meet(enum place a, enum place b)
{
	/* Nobody knows the port towards the other one, which a full cone does
	 * not need to know. */
	if (a == AT_SYMMETRIC)
		return b <= AT_FULL_CONE;
	return b != AT_SYMMETRIC || a <= AT_FULL_CONE;
}
