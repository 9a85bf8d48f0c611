/*
 * The bytes of summaries and exchanges of records, in the gossip process. An exchange
 * may be sealed with the door key, which expelled hosts and holders of a ticket know.
 * So all that is not public travels in a box.
 */
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "wesher/proto/proto_int.h"

#define SUMMARY_ASKS  0x01
#define SUMMARY_REPLY 0x02

#define F_BOXED	     0x01
#define F_HAS_MESH   0x02
#define F_NAME_ALIVE 0x04

/* Flags, standing, mesh and proof. The sender's record follows. */
#define HEAD_LEN (2 + MESH_ID_LEN + MESH_PASS_LEN)
/* The pass, the length of the key's message, its room, and the number of ids. */
#define SECRETS_LEN  (MESH_PASS_LEN + 1 + KEY_MESSAGE_MAX)
#define CONTENT_HEAD (SECRETS_LEN + 4)

size_t
summary_put(const struct summary *s, uint8_t b[SUMMARY_MAX])
{
	uint8_t *p = user_header_put(b, USER_SUMMARY);

	*p++ = (s->asks ? SUMMARY_ASKS : 0) | (s->is_reply ? SUMMARY_REPLY : 0);
	memcpy(p, s->digest, RECORDS_DIGEST_LEN);
	p += RECORDS_DIGEST_LEN;
	if (s->has_record)
		p += record_put(&s->record, p);
	return (size_t)(p - b);
}

bool
summary_get(const uint8_t *b, size_t len, struct summary *s)
{
	const size_t head = USER_HEADER_LEN + 1 + RECORDS_DIGEST_LEN;

	if (user_type(b, len) != USER_SUMMARY || len < head)
		return false;
	s->asks = b[USER_HEADER_LEN] & SUMMARY_ASKS;
	s->is_reply = b[USER_HEADER_LEN] & SUMMARY_REPLY;
	memcpy(s->digest, b + USER_HEADER_LEN + 1, RECORDS_DIGEST_LEN);
	/* A record of a later release is left out. */
	s->has_record = record_get(b + head, len - head, &s->record) != 0;
	return true;
}

static uint8_t *
put(uint8_t *p, const void *data, size_t len)
{
	if (len > 0)
		memcpy(p, data, len);
	return p + len;
}

static uint8_t *
put_head(const struct sync_message *m, uint8_t *b)
{
	uint8_t *p = user_header_put(
	    b, m->is_reply ? USER_SYNC_REPLY : USER_SYNC_REQUEST);

	*p++ = (m->boxed ? F_BOXED : 0) | (m->has_mesh ? F_HAS_MESH : 0) |
	       (m->name_alive ? F_NAME_ALIVE : 0);
	*p++ = m->status;
	p = put(p, m->mesh, MESH_ID_LEN);
	p = put(p, m->pass_proof, MESH_PASS_LEN);
	return p + record_put(&m->sender, p);
}

static size_t
put_content(const struct sync_message *m, uint8_t *b)
{
	const uint32_t nids = htobe32((uint32_t)(m->ids.len / RECORD_ID_LEN));
	uint8_t *p;

	memset(b, 0, SECRETS_LEN);
	if (m->boxed)
		memcpy(b, m->pass, MESH_PASS_LEN);
	if (m->boxed && m->has_key)
		b[MESH_PASS_LEN] = (uint8_t)key_message_put(
		    &m->key, b + MESH_PASS_LEN + 1);
	p = put(b + SECRETS_LEN, &nids, sizeof(nids));
	p = put(p, m->ids.p, m->ids.len);
	return (size_t)(put(p, m->records.p, m->records.len) - b);
}

uint8_t *
sync_message_put(const struct sync_message *m,
    const uint8_t secret[SIGNING_SECRET_LEN], const uint8_t *to, size_t *len)
{
	uint8_t *b = malloc(USER_HEADER_LEN + HEAD_LEN + RECORD_BYTES_MAX +
			    BOX_OVERHEAD + CONTENT_HEAD + m->ids.len +
			    m->records.len);
	const size_t overhead = m->boxed ? BOX_OVERHEAD : 0;
	uint8_t *p;
	size_t n;

	if (b == NULL)
		return NULL;
	p = put_head(m, b);
	n = put_content(m, p + overhead);
	*len = (size_t)(p - b) + overhead + n;
	if (!m->boxed || box_close(p, n, secret, to))
		return b;
	sodium_memzero(b, *len);
	free(b);
	return NULL;
}

/* The secrets are moved to m, so that b need not be wiped. */
static bool
get_content(uint8_t *b, size_t len, struct sync_message *m)
{
	uint32_t nids;

	if (len < CONTENT_HEAD)
		return false;
	if (m->boxed) {
		memcpy(m->pass, b, MESH_PASS_LEN);
		m->has_key = b[MESH_PASS_LEN] <= KEY_MESSAGE_MAX &&
			     key_message_get(b + MESH_PASS_LEN + 1,
				 b[MESH_PASS_LEN], &m->key);
	}
	sodium_memzero(b, SECRETS_LEN);
	memcpy(&nids, b + SECRETS_LEN, sizeof(nids));
	len -= CONTENT_HEAD;
	if (be32toh(nids) > len / RECORD_ID_LEN)
		return false;
	m->ids = (struct slice){
	    b + CONTENT_HEAD, (size_t)be32toh(nids) * RECORD_ID_LEN};
	m->records = (struct slice){m->ids.p + m->ids.len, len - m->ids.len};
	return true;
}

/* Returns the length of the head with the sender's record, or 0. */
static size_t
get_head(const uint8_t *p, size_t len, struct sync_message *m)
{
	size_t n;

	if (len < HEAD_LEN ||
	    (n = record_get(p + HEAD_LEN, len - HEAD_LEN, &m->sender)) == 0 ||
	    m->sender.name[0] == '\0')
		return 0;
	m->boxed = p[0] & F_BOXED;
	m->has_mesh = p[0] & F_HAS_MESH;
	m->name_alive = p[0] & F_NAME_ALIVE;
	m->status = p[1] < ADMISSION_STATUSES ? p[1] : HOST_UNSIGNED;
	memcpy(m->mesh, p + 2, MESH_ID_LEN);
	memcpy(m->pass_proof, p + 2 + MESH_ID_LEN, MESH_PASS_LEN);
	return HEAD_LEN + n;
}

bool
sync_message_get(uint8_t type, const uint8_t *body, size_t len,
    const uint8_t secret[SIGNING_SECRET_LEN], struct sync_message *m,
    uint8_t **owned)
{
	const enum user_type what = user_stream_type(type, body, len);
	size_t at, overhead;
	uint8_t *b;

	*m = (struct sync_message){.is_reply = what == USER_SYNC_REPLY};
	if ((what != USER_SYNC_REQUEST && !m->is_reply) ||
	    (at = get_head(body + USER_BODY_HEADER_LEN,
		 len - USER_BODY_HEADER_LEN, m)) == 0)
		return false;
	at += USER_BODY_HEADER_LEN;
	len -= at;
	overhead = m->boxed ? BOX_OVERHEAD : 0;
	if (len <= overhead || (b = malloc(len)) == NULL)
		return false;
	memcpy(b, body + at, len);
	if ((!m->boxed ||
		box_open(b, len, secret, m->sender.subject.signing)) &&
	    get_content(b + overhead, len - overhead, m)) {
		*owned = b;
		return true;
	}
	free(b);
	return false;
}
