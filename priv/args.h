#ifndef PRIV_ARGS_H
#define PRIV_ARGS_H

#include <net/if.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/admission.h"
#include "common/conf.h"

/* The command line, see wesher-priv(8). It never changes. */
struct policy {
	char interface[IFNAMSIZ];
	struct ipnet overlay;
	struct ipaddr overlay_addr; /* len 0: derived from the host name */
	uint16_t cluster_port, wireguard_port;
	struct port_range relay; /* the ports of the relay process */
	struct port_range
	    connect; /* that gossip connects to; none: cluster_port */
	uint32_t mtu; /* 0: follow the default route */
	uint32_t keepalive;
	uint32_t forget_after; /* s; how long a vacant address is unreachable */
	struct ipaddr bind_addr; /* len 0: wildcard */
	struct ipaddr advertise_addr; /* len 0: a found one */
	char bind_iface[IFNAMSIZ];
	struct admins admins; /* who admits peers; n 0: nobody has to */
	char user[CONF_USERLEN];
	char hosts_domains[CONF_DOMAINS]; /* DOMAIN[,DOMAIN]... */
	char metrics[CONF_METRICS]; /* ADDR:PORT or unix:PATH; "": none */
	bool keep_interface, no_etc_hosts, foreground, allow_static, init;
	bool exclusive_net; /* only members have addresses in overlay */
	bool remove, new_key; /* do only this */
	int log_level; /* enum log_level */
	int conf_fd; /* options and cluster key, passed on unread; or -1 */
	int gossip_fd; /* the program wesher; or -1 */
	/* other directories in tests */
	const char *statedir, *keydir, *rundir, *etcdir;
};

/* The values of options that are not given. */
void args_default(struct policy *out);
/*
 * Parse argv: --name VALUE or --name=VALUE with full names, and switches without
 * a value. 0, or -1 with a line in err that names the option and its value.
 */
int
args_decode(char *const argv[], struct policy *out, char *err, size_t errlen);

#endif
