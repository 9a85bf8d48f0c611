#ifndef REGRESS_NETRIG_H
#define REGRESS_NETRIG_H

/*
 * The sockets of the gossip process on loopback, in the test's own event loop.
 * It shows what a member accepts and what a stranger gets back. One rig per
 * program.
 */
#include <sys/socket.h>
#include <netinet/in.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <event2/event.h>
#include <event2/event_struct.h>
#include <sodium.h>

#include "common/log.h"
#include "wesher/gossip/net/net.h"
#include "wesher/gossip/proto/proto.h"

#define WAIT_MS 5000

struct net_world {
	struct event_base *base;
	struct cipher *cipher, *stranger;
	struct ipport at;
	int udp, tcp;
	unsigned packets, requests, replies, failures;
	uint8_t last[70000];
	size_t lastlen;
	uint32_t id;
	int error;
	char why[128];
	bool noise; /* the member does not compress */
	size_t replysize; /* length of the answer to a request; 0: no answer */
	unsigned lines;
	int any; /* bind to the wildcard address of IPv4 (4) or IPv6 (6) */
	bool echo; /* send packets back */
	bool is_joining;
	bool confined; /* the sandbox blocks streams to port 1 */
	/* the address that counts as a member's; len 0: none */
	struct ipaddr member;
	/* If set, these take packets and requests instead. */
	struct net_handler taker;
};
extern struct net_world w;

int on_packet(const struct ipport *from, const uint8_t *plain, size_t len);
int setup(void **state);
int teardown(void **state);

/* Run the event loop until *what has reached n. The time-out is generous. */
void until(const unsigned *what, unsigned n);

void turn(int times);
void udp_to_us(const void *p, size_t len);
int tcp_from(uint32_t addr);
int tcp_to_us(void);

/* Write a framed block of plain, encrypted with a key. Returns its length. */
size_t block(struct cipher *s, const void *plain, size_t len, uint8_t *out);

/* The client reads one block, or until end of file. */
size_t read_all(int fd, uint8_t *buf, size_t cap);

#endif
