#ifndef WESHER_DNS_DNS_H
#define WESHER_DNS_DNS_H

/*
 * The DNS forwarder of exit nodes, their users and gateways: man/dns.md. It runs in a
 * sandboxed process without keys, which a monitor process restarts. The gossip process
 * shares two areas of memory with it, and never sees a DNS message.
 */
#include <net/if.h>

#include "common/values/values.h"

/* dns.c: the side of the gossip process. */

struct dns_config {
	int udp, tcp; /* the listening sockets */
	uint16_t port; /* set by dns_fork() */
	char interface[IFNAMSIZ];
	uint8_t addrlen; /* of the overlay network */
	bool uses_exit_node;
	struct ipaddr nameserver; /* --dns; len 0: none */
};

enum dns_exit { DNS_NO_EXIT, DNS_EXIT_WITHOUT_SERVICE, DNS_EXIT_WITH_SERVICE };

enum dns_fault {
	DNS_NOT_RUNNING = 0x01,
	DNS_SERVICE_SILENT =
	    0x02, /* the exit node's forwarder does not answer */
	DNS_UPSTREAM_SILENT = 0x04, /* no nameserver answers */
	DNS_FIREWALLED = 0x08, /* a firewall here drops the members' queries */
	DNS_LOOP = 0x10 /* the nameserver sends its own queries here */
};

/* Start the processes, and close the sockets. Returns 0, or -1 and sets errno. */
int dns_fork(const struct dns_config *c);
/* End the processes, and wait until their port is free. */
void dns_stop(void);
/* Replace the list of hosts: add each one, and then commit. A host whose name is empty
 * may ask, but has no records. */
void dns_add_host(const char *name, const struct ipaddr *addr);
void dns_commit(enum dns_exit exit_node);
/* Returns the bits of enum dns_fault that apply. */
unsigned dns_faults(void);
/* Let the forwarder query the nameserver of --dns, or one that has been silent. The result is
 * in dns_faults() within five seconds. */
void dns_test_nameserver(void);
bool dns_is_testing(void);

/* table_signal.c */

/*
 * Without privileges, only a packet can change or read a set of the nftables table. A
 * signal is a datagram of this many bytes to the forwarder's port on loopback, on which
 * the chains of launch/dns_chains.c act.
 */
enum dns_signal {
	DNS_SIGNAL_READY = 1,
	DNS_SIGNAL_NOT_READY,
	/* The table drops this one if a firewall has dropped the last query. */
	DNS_SIGNAL_FIREWALL_TEST,
	DNS_SIGNAL_WAKE /* no chain acts on it, but it wakes the forwarder */
};
#define DNS_READY_TIMEOUT_MS 3000

#endif
