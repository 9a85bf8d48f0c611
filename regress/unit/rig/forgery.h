#ifndef REGRESS_FORGERY_H
#define REGRESS_FORGERY_H

/*
 * A hostile member claims a victim's overlay address. One host of the simulator
 * runs, the target: a whole daemon with wesher-priv's policy and a kernel. The
 * others are played by actors, which answer pings and refute what is said about
 * them while they live. The overlay network has 16 host bits, so that names
 * which derive a given address are soon found.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/values/values.h"
#include "wesher/policy/policy.h"
#include "wesher/gossip/proto/proto.h"
#include "regress/sim/host_int.h"

#define ACTORS	  8
#define STATE_CAP (1u << 20)

/* The hosts by number. */
enum { SELF, FRIEND, MOUSE, CAT, HOSTS };

struct actor {
	char name[64];
	unsigned host; /* the host that sends its packets */
	uint8_t key[WG_KEY_LEN];
	uint8_t meta[META_MAX];
	size_t metalen;
	struct ipaddr addr;
	uint32_t inc;
	bool lives;
	bool silent; /* its kernel does not answer either */
};

struct forgery_world {
	struct cluster *c;
	struct ipnet net;
	struct actor a[ACTORS];
	unsigned nactors;
	struct msg_scratch ws;
	struct actor *to; /* the actor whose packet is being read */
	/* The state that CAT answers a push/pull with. */
	uint8_t lies[STATE_CAP];
	size_t lieslen;
	void (*watch)(void); /* called after every event */
	int64_t traffic_at;
	/* The target's tunnels to the others, as its kernel has them. */
	struct {
		int64_t handshake;
		uint64_t rx;
	} tunnel[HOSTS];
};
extern struct forgery_world b;

void pass(int64_t seconds);
int64_t wall(void);
void post(unsigned from, const uint8_t *m, ssize_t len);

/* Announce the actor to the target. */
void speak(const struct actor *a);

void setup(void);
void teardown(void);

/* Add a member with the extension. start() lets it join. */
struct actor *actor(const char *name, unsigned host);

/* The actor joins, with a higher incarnation than the target knows. */
void start(struct actor *a);

/* The host whose key gets the target's traffic for an address, or -1. */
int holder(const struct ipaddr *addr);

/* What the forger announces. */
enum form {
	/* a name before the victim's, and an attempt that derives the
	 * address */
	SMALL,
	GREAT, /* a name after the victim's, likewise */
	PLAIN, /* a Go member of v0.3 whose name derives the address */
	PLAIN_V02,
	X_V02, /* SMALL in the format of v0.2 */
	STATIC, /* a static address */
	UNDERIVED, /* its own name, which derives another address */
	UNDERIVED_PLAIN,
	SAME_KEY, /* SMALL with the victim's key */
	KEY, /* the forger's own address with the victim's key */
	/* the victim's name at the forger's host, with the forger's key */
	NAMESAKE,
	MASK, /* the victim's name and host, with the forger's key */
	FORMS
};

/* How the claim reaches the target. */
enum channel {
	DIRECT, /* a packet of the forger */
	GOSSIP, /* a packet of another member */
	STATE, /* the forger's push/pull */
	/* the forger's push/pull, which lists the victim after the claim */
	BEFORE,
	BEHIND, /* the same with the victim before the claim */
	ANSWER, /* the answer to the target's push/pull */
	PACKET, /* one packet, together with the victim's own alive */
	CHANNELS
};

extern const char *const form_names[];
extern const char *const channel_names[];
extern struct actor *victim, *forger, *friend;

/* Give the forger the name, host, key and metadata of this form. */
void dress(enum form form);

/* Give the forger another name with this prefix that derives the same
 * address. */
void redress(const char *first);

/* The actor announces that it leaves. */
void say_left(const struct actor *a);

void claim(enum channel c);

/* The forger accuses the victim in the name of `by`. */
void accuse(enum msg_type type, const char *by);

#endif
