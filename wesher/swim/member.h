#ifndef WESHER_SWIM_MEMBER_H
#define WESHER_SWIM_MEMBER_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"

/*
 * The table of members. The core owns and changes it; others read it.
 */
enum member_state { MEMBER_ALIVE, MEMBER_SUSPECT, MEMBER_DEAD, MEMBER_LEFT };

#define MEMBER_IDS 256

struct suspicion;
struct bcast;
struct unconfirmed;

struct member {
	/* What a search by name reads, in one cache line. */
	struct member *name_next;
	uint32_t name_hash, addr_hash;
	char *name; /* valid by check_name; the metadata stands behind it */
	void *udata; /* of the mesh; NULL at first */
	int64_t since; /* us: last change of state */

	/* What it announced. */
	struct ipport at; /* canonical; ip.len 0 before the first address */
	uint16_t wire_port; /* as received: 0 is the cluster port */
	uint8_t vsn[6];
	uint32_t incarnation;
	uint16_t metalen; /* 512 at most */
	uint8_t namelen;
	bool mapped : 1; /* the address was received as ::ffff:a.b.c.d */
	bool has_ext : 1; /* the metadata has the extension field */
	bool inside : 1; /* its address is reached through tunnels only */
	bool sees : 1; /* it knows inside members */

	bool is_self : 1;
	bool connected : 1; /* for the mesh: it ended, and its tunnel works */
	bool yields_name : 1; /* to a different spelling: see enum swim_name */
	bool heard : 1; /* a packet or stream came from its address */
	bool answered : 1; /* an ack or a push/pull did */
	uint16_t rtt; /* see member_rtt() */
	uint8_t state; /* enum member_state */

	/* The core's own. */
	uint8_t mark : 2; /* enum state_mark */
	uint8_t announce : 2; /* enum announce_state */
	uint8_t evict_class : 4; /* enum evict_class */
	unsigned id : 10; /* 1 to MEMBER_IDS, unique; greater: none was free */
	unsigned slot : 22; /* in the table's list */
	uint32_t direct_inc; /* the last incarnation in a packet of its own */
	uint32_t spoken_inc; /* the same or in its push/pull, or its first */
	uint32_t key; /* the mesh's: the cluster key that it used last, or 0 */
	uint32_t chain; /* the mesh's: a digest of its signatures, or 0 */
	LIST_ENTRY(member) by_addr;
	TAILQ_ENTRY(member) evict;
	struct suspicion *suspicion;
	struct unconfirmed *unconfirmed;
	struct bcast *bcast; /* its entry in the broadcast queue */
};

struct member_table {
	struct member **list; /* n members in probe order */
	unsigned n, cap;
	/* Two hash tables with hashsize chains each. */
	struct member **by_name;
	LIST_HEAD(member_chain, member) * by_addr;
	unsigned hashsize; /* a power of two */
	uint64_t hashkey[2];
	bool id_taken[MEMBER_IDS];
};

/* NULL when there is none. */
struct member *
member_find(const struct member_table *t, const char *name, size_t len);
/* The next member whose name differs from this one only in letter case, or NULL. The
 * search begins with after = NULL. */
struct member *member_next_spelling(
    const struct member_table *t, const char *name, const struct member *after);
/* A member that announced this address and port, or NULL. */
struct member *
member_find_addr(const struct member_table *t, const struct ipport *a);

/* Its metadata, metalen bytes; NULL when there is none. */
static inline const uint8_t *
member_meta(const struct member *m)
{
	return m->metalen == 0 ? NULL
			       : (const uint8_t *)m->name + m->namelen + 1;
}

/* Its canonical address and port. */
static inline void
member_ipport(const struct member *m, struct ipport *out)
{
	*out = m->at;
}

/* Its address as it was received, 4 or 16 bytes into b. Returns how many. */
size_t member_raw_addr(const struct member *m, uint8_t b[16]);

/*
 * Its smoothed round-trip time in us, from direct pings over UDP. -1 before
 * the first, and after it has failed or left.
 */
#define MEMBER_RTT_UNIT 100 /* us; up to 6.5 s */
static inline int64_t
member_rtt(const struct member *m)
{
	return m->rtt == 0 ? -1 : (int64_t)m->rtt * MEMBER_RTT_UNIT;
}

/* "alive", "suspect", "failed", "left". */
const char *member_state_name(unsigned state);

/*
 * For the core alone. The hash is keyed, so that nobody can choose names or
 * addresses that collide. 0, or -1 when out of memory.
 */
int member_table_init(struct member_table *t, const uint64_t hashkey[2]);
/* The table is about to have n members: grow it in one step. */
void member_table_expect(struct member_table *t, unsigned n);
void member_table_free(struct member_table *t);
uint64_t
member_hash(const struct member_table *t, const void *data, size_t len);

/*
 * Add a name that is not in the table, at probe position pos % (n + 1); the
 * member that had this position becomes the last. NULL when out of memory.
 */
struct member *member_add(struct member_table *t, const char *name, size_t len,
    const void *meta, size_t metalen, uint32_t pos);
/* Free m; the last of the list takes its position. */
void member_remove(struct member_table *t, struct member *m);
/* Exchange two probe positions. */
void member_swap(struct member_table *t, unsigned a, unsigned b);

/* Set an address of 4 or 16 bytes. port is what a wire_port of 0 means. */
void member_set_addr(struct member_table *t, struct member *m, const void *addr,
    size_t len, uint16_t wire_port, uint16_t port);
/* 0, or -1 when out of memory (the old metadata stays). */
int member_set_meta(struct member *m, const void *meta, size_t len);
/* Another round-trip time was measured. */
void member_measured(struct member *m, int64_t us);

#endif
