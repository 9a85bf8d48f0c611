#ifndef WESHER_CARRIER_CARRIER_INT_H
#define WESHER_CARRIER_CARRIER_INT_H

#include "wesher/carrier/carrier.h"

/*
 * The gossip process sends requests. The carrier sends only the number of each
 * connection that has ended, as a uint32_t.
 */
enum carrier_op {
	CARRIER_DIALLED, /* these two come with a descriptor */
	CARRIER_ACCEPTED,
	CARRIER_REMOVE,
	CARRIER_WIREGUARD
};

struct carrier_request {
	uint32_t op; /* enum carrier_op */
	uint32_t value; /* a connection, or the port of CARRIER_WIREGUARD */
};

/* Room for the control message with one descriptor. */
union carrier_control {
	struct cmsghdr align;
	uint8_t b[CMSG_SPACE(sizeof(int))];
};

/* The carrier process, with the descriptors of lib/subprocess.h. */
_Noreturn void carrier_main(struct port_range relay);
/* Enter its sandbox. Returns 0, or -1. */
int carrier_confine(void);

#endif
