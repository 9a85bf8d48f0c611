#ifndef COMMON_HANDOVER_H
#define COMMON_HANDOVER_H

#include <sys/types.h>

#include <fcntl.h>
#include <limits.h>

#include "common/conf.h"
#include "common/confine.h"

/*
 * What the command wesher prepares for wesher-priv before it executes that
 * program: some descriptors and one struct. See wesher-priv(8), The start.
 */
#define HANDOVER_VERSION 6
#define PRIV_PROGRAM	 "wesher-priv"
#define HANDOVER_ADVICE	 "wesher(8) of the same release starts this program"

/* The options that wesher-priv needs. They never change. */
struct policy {
	char interface[IFNAMSIZ];
	struct ipnet overlay;
	struct ipaddr overlay_addr; /* len 0: derived from the host name */
	uint16_t cluster_port, wireguard_port;
	struct port_range relay; /* the ports of the relay process */
	uint16_t carrier_port; /* of the carrier process; 0: there is none */
	struct conf_ports connect;
	uint32_t mtu; /* 0: follow the default route */
	uint32_t keepalive;
	uint32_t forget_after; /* s; how long a vacant address is unreachable */
	struct ipaddr bind_addr; /* len 0: wildcard */
	struct ipaddr advertise_addr; /* len 0: a found one */
	char bind_iface[IFNAMSIZ];
	struct admins admins; /* who admits peers; n 0: nobody has to */
	bool only_warn; /* only expelled names need an admission */
	char hosts_domains[CONF_DOMAINS]; /* DOMAIN[,DOMAIN]... */
	bool keep_interface, no_etc_hosts, foreground, allow_static;
	bool init; /* the start has made a new WireGuard key */
	bool exclusive_net; /* only members have addresses in overlay */
	int log_level; /* enum log_level */
	uint32_t required_rules; /* closed until they have this version; or 0 */
	bool requires_psk;
	struct ranges ranges;
};

#define HANDOVER_WATCHED 8

/* All of these are open. Those that a start does not need are /dev/null. */
enum handover_fd {
	HANDOVER_FD_STRUCT = 3, /* a file: struct handover, then its parts */
	HANDOVER_FD_BOUNDARY,
	HANDOVER_FD_LOG, /* the log pipe of the gossip process */
	HANDOVER_FD_SIGNALS, /* signalfd(2) of INT, TERM, HUP and CHLD */
	HANDOVER_FD_LOCK, /* the locked pid file */
	HANDOVER_FD_NULL, /* always /dev/null */
	HANDOVER_FD_FRONT, /* a pipe for which the front process waits */
	HANDOVER_FD_SYSLOG, /* a datagram socket, not connected yet */
	HANDOVER_FD_NOTIFY, /* connected to NOTIFY_SOCKET */
	HANDOVER_FD_HOSTS, /* the socket to wesher-hosts */
	HANDOVER_FD_RESOLV, /* the directory of resolv.conf */
	HANDOVER_FD_LANDLOCK, /* the ruleset */
	HANDOVER_FD_UAPI, /* connected to a userspace WireGuard */
	HANDOVER_FD_RULES, /* the file of the signed access rules */
	HANDOVER_FD_KEY, /* the file of the WireGuard key */
	HANDOVER_FD_LEDGER,
	HANDOVER_FD_EXPELLED,
	HANDOVER_FD_NAMES, /* the table file of wesher-hosts */
	HANDOVER_FD_RESOLV_FILE, /* in case only root may open it */
	HANDOVER_FD_WATCHED, /* O_PATH, one for each watched file */
	HANDOVER_FD_END = HANDOVER_FD_WATCHED + HANDOVER_WATCHED
};

/* The only flags with which the filter lets wesher-priv open resolv.conf. */
#define RESOLV_O (O_RDONLY | O_NONBLOCK | O_CLOEXEC)

/* A file whose change SIGHUP reports. */
struct handover_watched {
	char path[256]; /* "": none */
	/* A restart waits for members to learn a new name or key. */
	bool rekeys;
};

/* What follows the struct. Each length is a multiple of 4. */
enum handover_part {
	HANDOVER_SIGNED_RULES,
	HANDOVER_LOCAL_RULES,
	/* Netlink messages for the nftables table. */
	HANDOVER_ROUTE_CHAINS,
	HANDOVER_RULE_CHAINS,
	HANDOVER_PARTS
};

struct handover {
	uint32_t version, size; /* HANDOVER_VERSION, sizeof(struct handover) */
	struct policy pol;
	/* The gossip process, which waits for HELLO, or 0 for --remove. */
	pid_t child;
	uid_t user; /* of that process */
	uint32_t given; /* a bit for each descriptor that is not /dev/null */
	struct handover_watched watched[HANDOVER_WATCHED];
	struct confinement sandbox;
	uint8_t layers; /* the PRIV_LAYER_* that it has, once it is confined */
	bool made_link; /* the command has started a userspace WireGuard */
	uint8_t psk[PSK_LEN]; /* the secret of --psk-file, or zeros */
	bool free_slot; /* in HANDOVER_FD_RULES */
	uint32_t
	    at[HANDOVER_PARTS + 1]; /* the offsets of the parts, and the end */
};

/* The descriptor, or -1 if this start does not have it. */
static inline int
handover_fd(const struct handover *h, enum handover_fd fd)
{
	return h->given & 1u << fd ? (int)fd : -1;
}

#endif
