#ifndef WESHER_PROTO_SYNC_MESSAGE_H
#define WESHER_PROTO_SYNC_MESSAGE_H

#include "wesher/proto/key_message.h"
#include "wesher/proto/record_bytes.h"

/*
 * The messages by which hosts compare and exchange records: wesher-protocol(7),
 * Exchanging records. Each _get returns false if the bytes are no such message. It
 * checks no signature of a record.
 */
#define RECORDS_DIGEST_LEN 16
#define MESH_PASS_LEN	   16

/* A packet: what its sender has, and perhaps the record that it has just learned. */
struct summary {
	uint8_t digest[RECORDS_DIGEST_LEN];
	bool asks; /* for the receiver's announcement */
	bool is_reply; /* to the summary of a host that is no member */
	bool has_record;
	struct record record;
};
#define SUMMARY_MAX \
	(USER_HEADER_LEN + 1 + RECORDS_DIGEST_LEN + RECORD_BYTES_MAX)
size_t summary_put(const struct summary *s, uint8_t b[SUMMARY_MAX]);
bool summary_get(const uint8_t *b, size_t len, struct summary *s);

/* What a host is to a member. The numbers are part of the protocol. */
enum standing {
	STANDING_ADMITTED,
	STANDING_UNSIGNED,
	STANDING_EXPELLED,
	STANDING_REPLACED,
	STANDING_TICKET_ENDED,
	STANDING_TICKET_EXPIRED,
	STANDING_NAME_IN_USE,
	STANDING_OLD_FORMAT,
	STANDING_OTHER_MESH,
	STANDINGS
};

/* A request or a reply on a stream. */
struct sync_message {
	bool is_reply;
	bool boxed; /* only the receiver can read the fields from `pass` on */
	bool has_mesh; /* its sender has records of that mesh */
	bool
	    name_alive; /* a reply: a different living member has the asker's name */
	uint8_t standing; /* a reply: the asker's enum standing */
	uint8_t mesh[MESH_ID_LEN];
	uint8_t
	    pass_proof[MESH_PASS_LEN]; /* that its sender was a member before */
	struct record sender; /* its name and identity, with its admission */

	uint8_t pass[MESH_PASS_LEN];
	bool has_key;
	struct key_message key;
	/* A request has the ids of all records of its sender. A reply has those of
	 * them that its sender lacks. */
	struct slice ids;
	struct slice records; /* one after the other */
};

/* Returns the message, malloc'ed; or NULL when out of memory, or if no box can be made
 * for the signing key `to`. secret and to are used only with m->boxed. */
uint8_t *sync_message_put(const struct sync_message *m,
    const uint8_t secret[SIGNING_SECRET_LEN], const uint8_t *to, size_t *len);
/* Read what msg_stream_unwrap() returned. The slices of m point into *owned, which the
 * caller frees after a success. The caller wipes m. */
bool sync_message_get(uint8_t type, const uint8_t *body, size_t len,
    const uint8_t secret[SIGNING_SECRET_LEN], struct sync_message *m,
    uint8_t **owned);

#endif
