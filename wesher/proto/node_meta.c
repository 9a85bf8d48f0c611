/*
 * Reading node metadata, in the gossip process: wesher-protocol(7), NODE
 * METADATA.
 *
 * It comes from any member, possibly through others, and may be hostile. One
 * bad member must harm only itself: so the result concerns one buffer, and
 * nothing here logs, allocates or ends the process. The caller checks the
 * overlay address against the name, and refuses a key of zeros.
 *
 * The two dialects differ in the type of OverlayAddr. A Go member reads only
 * its own; here both are read, and otherwise what Go refuses is refused: a
 * known field of another type, or no known field at all.
 */
#include <string.h>

#include "wesher/proto/proto_int.h"

/* The fields of the announced struct. */
enum field { F_OTHER, F_OVERLAY_V03, F_OVERLAY_V02, F_PUBKEY, F_X, F_BAD };

int
meta_key_parse(const char *s, size_t len, uint8_t key[32])
{
	char b[KEY_TEXT];
	uint8_t bytes[KEY_TEXT / 4 * 3];
	size_t i, n = 0;

	for (i = 0; i < len; i++) {
		if (s[i] == '\r' || s[i] == '\n')
			continue;
		if (n == sizeof(b))
			return -1;
		b[n++] = s[i];
	}
	if (n != sizeof(b) || b[n - 1] != '=')
		return -1;
	/*
	 * Go ignores the two unused bits of the last digit, but libsodium
	 * refuses them. With a digit for the padding they land in a 33rd byte.
	 */
	b[n - 1] = 'A';
	if (base64_decode(bytes, sizeof(bytes), b, n, BASE64) != sizeof(bytes))
		return -1;
	memcpy(key, bytes, sizeof(bytes) - 1);
	return 0;
}

static bool
named(const struct gob_field *f, const char *name)
{
	return f->name.len == strlen(name) &&
	       memcmp(f->name.p, name, f->name.len) == 0;
}

/* v0.2: IP and Mask must be bytes, if they are present. */
static int
check_ipnet(struct gob *g, const struct gob_type *t)
{
	const struct gob_field *f;
	unsigned i;

	for (i = 0; i < t->nfields; i++) {
		f = &t->field[i];
		if ((named(f, "IP") || named(f, "Mask")) && f->id != GOB_BYTES)
			return -1;
	}
	return gob_check(g, t->id);
}

static enum field
classify_overlay(struct gob *g, int32_t id)
{
	const struct gob_type *t = gob_type(g, id);

	if (t != NULL && t->kind == GOB_K_BINARY)
		return F_OVERLAY_V03;
	if (t != NULL && t->kind == GOB_K_STRUCT && check_ipnet(g, t) == 0)
		return F_OVERLAY_V02;
	return F_BAD;
}

static enum field
classify(struct gob *g, const struct gob_field *f)
{
	if (named(f, "OverlayAddr"))
		return classify_overlay(g, f->id);
	if (named(f, "PubKey"))
		return f->id == GOB_STRING ? F_PUBKEY : F_BAD;
	if (named(f, "X") && f->id == GOB_BYTES)
		return F_X;
	return f->name.len == 0 || gob_check(g, f->id) == -1 ? F_BAD : F_OTHER;
}

/*
 * Go checks all definitions before it reads the value, so a definition
 * counts whether or not its field was sent. Returns 0, or -1.
 */
static int
check_fields(struct gob *g, const struct gob_type *t, struct meta *out)
{
	unsigned i, known = 0, dialects = 0;
	enum field f;

	for (i = 0; i < t->nfields; i++) {
		f = classify(g, &t->field[i]);
		if (f == F_BAD)
			return -1;
		if (f == F_OVERLAY_V02)
			out->dialect = META_V02;
		if (f == F_OVERLAY_V03 || f == F_OVERLAY_V02)
			dialects |= 1u << f;
		known += f != F_OTHER && f != F_X;
	}
	if (dialects == (1u << F_OVERLAY_V03 | 1u << F_OVERLAY_V02))
		return -1;
	return known == 0 && t->nfields != 0 ? -1 : 0;
}

