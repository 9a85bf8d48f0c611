/*
 * Requests as text, see request.h. The host that wrote them may be hostile.
 *
 * The line with the mesh has the form of a request for the name "(mesh)". So `wesher
 * admit` of an older release reads on. Nobody has the private key of what it signs for
 * that line, since half of the public key is a constant.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/log.h"
#include "wesher/cli/request.h"
#include "wesher/cli/saved_text.h"

#define MESH_NAME	   "(mesh)"
#define HOST_LINE_HEAD	   "wesher-host-1 "
#define SETTINGS_LINE_HEAD "wesher-settings-1 "

struct mesh_line {
	char what[16];
	uint8_t mesh[MESH_ID_LEN];
	uint8_t old_format;
	uint8_t fill[31]; /* not zeros, which an older release refuses */
};
static const char mesh_line_what[16] = "wesher request";

static void
write_pair(const void *bytes, const char *name, FILE *out)
{
	char text[BASE64_SIZE(sizeof(struct identity))];

	fprintf(out, "%s %s\n",
	    sodium_bin2base64(
		text, sizeof(text), bytes, sizeof(struct identity), BASE64),
	    name);
}

static void
write_settings(const struct roster *r, FILE *out)
{
	char text[IPPORT_STRLEN];
	struct ipport at;
	size_t i;

	fprintf(out, SETTINGS_LINE_HEAD "%s %u %u %d", r->overlay,
	    r->cluster_port, r->wireguard_port, r->allow_static != 0);
	for (i = 0; i < ROSTER_DOORS; i++)
		if (priv_ep_from(&at, &r->doors[i]) && at.ip.len != 0)
			fprintf(out, " %s", ipport_str(&at, text));
	fputc('\n', out);
}

/* A signature of the old format matters to the signer only if its time is ahead. */
static bool
is_needed(const struct roster_entry *e)
{
	if (e->record.sig.kind >= RECORD_OLD_ADMISSION)
		return e->record.sig.time >= time(NULL);
	return !e->is_host;
}

void
request_write(const struct request *r, bool whole, FILE *out)
{
	const struct roster *roster = r->roster;
	struct mesh_line m = {.old_format = roster->old_format != 0};
	char text[RECORD_BASE64];
	uint32_t i;

	if (r->has_host)
		write_pair(&r->id, r->name, out);
	if (!roster_has_mesh(roster))
		return;
	memcpy(m.what, mesh_line_what, sizeof(m.what));
	memcpy(m.mesh, roster->mesh, MESH_ID_LEN);
	memset(m.fill, 1, sizeof(m.fill));
	write_pair(&m, MESH_NAME, out);
	if (whole)
		write_settings(roster, out);
	for (i = 0; i < roster->n; i++) {
		const struct roster_entry *e = &roster->entry[i];

		if (whole || is_needed(e))
			fprintf(out, "%s%s%s\n",
			    e->is_host ? HOST_LINE_HEAD : RECORD_LINE_HEAD,
			    e->is_host ? (e->is_alive ? "alive " : "away ")
				       : "",
			    record_str(&e->record, text));
	}
}

char *
request_next_line(char **text)
{
	char *line;
	size_t len;

	while ((line = strsep(text, "\r\n")) != NULL) {
		line += strspn(line, " \t");
		len = strlen(line);
		while (len > 0 && strchr(" \t", line[len - 1]) != NULL)
			line[--len] = '\0';
		if (len > 0 && line[0] != '#')
			break;
	}
	return line;
}

static bool
skip(char **line, const char *head)
{
	if (strncmp(*line, head, strlen(head)) != 0)
		return false;
	*line += strlen(head);
	return true;
}

static bool
read_settings(char *line, struct roster *r)
{
	const char *field[4], *door;
	struct ipport at;
	size_t i;

	for (i = 0; i < 4; i++)
		if ((field[i] = strsep(&line, " ")) == NULL)
			return false;
	strlcpy(r->overlay, field[0], sizeof(r->overlay));
	r->cluster_port = (uint16_t)strtonum(field[1], 1, UINT16_MAX, NULL);
	r->wireguard_port = (uint16_t)strtonum(field[2], 1, UINT16_MAX, NULL);
	r->allow_static = strcmp(field[3], "1") == 0;
	for (i = 0; i < ROSTER_DOORS && (door = strsep(&line, " ")) != NULL;
	     i++)
		if (ipport_parse(door, &at) == 0)
			priv_ep_to(&r->doors[i], &at);
	r->informed = true;
	return true;
}

static bool
read_roster_line(char *line, struct roster *r)
{
	bool is_host, is_alive = false;
	struct record record;

	if (!roster_has_mesh(r))
		return false;
	if (skip(&line, SETTINGS_LINE_HEAD))
		return read_settings(line, r);
	if ((is_host = skip(&line, HOST_LINE_HEAD)))
		is_alive = skip(&line, "alive ") || !skip(&line, "away ");
	else if (!skip(&line, RECORD_LINE_HEAD))
		return false;
	return record_parse(line, &record) &&
	       roster_add(r, &record, is_host, is_alive);
}

/* Does the next line begin a different request? It is left as it is. */
static bool
next_begins_request(const char *text, const struct request *r)
{
	struct mesh_line m;

	text += strspn(text, " \t\r\n");
	if (base64_take(&m, sizeof(m), text) == NULL)
		return false;
	return roster_has_mesh(r->roster) ||
	       (r->has_host &&
		   memcmp(m.what, mesh_line_what, sizeof(m.what)) != 0);
}

static bool
read_line(char *line, struct request *r)
{
	struct mesh_line m;
	const char *name = base64_take(&m, sizeof(m), line);

	if (name == NULL)
		return read_roster_line(line, r->roster);
	if (*name++ != ' ' || !check_name(name, strlen(name)) ||
	    roster_has_mesh(r->roster))
		return false;
	if (memcmp(m.what, mesh_line_what, sizeof(m.what)) == 0) {
		memcpy(r->roster->mesh, m.mesh, MESH_ID_LEN);
		r->roster->old_format = m.old_format != 0;
		return roster_has_mesh(r->roster);
	}
	if (r->has_host)
		return false;
	memcpy(&r->id, &m, sizeof(r->id));
	strlcpy(r->name, name, sizeof(r->name));
	r->has_host = true;
	return true;
}

int
request_read(char **text, struct request *r)
{
	char *line;

	r->has_host = false;
	roster_clear(r->roster);
	while (*text != NULL) {
		*text += strspn(*text, " \t\r\n");
		if (**text == '#')
			(void)strsep(text, "\r\n");
		else if (next_begins_request(*text, r) ||
			 (line = request_next_line(text)) == NULL)
			break;
		else if (!read_line(line, r))
			return -1;
	}
	return r->has_host || roster_has_mesh(r->roster);
}

char *
request_input(void)
{
	char *text = malloc(SAVED_TEXT_SIZE(REQUESTS_MAX));

	if (text != NULL && saved_text_read("-", text, REQUESTS_MAX, NULL) == 0)
		return text;
	log_errorx("cannot read standard input: %s", saved_text_error(errno));
	free(text);
	return NULL;
}
