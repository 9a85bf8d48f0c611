#ifndef WESHER_SWIM_PROBE_H
#define WESHER_SWIM_PROBE_H

#include "wesher/proto/message.h"
#include "wesher/swim/member.h"

struct swim;

/* This host's probes: one at a time. */
struct probe {
	struct member *m; /* NULL: no probe is under way */
	uint32_t seqno, incarnation;
	int64_t sent_at, indirect_at, end;
	bool indirect; /* other members were asked to probe it */
	bool rerouted; /* its path has changed, so its time means nothing */
	bool by_open; /* one of them is no inside member */
	unsigned asked, nacks; /* nacks expected and received */
	unsigned index; /* of the next target, in the table's order */
	int64_t next_at;
};

void probe_run(struct swim *s);
int64_t probe_deadline(const struct swim *s);
/* told: what came with it. */
void probe_ack(struct swim *s, uint32_t seqno, const struct slice *told);
void probe_nack(struct swim *s, uint32_t seqno);
/* The member is about to be freed. */
void probe_forget(struct swim *s, struct member *m);
/* Answer a ping. */
void
probe_ping(struct swim *s, const struct ipport *from, const struct msg_ping *p);
void probe_send_ack(struct swim *s, const struct ipport *to, uint32_t seqno);
/* Encode a ping for m. Returns its length. */
size_t probe_encode_ping(const struct swim *s, uint32_t seqno,
    const struct member *m, uint8_t buf[MESSAGE_MAX]);
/* Where to answer a ping that names a source address and came from `from`. */
void probe_reply_to(const struct swim *s, const struct slice *addr,
    uint16_t port, const struct ipport *from, struct ipport *out);

#endif
