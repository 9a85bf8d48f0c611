/* The roster of an administrator's command, see roster.h. */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/cli/control_client.h"
#include "wesher/cli/roster.h"

#define HEAD_SIZE offsetof(struct roster, entry)

struct roster *
roster_new(void)
{
	struct roster *r = calloc(1, sizeof(*r));

	if (r == NULL)
		fatalx("out of memory");
	return r;
}

void
roster_clear(struct roster *r)
{
	memset(r, 0, HEAD_SIZE);
}

bool
roster_add(
    struct roster *r, const struct record *record, bool is_host, bool is_alive)
{
	if (r->n == ROSTER_MAX)
		return false;
	r->entry[r->n++] = (struct roster_entry){*record, is_host, is_alive};
	return true;
}

static const char *
string_at(const json_t *array, size_t i)
{
	const char *s = json_string_value(json_array_get(array, i));

	return s == NULL ? "" : s;
}

static void
parse_settings(const json_t *doc, struct roster *r)
{
	const json_t *doors = json_object_get(doc, "doors");
	struct ipport at;
	size_t i;

	r->name_is_taken = reply_is_true(doc, "name_taken");
	r->allow_static = reply_is_true(doc, "allow_static");
	r->cluster_port = (uint16_t)reply_number(doc, "cluster_port");
	r->wireguard_port = (uint16_t)reply_number(doc, "wireguard_port");
	strlcpy(r->overlay, reply_raw(doc, "overlay_net"), sizeof(r->overlay));
	for (i = 0; i < ROSTER_DOORS; i++)
		if (ipport_parse(string_at(doors, i), &at) == 0)
			priv_ep_to(&r->doors[i], &at);
}

void
roster_parse(const json_t *doc, struct roster *r)
{
	const json_t *records = json_object_get(doc, "records"),
		     *hosts = json_object_get(doc, "hosts"), *h;
	struct record record;
	size_t i;

	roster_clear(r);
	if (base64_take(r->mesh, MESH_ID_LEN, reply_raw(doc, "mesh")) == NULL)
		memset(r->mesh, 0, MESH_ID_LEN);
	r->has_id = reply_is_true(doc, "has_id");
	r->old_format = reply_is_true(doc, "old_format");
	r->informed = reply_is_true(doc, "informed");
	parse_settings(doc, r);
	for (i = 0; i < json_array_size(records); i++)
		if (record_parse(string_at(records, i), &record))
			(void)roster_add(r, &record, false, false);
	for (i = 0; i < json_array_size(hosts); i++) {
		h = json_array_get(hosts, i);
		if (record_parse(reply_raw(h, "claim"), &record))
			(void)roster_add(
			    r, &record, true, reply_is_true(h, "alive"));
	}
}

/* The other process may still write, so each byte is read once. */
void
roster_copy(struct roster *to, const struct roster *from)
{
	uint8_t b[RECORD_BYTES_MAX];
	struct roster_entry e;
	uint32_t i, n;

	memcpy(to, from, HEAD_SIZE);
	to->overlay[sizeof(to->overlay) - 1] = '\0';
	n = to->n < ROSTER_MAX ? to->n : ROSTER_MAX;
	for (to->n = i = 0; i < n; i++) {
		e = from->entry[i];
		if (record_get(b, record_put(&e.record, b), &e.record) != 0)
			(void)roster_add(to, &e.record, e.is_host, e.is_alive);
	}
}
