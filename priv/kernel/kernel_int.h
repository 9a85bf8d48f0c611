#ifndef PRIV_KERNEL_KERNEL_INT_H
#define PRIV_KERNEL_KERNEL_INT_H

#include <sys/types.h>

#include <libmnl/libmnl.h>

#include "priv/kernel/kernel.h"

/* nl.c */

/* A netlink socket with one request at a time. Each wait ends after 5 s with
 * -ETIMEDOUT. */
struct nl {
	struct mnl_socket *sock;
	uint32_t seq;
	unsigned portid;
	bool strict; /* the kernel checks dumps (Linux 4.20) */
	uint8_t *buf; /* for sending and receiving, locked in memory */
	size_t bufsize; /* 64 KiB */
	size_t used; /* high-water mark since nl_wipe() */
};

/* bus is one of NETLINK_*. 0, or -1 (errno). */
int nl_open(struct nl *nl, int bus);
void nl_close(struct nl *nl);
/* Erase what passed through the buffer. */
void nl_wipe(struct nl *nl);
int nl_fd(const struct nl *nl);

/* Begin a request in nl->buf; NLM_F_REQUEST is added to flags. */
struct nlmsghdr *nl_request(struct nl *nl, uint16_t type, uint16_t flags);
/* The same at offset off, for the next message of a batch. */
struct nlmsghdr *
nl_request_at(struct nl *nl, size_t off, uint16_t type, uint16_t flags);

/* Send and wait for the acknowledgement. 0 or -errno. */
int nl_ack(struct nl *nl, struct nlmsghdr *nlh);

/* Send messages with sequence number 0 from any buffer, and wait for the first
 * acknowledgement or error. 0 or -errno. */
int nl_send(struct nl *nl, const void *buf, size_t len);

/*
 * Send the n messages in the first len bytes of nl->buf, made by
 * nl_request_at() with NLM_F_ACK, in one write. err[i] gets 0 or -errno.
 * Returns 0 if every message was answered. Otherwise it returns the -errno of
 * the unanswered ones, which may still have taken effect.
 */
int nl_batch(struct nl *nl, size_t len, size_t n, int *err);

/*
 * Send a dump request (or a get with NLM_F_ACK) of at most 256 bytes, and call
 * cb for each message. An interrupted dump is repeated up to 10 times, after
 * restart(arg). If cb returns MNL_CB_ERROR, its errno is the result. 0 or
 * -errno.
 */
int nl_dump(struct nl *nl, struct nlmsghdr *nlh, mnl_cb_t cb,
    void (*restart)(void *arg), void *arg);

/* Receive a datagram from the kernel into nl->buf, waiting at most timeout ms.
 * Its length, or -errno; -EAGAIN: there was none. */
ssize_t nl_receive(struct nl *nl, int timeout);

/* nl_attr.c */

/* Put the attributes of a message into tb[n], by type. Missing ones are NULL. */
void nl_attrs(
    const struct nlmsghdr *nlh, size_t hdrlen, struct nlattr **tb, size_t n);

/* The following functions accept NULL for a missing attribute. */
/* The attribute of that type inside nest, or NULL. */
const struct nlattr *nl_nested(const struct nlattr *nest, uint16_t type);
/* Copy the first len bytes. False, with out unchanged, if there are fewer. */
bool nl_get(const struct nlattr *a, void *out, size_t len);
/* The value, or 0 if the attribute has fewer than four bytes. */
uint32_t nl_u32(const struct nlattr *a);
/* Returns false if the attribute is not an IP address. */
bool nl_addr(const struct nlattr *a, struct ipaddr *out);

/* Shared by the files rtnl*.c. */

extern struct nl rtnl_req; /* the request socket */

#define rtnl_family(a) ((uint8_t)((a)->len == 4 ? AF_INET : AF_INET6))

/* The properties of a packet that decide its route. Zeros mean any. */
struct rtnl_query {
	struct ipaddr dst, src;
	unsigned oif;
	uint16_t port; /* UDP source port */
	bool marked; /* the firewall mark is rtnl_mesh_id */
	bool entry; /* ask for the matching routing table entry */
};
/* Ask the kernel which route the packet would take; nothing is sent. Returns 0
 * or -errno. */
int rtnl_route_get(const struct rtnl_query *q, struct rtnl_route *l);

/* RTA_VIA: the IPv6 next hop of an IPv4 route (RFC 8950). */
struct rtnl_via {
	uint16_t family;
	uint8_t addr[16];
};

/* The metric of the fixed routes that take over when the interface, and the
 * routes to it, are gone. */
#define RTNL_BACKSTOP_METRIC (rtnl_mesh_id - 1)

/* Is this a route to the interface, or any other route of this mesh? */
bool rtnl_route_is_ours(const struct nlmsghdr *nlh, unsigned ifindex);

/* Shared by wg.c, wg_netlink.c and uapi.c. */

/* The state of reading a device. */
struct wg_dump {
	struct wg_device *d;
	size_t cap, prefixes_cap;
};

/* The peer with that key: the last one if its allowed IPs continue in another
 * message, otherwise a new one. Returns NULL when out of memory. */
struct wg_peer *wg_dump_peer(struct wg_dump *s, const uint8_t *key);
/* Add an allowed IP to the last peer. Returns false when out of memory. */
bool wg_dump_allowed(struct wg_dump *s, const struct ipnet *net);

/* A WireGuard backend: the kernel or user space. Functions return 0 or
 * -errno. */
struct wg_ops {
	size_t batch; /* the most changes in one message */
	int (*set)(
	    unsigned ifindex, const uint8_t privkey[WG_KEY_LEN], uint16_t port);
	/* s->d starts empty, and the caller frees it. */
	int (*get)(unsigned ifindex, struct wg_dump *s);
	/* Apply all changes. After an error some of them may have been
	 * applied. */
	int (*change)(unsigned ifindex, const struct wg_change *ch, size_t n);
};

extern const struct wg_ops wg_netlink;
/* -EOPNOTSUPP: the kernel has no WireGuard. */
int wg_netlink_open(void);

/* The preshared key for the peer with that key; zeros unless `ours`. The caller
 * wipes it. */
void wg_psk(const uint8_t key[WG_KEY_LEN], bool ours, uint8_t psk[WG_KEY_LEN]);
/* Set p->psk according to the preshared key that the device has reported. */
void wg_dump_psk(struct wg_peer *p, const uint8_t psk[WG_KEY_LEN]);

/* uapi.c */

/* The connection, or -1. It becomes readable when it is closed. */
int uapi_fd(void);
/* Is the connection still open? */
bool uapi_alive(void);

/*
 * Functions return -ENODEV after the other side has closed, and -EPROTO,
 * -ETIMEDOUT (5 s) or -EMSGSIZE when it violates the protocol. Then the
 * connection is shut down.
 */
extern const struct wg_ops wg_uapi;

#endif
