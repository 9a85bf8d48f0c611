#ifndef COMMON_CHECK_H
#define COMMON_CHECK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#include "common/addr.h"

/* Checks for both programs. None of them allocates, logs or changes errno. */

#define NAME_MAX_LEN 255 /* bytes of a member name */
#define WG_KEY_LEN   32
#define MAX_PEERS    16384

/* A member name: 1 to 255 bytes without control characters. */
bool check_name(const char *name, size_t len);

/*
 * A name for /etc/hosts: at most 253 bytes in labels of 1 to 63 letters,
 * digits, underscores and inner hyphens; not only digits and dots, and not
 * reserved.
 */
bool check_hostname(const char *name, size_t len);

/* A name with a meaning of its own on every host, in any domain: localhost, its
 * IPv6 forms, wpad, isatap, and names that systemd answers. */
bool check_reserved(const char *name, size_t len);

/* DOMAIN[,DOMAIN]..., each of labels as above. */
bool check_domains(const char *s);
/* Labels between dots. *digits: there are only digits and dots. */
bool check_labels(const char *name, size_t len, bool *digits);
/* Is domain one of domains, ignoring case? */
bool check_listed(const char *domain, size_t len, const char *domains);

/*
 * The address of the metrics: ADDR:PORT or [V6]:PORT, in *at, but neither
 * multicast nor IPv6 link-local; or unix:PATH with an absolute path, which
 * leaves at->ip.len 0.
 */
bool check_metrics(const char *s, struct ipport *at);

/*
 * An interface name: 1 to 15 printable bytes without '/', ':', '%' and blanks.
 */
bool check_ifname(const char *name);

/* Parse decimal digits, without sign or blanks. False, and *out is unchanged,
 * unless min <= n <= max. */
bool check_number(const char *s, uint32_t min, uint32_t max, uint32_t *out);

/* Are all bytes zero? Takes constant time. */
bool check_is_zero(const void *p, size_t len);

/* Can a WireGuard endpoint have this address? It must be unicast with a port,
 * and neither loopback nor link-local. */
bool check_endpoint(const struct ipport *ep);

/* Is a in net, and neither the network nor the IPv4 broadcast address? */
bool check_overlay_host(const struct ipnet *net, const struct ipaddr *a);

/* Does this array of characters contain a NUL? */
#define IS_STRING(field) (memchr(field, '\0', sizeof(field)) != NULL)

/* Do two names differ, but only in letter case? */
static inline bool
check_differ_in_case(const char *a, const char *b)
{
	return strcasecmp(a, b) == 0 && strcmp(a, b) != 0;
}

#endif