/* netip.Addr: nothing, 4 bytes, 16 bytes, or 16 and a zone. */
static int
read_addr(struct gob *g, struct ipaddr *out)
{
	struct gob_bytes b;

	if (gob_bytes(g, &b) == -1)
		return -1;
	memset(out, 0, sizeof(*out));
	if (b.len == 0)
		return 0;
	return ipaddr_from_bytes(b.p, b.len > 16 ? 16 : b.len, out);
}

/* net.IPNet: an IP of a wrong length is read as no address. */
static int
read_ipnet(struct gob *g, const struct gob_type *t, struct ipaddr *out)
{
	struct gob_bytes b;
	int field = -1, r;

	memset(out, 0, sizeof(*out));
	while ((r = gob_next(g, t->nfields, &field)) == 1) {
		if (!named(&t->field[field], "IP")) {
			if (gob_skip(g, t->field[field].id) == -1)
				return -1;
			continue;
		}
		if (gob_bytes(g, &b) == -1)
			return -1;
		if (ipaddr_from_bytes(b.p, b.len, out) == -1)
			memset(out, 0, sizeof(*out));
	}
	return r;
}

static int
read_pubkey(struct gob *g, struct meta *out)
{
	char text[META_MAX];
	struct gob_bytes b;

	if (gob_bytes(g, &b) == -1 || b.len > sizeof(text))
		return -1;
	memcpy(text, b.p, b.len);
	out->has_pubkey = meta_key_parse(text, b.len, out->pubkey) == 0;
	if (!out->has_pubkey)
		memset(out->pubkey, 0, sizeof(out->pubkey));
	return 0;
}

static uint32_t
be(const uint8_t *p, size_t len)
{
	uint32_t v = 0;

	while (len-- > 0)
		v = v << 8 | *p++;
	return v;
}

static void
read_keys(struct meta *m, const uint8_t *p, size_t len)
{
	m->nkeys = 0;
	if (len < 8)
		return;
	m->key_since = be(p, 4);
	while ((len -= 4) >= 4 && m->nkeys < META_KEYS)
		m->key_id[m->nkeys++] = be(p += 4, 4);
}

static void
read_record(struct signature *s, const uint8_t *p, size_t len)
{
	if (len != X_RECORD_LEN ||
	    (p[0] != RECORD_ADMISSION && p[0] != RECORD_BY_TICKET))
		return;
	s->kind = p[0];
	s->number = (uint64_t)be(p + 1, 4) << 32 | be(p + 5, 4);
	s->time = be(p + 9, 4);
	memcpy(s->bytes, p + 13, ADMIN_SIG_LEN);
}

/* Read one item of the extension, in metadata that begin at `start`. Returns 0, or -1. */
static int
x_item(struct meta *m, const uint8_t *start, uint8_t type, const uint8_t *p,
    size_t len)
{
	switch (type) {
	case X_ATTEMPT:
		m->attempt = len == 1 ? p[0] : 0;
		return len == 1 ? 0 : -1;
	case X_WGPORT:
		m->has_wgport = true;
		m->wgport = len == 2 ? (uint16_t)be(p, len) : 0;
		return m->wgport != 0 ? 0 : -1;
	case X_STATIC:
		m->is_static = true;
		return len == 0 ? 0 : -1;
	case X_CAPS:
		m->has_caps = true;
		m->caps = len == 4 ? be(p, len) : 0;
		return len == 4 ? 0 : -1;
	case X_OTHER: /* of another length: of a later version */
		if (ipaddr_from_bytes(p, len, &m->other) == -1)
			m->other.len = 0;
		return 0;
	case X_LINK:
		m->link = len == 2 ? (uint16_t)be(p, len) : 0;
		return 0;
	case X_OUTER:
		if (len < OUTER_HEAD ||
		    ipaddr_from_bytes(p + OUTER_HEAD, len - OUTER_HEAD,
			&m->outer.at.ip) == -1) {
			m->outer.at.ip.len = 0;
			return 0;
		}
		m->outer.from = be(p, 4);
		m->outer.at.port = (uint16_t)be(p + 4, 2);
		return 0;
	case X_LAN:
		if (ipaddr_from_bytes(p, len, &m->lan) == -1)
			m->lan.len = 0;
		return 0;
	case X_KEYS:
		read_keys(m, p, len);
		return 0;
	case X_EXPELLED:
		m->expelled = len == 4 ? be(p, 4) : 0;
		return 0;
	case X_SIGNATURE:
		if (len != SIGNATURE_LEN)
			return 0;
		memcpy(m->signing_key, p, SIGNING_KEY_LEN);
		m->serial = be(p + SIGNING_KEY_LEN, 4);
		m->serial_at = (size_t)(p - start) + SIGNING_KEY_LEN;
		return 0;
	case X_RECORD:
		read_record(&m->record, p, len);
		return 0;
	case X_OFFER:
		if (len == sizeof(m->offer))
			memcpy(m->offer, p, len);
		return 0;
	case X_RULES:
		if (len == RULES_STAMP_LEN)
			m->rules = rules_stamp_get(p);
		return 0;
	case X_PSK:
		m->psk_id = len == 4 ? be(p, 4) : 0;
		return 0;
	case X_ADMISSION:
		if (len == ADMISSION_BYTES && be(p, 4) != 0)
			admission_get(p, &m->admission);
		return 0;
	default:
		return 0;
	}
}

