/*
 * Invitations, see invitation.h. The text comes by mail or from a terminal, so blanks
 * and line ends may be anywhere in it.
 */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>
#include <sodium.h>

#include "common/base64.h"
#include "wesher/cli/invitation.h"
#include "wesher/cli/option_table.h"
#include "wesher/cli/option_value.h"
#include "wesher/lib/host_port.h"
#include "wesher/lib/admins_str.h"

#define HEAD  "wesher-invitation-1"
#define URL64 sodium_base64_VARIANT_URLSAFE_NO_PADDING

static json_t *
put(const uint8_t *p, size_t len)
{
	char text[sodium_base64_ENCODED_LEN(CLUSTER_KEY_LEN, URL64)];

	sodium_bin2base64(text, sizeof(text), p, len, URL64);
	return json_string(text);
}

size_t
invitation_write(const struct conf *c, char text[INVITATION_MAX])
{
	char admins[ADMINS_TEXT], json[INVITATION_MAX / 2];
	json_t *join = json_array(), *doc;
	size_t len;
	uint32_t i;

	for (i = 0; i < c->njoin; i++)
		json_array_append_new(join, json_string(c->join[i]));
	doc = json_pack("{s:o, s:s, s:o, s:o, s:s}", "key",
	    put(c->keys[0], CLUSTER_KEY_LEN), "admins",
	    admins_str(&c->admins, admins), "join", join, "secret",
	    put(c->invitation.secret, CONF_SECRET), "by", c->invitation.by);
	len = json_dumpb(doc, json, sizeof(json), JSON_COMPACT);
	json_decref(doc);
	if (len == 0 || len > sizeof(json))
		return 0;
	strlcpy(text, HEAD "-", INVITATION_MAX);
	sodium_bin2base64(text + sizeof(HEAD), INVITATION_MAX - sizeof(HEAD),
	    (const uint8_t *)json, len, URL64);
	sodium_memzero(json, sizeof(json));
	return strlen(text);
}

static bool
get(const json_t *doc, const char *name, uint8_t *out, size_t want)
{
	const char *s = json_string_value(json_object_get(doc, name));

	return s != NULL &&
	       base64_decode(out, want, s, strlen(s), URL64) == (ssize_t)want;
}

static bool
get_join(const json_t *list, struct conf *c)
{
	char host[CONF_JOINLEN];
	const char *s;
	uint16_t port;
	size_t i;

	for (i = 0; i < json_array_size(list); i++) {
		s = json_string_value(json_array_get(list, i));
		if (s == NULL || c->njoin == CONF_JOIN ||
		    strlen(s) >= CONF_JOINLEN ||
		    !host_port_parse(s, host, sizeof(host), &port))
			return false;
		strlcpy(c->join[c->njoin++], s, CONF_JOINLEN);
	}
	return i > 0;
}

int
invitation_read(char *text, struct conf *c)
{
	uint8_t json[INVITATION_MAX];
	size_t len = 0, i, n = strlen(text);
	const char *admins, *by;
	json_t *doc = NULL;
	json_error_t e;
	ssize_t size;
	int r = -1;

	for (i = 0; text[i] != '\0'; i++)
		if (!isspace((unsigned char)text[i]))
			text[len++] = text[i];
	text[len] = '\0';
	if (strncmp(text, HEAD "-", sizeof(HEAD)) == 0 &&
	    (size = base64_decode(json, sizeof(json), text + sizeof(HEAD),
		 len - sizeof(HEAD), URL64)) != -1)
		doc = json_loadb((char *)json, (size_t)size, 0, &e);
	admins = json_string_value(json_object_get(doc, "admins"));
	by = json_string_value(json_object_get(doc, "by"));
	if (admins != NULL && admins_parse(admins, &c->admins) && by != NULL &&
	    strlcpy(c->invitation.by, by, sizeof(c->invitation.by)) <
		sizeof(c->invitation.by) &&
	    get(doc, "key", c->keys[0], CLUSTER_KEY_LEN) &&
	    get(doc, "secret", c->invitation.secret, CONF_SECRET) &&
	    get_join(json_object_get(doc, "join"), c)) {
		c->nkeys = 1;
		c->invitation.is_set = true;
		c->admission = ADMISSION_REQUIRE;
		r = 0;
	}
	json_decref(doc);
	sodium_memzero(json, sizeof(json));
	sodium_memzero(text, n);
	return r;
}

int
invitation_option(
    struct conf *c, const struct options *o, char *err, size_t errlen)
{
	const char *file = o->invitation_file;
	char text[INVITATION_MAX], shown[80];
	bool input = strcmp(file, "-") == 0;
	int fd = input ? STDIN_FILENO : open(file, O_RDONLY | O_CLOEXEC);
	size_t len = 0;
	ssize_t n;

	/* On a terminal a line is enough. */
	while (fd != -1 && len < sizeof(text) - 1 &&
	       (n = read(fd, text + len, sizeof(text) - 1 - len)) > 0) {
		len += (size_t)n;
		if (input && isatty(fd) && text[len - 1] == '\n')
			break;
	}
	text[len] = '\0';
	value_shown(file, shown, sizeof(shown));
	if (fd == -1)
		snprintf(err, errlen, "--invitation-file %s: %s", shown,
		    strerror(errno));
	else if (!input)
		close(fd);
	if (fd == -1)
		return -1;
	if (invitation_read(text, c) == 0)
		return 0;
	if (c->njoin == CONF_JOIN)
		snprintf(err, errlen,
		    "--invitation-file %s: more than %d hosts to join: give "
		    "fewer with --join",
		    shown, CONF_JOIN);
	else
		snprintf(err, errlen,
		    "--invitation-file %s: expected the line that `wesher "
		    "invite` "
		    "printed",
		    shown);
	return -1;
}
