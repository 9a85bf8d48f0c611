#ifndef WESHER_SWIM_MERGE_H
#define WESHER_SWIM_MERGE_H

#include "wesher/proto/message.h"
#include "wesher/swim/member.h"

struct swim;

/* Where a message about a member came from. */
struct via {
	struct ipport src; /* ip.len 0: this host */
	bool request; /* on an accepted stream: src.port means nothing */
	bool stream; /* in a push/pull */
	bool joining; /* in the answer to this host's join */
	bool query; /* in the answer to this host's query */
	bool first; /* the first entry of a state, which is its sender's own */
	bool settled; /* it waited, and the member did not refute it */
	bool quiet; /* no broadcast: this host knows no other member */
	struct ipport sender; /* where a refutation goes; ip.len 0: nowhere */
};

void
merge_alive(struct swim *s, const struct msg_alive *a, const struct via *v);
void
merge_suspect(struct swim *s, const struct msg_accuse *a, const struct via *v);
void
merge_dead(struct swim *s, const struct msg_accuse *a, const struct via *v);
/* One entry of a push/pull. */
void merge_node(struct swim *s, const struct msg_node *n, const struct via *v);
/* Is the entry valid? If so, *addr is its canonical address. */
bool
merge_node_ok(struct swim *s, const struct msg_node *n, struct ipport *addr);
bool merge_vsn_ok(const struct slice *vsn);
/* Did the message come from the address that it is about? */
bool merge_direct(const struct via *v, const struct ipport *about);
/* Did another member say it about a living one, so that it has to wait? */
bool merge_unconfirmed(const struct member *m, const struct via *v);
bool merge_same_meta(const struct member *m, const struct slice *meta);
/* Do the metadata of a member at that address have the extension? */
bool merge_has_ext(
    const struct swim *s, const struct slice *meta, const struct ipport *at);
/* Accept the new address of a member that failed. */
void merge_moved(struct swim *s, struct member *m, const struct msg_alive *a);
/* Declare the suspects dead whose time is over. */
void merge_suspects_run(struct swim *s);
/* The highest incarnation that others are believed about m (or NULL). */
uint32_t merge_ceiling(const struct member *m);

#endif
