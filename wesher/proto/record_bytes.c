/*
 * The bytes of records, in the gossip process and in the administrator's commands. They
 * may come from anybody. A record is the text that was signed without its head, the
 * signature, and perhaps the twin.
 */
#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "wesher/proto/proto_int.h"

/* The fields before the name, with its length. */
#define FIXED_LEN (RECORD_TEXT - RECORD_TEXT_HEAD - NAME_MAX_LEN)

size_t
record_put(const struct record *r, uint8_t b[RECORD_BYTES_MAX])
{
	uint8_t text[RECORD_TEXT];
	size_t len = record_text(r, text) - RECORD_TEXT_HEAD;

	memcpy(b, text + RECORD_TEXT_HEAD, len);
	memcpy(b + len, r->sig.bytes, ADMIN_SIG_LEN);
	len += ADMIN_SIG_LEN;
	if (!r->sig.has_v1_sig)
		return len;
	memcpy(b + len, r->v1_sig, ADMIN_SIG_LEN);
	return len + ADMIN_SIG_LEN;
}

static const uint8_t *
get(const uint8_t *p, void *out, size_t len)
{
	memcpy(out, p, len);
	return p + len;
}

static bool
is_well_formed(const struct record *r, size_t namelen)
{
	const uint8_t kind = r->sig.kind;
	const bool is_old = kind >= RECORD_V1_ADMISSION;

	if (kind >= RECORD_KINDS ||
	    (r->sig.has_v1_sig != is_old && kind != RECORD_ADMISSION &&
		kind != RECORD_EXPULSION))
		return false;
	if (kind == RECORD_SUCCESSION || kind == RECORD_UPGRADE)
		return namelen == 0;
	if ((kind == RECORD_TICKET || kind == RECORD_TICKET_END) &&
	    namelen >= TICKET_NAMES)
		return false;
	return check_name(r->name, namelen);
}

size_t
record_get(const uint8_t *b, size_t len, struct record *r)
{
	const uint8_t *p = b + 2;
	size_t namelen;

	memset(r, 0, sizeof(*r));
	if (len < FIXED_LEN || b[1] > 1)
		return 0;
	namelen = b[FIXED_LEN - 1];
	if (len < FIXED_LEN + namelen + (size_t)ADMIN_SIG_LEN * (1 + b[1]))
		return 0;
	r->sig.kind = b[0];
	r->sig.has_v1_sig = b[1];
	p = get(p, &r->sig.number, sizeof(r->sig.number));
	p = get(p, &r->sig.time, sizeof(r->sig.time));
	r->sig.number = be64toh(r->sig.number);
	r->sig.time = be32toh(r->sig.time);
	p = get(p, r->mesh, MESH_ID_LEN);
	p = get(p, r->sig.signer, ADMIN_KEY_LEN);
	p = get(p, &r->subject, sizeof(r->subject));
	p = get(p + 1, r->name, namelen);
	p = get(p, r->sig.bytes, ADMIN_SIG_LEN);
	if (r->sig.has_v1_sig)
		p = get(p, r->v1_sig, ADMIN_SIG_LEN);
	return is_well_formed(r, namelen) ? (size_t)(p - b) : 0;
}

const char *
record_str(const struct record *r, char text[RECORD_BASE64])
{
	uint8_t b[RECORD_BYTES_MAX];
	const size_t len = record_put(r, b);

	return sodium_bin2base64(text, RECORD_BASE64, b, len, BASE64);
}

bool
record_parse(const char *text, struct record *r)
{
	uint8_t b[RECORD_BYTES_MAX];
	ssize_t len;

	if (text == NULL)
		return false;
	len = base64_decode(b, sizeof(b), text, strlen(text), BASE64);
	return len > 0 && record_get(b, (size_t)len, r) == (size_t)len;
}

const uint8_t *
record_id(const struct record *r)
{
	return r->sig.kind >= RECORD_V1_ADMISSION ? r->v1_sig : r->sig.bytes;
}

struct admission
record_v1_admission(const struct record *r)
{
	struct admission a = {0};

	if (r->sig.has_v1_sig) {
		a.time = r->sig.time;
		memcpy(a.sig, r->v1_sig, ADMIN_SIG_LEN);
	}
	return a;
}

bool
record_v1_sig_is_valid(const struct admins *by, const struct record *r)
{
	const struct admission a = record_v1_admission(r);
	const bool expels = r->sig.kind == RECORD_EXPULSION ||
			    r->sig.kind == RECORD_V1_EXPULSION;

	/* In the old format an admission of zeros would be an expulsion. */
	if (!expels && check_is_zero(&r->subject, sizeof(r->subject)))
		return false;
	return admission_valid(by, &a, expels ? &identity_none : &r->subject,
	    r->name, strlen(r->name));
}

void
record_from_v1(struct record *r, const struct admission *a,
    const struct identity *id, const char *name, size_t len)
{
	*r = (struct record){.subject = *id};
	memcpy(r->name, name, len < NAME_MAX_LEN ? len : NAME_MAX_LEN);
	if (a->time == 0)
		return;
	r->sig.kind = check_is_zero(id, sizeof(*id)) ? RECORD_V1_EXPULSION
						     : RECORD_V1_ADMISSION;
	r->sig.has_v1_sig = true;
	r->sig.time = a->time;
	memcpy(r->v1_sig, a->sig, ADMIN_SIG_LEN);
}

uint64_t
ticket_id(const uint8_t key[SIGNING_KEY_LEN])
{
	uint64_t id;

	memcpy(&id, key, sizeof(id));
	return be64toh(id);
}

const char *
ticket_id_str(uint64_t id, char text[TICKET_ID_TEXT])
{
	snprintf(text, TICKET_ID_TEXT, "%016" PRIx64, id);
	return text;
}
