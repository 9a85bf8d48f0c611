/* The roster of an administrator's command, see roster.h. */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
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
string_of(const json_t *j)
{
	return json_is_string(j) ? json_string_value(j) : "";
}

static bool
is_true(const json_t *doc, const char *key)
{
	return json_is_true(json_object_get(doc, key));
}

static void
parse_settings(const json_t *doc, struct roster *r)
{
	const json_t *doors = json_object_get(doc, "doors");
	struct ipport at;
	size_t i;

	r->allow_static = is_true(doc, "allow_static");
	r->cluster_port = (uint16_t)json_integer_value(
	    json_object_get(doc, "cluster_port"));
	r->wireguard_port = (uint16_t)json_integer_value(
	    json_object_get(doc, "wireguard_port"));
	strlcpy(r->overlay, string_of(json_object_get(doc, "overlay_net")),
	    sizeof(r->overlay));
	for (i = 0; i < ROSTER_DOORS; i++)
		if (ipport_parse(string_of(json_array_get(doors, i)), &at) == 0)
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
	if (base64_take(r->mesh, MESH_ID_LEN,
		string_of(json_object_get(doc, "mesh"))) == NULL)
		memset(r->mesh, 0, MESH_ID_LEN);
	r->has_id = is_true(doc, "has_id");
	r->old_format = is_true(doc, "old_format");
	r->informed = is_true(doc, "informed");
	parse_settings(doc, r);
	for (i = 0; i < json_array_size(records); i++)
		if (record_parse(
			string_of(json_array_get(records, i)), &record))
			(void)roster_add(r, &record, false, false);
	for (i = 0; i < json_array_size(hosts); i++) {
		h = json_array_get(hosts, i);
		if (record_parse(
			string_of(json_object_get(h, "claim")), &record))
			(void)roster_add(r, &record, true, is_true(h, "alive"));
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