/* A version, then (type, length, value) in rising order. Returns 0, or -1. */
static int
x_parse(struct meta *m, const uint8_t *start, const uint8_t *p, size_t len)
{
	const uint8_t *end = p + len;
	int last = -1;

	if (len == 0 || *p++ != X_VERSION)
		return -1;
	while (p < end) {
		if (end - p < 2 || p[1] > end - p - 2 || p[0] <= last)
			return -1;
		last = p[0];
		if (x_item(m, start, p[0], p + 2, p[1]) == -1)
			return -1;
		p += 2 + p[1];
	}
	return 0;
}

/* The extension counts as a whole or not at all. */
static int
read_x(struct gob *g, const uint8_t *start, struct meta *out)
{
	struct meta without = {.dialect = out->dialect,
	    .overlay = out->overlay,
	    .has_pubkey = out->has_pubkey};
	struct gob_bytes b;

	if (gob_bytes(g, &b) == -1)
		return -1;
	memcpy(without.pubkey, out->pubkey, sizeof(without.pubkey));
	*out = without;
	out->has_ext = true;
	if (x_parse(out, start, b.p, b.len) == -1)
		*out = without;
	return 0;
}

static int
read_field(struct gob *g, const uint8_t *start, const struct gob_field *f,
    struct meta *out)
{
	switch (classify(g, f)) {
	case F_OVERLAY_V03:
		return read_addr(g, &out->overlay);
	case F_OVERLAY_V02:
		return read_ipnet(g, gob_type(g, f->id), &out->overlay);
	case F_PUBKEY:
		return read_pubkey(g, out);
	case F_X:
		return read_x(g, start, out);
	case F_OTHER:
		return gob_skip(g, f->id);
	default:
		return -1;
	}
}

int
meta_decode(const void *buf, size_t len, struct meta *out)
{
	const struct gob_type *t;
	struct gob g;
	int field = -1, r = -1;

	memset(out, 0, sizeof(*out));
	if (len == 0 || len > META_MAX)
		return -1;
	gob_init(&g, buf, len);
	if ((t = gob_value(&g)) == NULL || check_fields(&g, t, out) == -1)
		goto bad;
	while ((r = gob_next(&g, t->nfields, &field)) == 1)
		if (read_field(&g, buf, &t->field[field], out) == -1)
			goto bad;
	if (r == 0)
		return 0;
bad:
	memset(out, 0, sizeof(*out));
	return -1;
}

struct signature
meta_admission(const struct meta *m)
{
	struct signature old = {
	    .kind = RECORD_V1_ADMISSION, .time = m->admission.time};

	memcpy(old.bytes, m->admission.sig, sizeof(old.bytes));
	return m->record.kind != RECORD_NONE || old.time == 0 ? m->record : old;
}

/* Does the field name X, after its length, occur at all? */
static bool
may_have_x(const uint8_t *p, size_t len)
{
	const uint8_t *end = p + len, *x;

	for (x = p; x < end && (x = memchr(x, 'X', (size_t)(end - x))); x++)
		if (x > p && x[-1] == 1)
			return true;
	return false;
}

bool
meta_decode_ext(const void *buf, size_t len, struct meta *out)
{
	return len > 0 && may_have_x(buf, len) &&
	       meta_decode(buf, len, out) == 0 && out->has_ext;
}
