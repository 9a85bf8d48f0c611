#ifndef COMMON_ADDR_H
#define COMMON_ADDR_H

#include <sys/socket.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* An IP address. len is 0 (none), 4 or 16, and bytes beyond it are zero. Ports
 * are in host order. */
struct ipaddr {
	uint8_t len;
	uint8_t b[16];
};

struct ipport {
	struct ipaddr ip;
	uint16_t port;
};

/* Both ends belong to it. Zeros: none. */
struct port_range {
	uint16_t first, last;
};

/* The host bits of ip are zero. */
struct ipnet {
	struct ipaddr ip;
	uint8_t bits;
};

#define IPADDR_STRLEN 46 /* INET6_ADDRSTRLEN */
#define IPPORT_STRLEN 56 /* "[v6]:65535" */
#define IPNET_STRLEN  50 /* "v6/128" */

/* Parse an address without port or zone. 0 or -1. */
int ipaddr_parse(const char *s, struct ipaddr *out);
/* Parse ADDR:PORT or [V6]:PORT. 0 or -1. */
int ipport_parse(const char *s, struct ipport *out);

/* Make an address from 4 or 16 bytes in network order. ::ffff:a.b.c.d becomes
 * IPv4. 0, or -1 for another length. */
int ipaddr_from_bytes(const void *b, size_t len, struct ipaddr *out);

/* Write the text into buf and return it; "none" for len 0. */
const char *ipaddr_str(const struct ipaddr *a, char buf[IPADDR_STRLEN]);
const char *ipport_str(const struct ipport *a, char buf[IPPORT_STRLEN]);
const char *ipnet_str(const struct ipnet *n, char buf[IPNET_STRLEN]);

/* Compare: IPv4 first, then by bytes. */
int ipaddr_cmp(const struct ipaddr *a, const struct ipaddr *b);
int ipport_cmp(const struct ipport *a, const struct ipport *b);
bool ipaddr_eq(const struct ipaddr *a, const struct ipaddr *b);
/* Is a in the list? */
bool ipaddr_in(const struct ipaddr *a, const struct ipaddr *list, size_t n);

/* False for len 0. */
bool ipaddr_is_any(const struct ipaddr *a);
bool ipaddr_is_loopback(const struct ipaddr *a);
bool ipaddr_is_linklocal(const struct ipaddr *a);
bool ipaddr_is_multicast(const struct ipaddr *a); /* and 255.255.255.255 */

/* Parse ADDR/BITS and zero the host bits. 0 or -1. */
int ipnet_parse(const char *s, struct ipnet *out);
/* False if the families differ. */
bool ipnet_contains(const struct ipnet *n, const struct ipaddr *a);
/* Is inner equal to outer, or a part of it? */
bool ipnet_covers(const struct ipnet *outer, const struct ipnet *inner);
/* Has it a family, a length within that, and no host bits? */
bool ipnet_is_valid(const struct ipnet *n);
/* Compare by address, then by length. */
int ipnet_cmp(const struct ipnet *a, const struct ipnet *b);

/* The network of one address. */
static inline struct ipnet
ipnet_host(const struct ipaddr *a)
{
	return (struct ipnet){*a, (uint8_t)(a->len * 8)};
}

/* to_ returns the length. from_ returns 0, or -1 for another family, and makes
 * IPv4 of ::ffff:a.b.c.d. */
socklen_t
ipport_to_sockaddr(const struct ipport *a, struct sockaddr_storage *ss);
int ipport_from_sockaddr(
    const struct sockaddr *sa, socklen_t len, struct ipport *out);

#endif
