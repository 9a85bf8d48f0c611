#ifndef WESHER_ROUTES_DEVICES_H
#define WESHER_ROUTES_DEVICES_H

#include <sys/queue.h>

#include "wesher/proto/offer.h"
#include "wesher/proto/sync_message.h"
#include "wesher/routes/request.h"

/* The devices of all gateways, this host among them: wesher-protocol(7), Devices. */
struct routes;
struct router;

#define DEVICES_MAX 1024

struct device {
	TAILQ_ENTRY(device) entry;
	struct offered_device id;
	struct ipaddr addr;
	bool is_own; /* this host is its gateway */
	const struct router *gateway; /* else; NULL: it has gone */
	bool is_offered; /* in the last update */
	bool is_wanted; /* wesher-priv was asked for it */
	const char *why; /* it is not wanted; else NULL */
	struct route_request request;
	uint32_t chain; /* the digest of the signatures in that request */
	int64_t
	    yields_at; /* to the member that claims its address; 0: none does */
	bool is_reported; /* the log says that it is there */
	int64_t handshake; /* of an own one, in s since 1970; 0: none */
};

struct devices {
	TAILQ_HEAD(, device) all; /* the oldest first */
	size_t n;
};

void devices_free(struct devices *ds);
/* The first device of that name, in any case; or NULL. */
struct device *devices_find(const struct routes *routes, const char *name);
/* Is this the address of a device that wesher-priv was asked for? */
bool devices_have_addr(const struct routes *routes, const struct ipnet *net);
/* Why the device cannot be reached; NULL if it can. */
const char *device_why(const struct device *d);
const char *
device_gateway_name(const struct routes *routes, const struct device *d);
/* Judge its admission, which has the gateway's key in place of a signing key. */
enum standing device_standing(const struct routes *routes,
    const struct offered_device *id, const uint8_t gateway[WG_KEY_LEN]);
/* Has an administrator admitted it? Without --admin-key none has. */
bool device_is_signed(const struct routes *routes, const struct device *d);

void devices_router_gone(struct routes *routes, const struct router *r);
void devices_update(struct routes *routes);
/* Returns true if it answers a request for a device. */
bool devices_result(struct routes *routes, const struct priv_result *r);

#endif
