#ifndef PRIV_KERNEL_WG_H
#define PRIV_KERNEL_WG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/check.h"

/* The preshared key of a peer. In a change, NONE leaves it and OTHER removes it. */
enum wg_psk { WG_PSK_NONE, WG_PSK_OURS, WG_PSK_OTHER };

static inline uint8_t
wg_psk_change(uint8_t from, uint8_t to)
{
	return to == WG_PSK_NONE && from != WG_PSK_NONE ? WG_PSK_OTHER : to;
}

/* The WireGuard device. Functions return 0 or -errno. All peers are never
 * replaced at once, because that ends their sessions. */
struct wg_peer {
	uint8_t key[WG_KEY_LEN];
	struct ipport endpoint; /* ip.len 0: unknown, or keep it */
	struct ipaddr
	    addr; /* its first allowed IP; len 0: none, or a network */
	uint8_t bits; /* only for WG_ALLOW: the length of the network addr */
	uint16_t nallowed; /* read only: number of allowed IPs */
	int64_t handshake; /* read only: seconds since 1970, or 0 */
	uint64_t rx, tx; /* read only */
	uint16_t keepalive;
	uint8_t psk; /* enum wg_psk */
};

/* An allowed IP that is not the first of its peer. */
struct wg_prefix {
	struct ipnet net;
	size_t peer; /* its index */
};

struct wg_device {
	unsigned ifindex;
	uint8_t pubkey[WG_KEY_LEN];
	uint16_t port;
	struct wg_peer *peers; /* npeers of them, from malloc(3) */
	size_t npeers;
	struct wg_prefix *prefixes; /* likewise */
	size_t nprefixes;
};

/* libsodium leaves copies of keys within so many bytes of the stack. */
#define WG_STACK_WIPED 4096

/* What preshared keys are derived from: a secret, or NULL, and this host's public key. */
extern const uint8_t *wg_psk_secret, *wg_own_key;

/*
 * Is a link of that kind a WireGuard interface: the kernel's, or a
 * "tun" to whose program the command has connected? After wg_open() only the
 * opened one is accepted.
 */
bool wg_is_device(const char *kind);
/* Open the device, once. -EEXIST: it is no WireGuard interface; -EOPNOTSUPP:
 * the kernel has no WireGuard. */
int wg_open(const char *kind);
/* The connection to a userspace WireGuard, or -1. When it becomes readable the
 * program has ended, and all functions return -ENODEV. */
int wg_event_fd(void);

/* Set private key and listen port. The caller wipes the key. */
int wg_device_set(
    unsigned ifindex, const uint8_t privkey[WG_KEY_LEN], uint16_t port);
/* Read the device. The caller calls wg_device_free(). */
int wg_device_get(unsigned ifindex, struct wg_device *out);
void wg_device_free(struct wg_device *d);

enum wg_op {
	/* Add or change: the keepalive, the preshared key, the endpoint if it is set, and the only allowed IP
	 * if addr is set. */
	WG_ADD,
	WG_DEL,
	WG_ENDPOINT, /* set the endpoint of an existing peer */
	WG_ALLOW /* add one more allowed IP; a missing peer is made */
};

struct wg_change {
	enum wg_op op;
	struct wg_peer peer;
};

/*
 * Apply changes in order. err[i] gets 0 or -errno. A DEL directly before an ADD
 * stays in one message with it. Returns 0, or -errno if the device is gone or
 * cannot be reached; then the remaining err[i] are that. A refused WG_ADD may
 * leave a peer without an allowed IP.
 */
int wg_apply(unsigned ifindex, const struct wg_change *ch, size_t n, int *err);

#endif
