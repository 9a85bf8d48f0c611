#ifndef WESHER_CLI_ICMP_ECHO_H
#define WESHER_CLI_ICMP_ECHO_H

#include <stddef.h>

#include "common/addr.h"
#include "wesher/cli/size_search.h"

/* ICMP sockets that are bound to the WireGuard interface. */
struct icmp_echo {
	int fd[2]; /* IPv4 and IPv6; -1: this user may not send echoes */
	unsigned mtu; /* of the interface */
};

struct icmp_target {
	struct ipaddr overlay;
	struct size_search search;
};

/* Call this before root is given up. */
void icmp_echo_open(struct icmp_echo *e, const char *interface);
void icmp_echo_close(struct icmp_echo *e);
/* Can it send to this address? */
bool icmp_echo_reaches(const struct icmp_echo *e, const struct ipaddr *to);
/* Run the searches side by side until each has a result, for at most 6 s. */
void icmp_echo_search(
    const struct icmp_echo *e, struct icmp_target *targets, size_t n);

#endif
