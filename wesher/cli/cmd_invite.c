/*
 * The operator's command: wesher invite. It prints an invitation, waits until the new
 * host has come, and signs it. It stays root to ask the daemon again and again, so
 * children without privilege read the answers, and give it lines of checked text.
 */
#include <sys/wait.h>

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/cli/admin_key.h"
#include "wesher/cli/cli.h"
#include "wesher/cli/control_client.h"
#include "wesher/cli/invitation.h"
#include "wesher/cli/option_value.h"
#include "wesher/gossip/control.h"
#include "wesher/mesh/invited.h"

#define OUTPUT 8192
#define JOINS  4

struct child {
	const struct conf *c;
	const struct options *o;
	const char *line; /* for the daemon */
};

/* Run fn in a child; what it prints goes into out. Returns its status. */
static int
in_child(
    int (*fn)(const struct child *), const struct child *arg, char out[OUTPUT])
{
	size_t len = 0;
	int p[2], status;
	ssize_t n;
	pid_t pid;

	if (pipe(p) == -1 || (pid = fork()) == -1) {
		log_error("fork");
		return 2;
	}
	if (pid == 0) {
		close(p[0]);
		(void)dup2(p[1], STDOUT_FILENO);
		status = fn(arg);
		_exit(fflush(stdout) == EOF ? 2 : status);
	}
	close(p[1]);
	while (len < OUTPUT - 1 &&
	       ((n = read(p[0], out + len, OUTPUT - 1 - len)) > 0 ||
		   (n == -1 && errno == EINTR)))
		len += n > 0 ? (size_t)n : 0;
	out[len] = '\0';
	close(p[0]);
	while (waitpid(pid, &status, 0) == -1 && errno == EINTR)
		continue;
	return WIFEXITED(status) ? WEXITSTATUS(status) : 2;
}

static json_t *
ask(const struct child *a, const char *line)
{
	char err[OPT_LINE];
	json_t *doc = NULL;
	char *answer;
	size_t len;

	if (daemon_ask(a->c, a->o, line, &answer, &len) == -1)
		return NULL;
	if ((doc = reply_load(answer, len, err, sizeof(err))) == NULL)
		log_errorx("%s", err);
	free(answer);
	return doc;
}

/* This host: MODE ADMITTED IDENTITY NAME, its administrators, and where to join. */
static int
print_host(const struct child *a)
{
	json_t *doc = ask(a, "status"), *x = json_object_get(doc, "admission"),
	       *keys = json_object_get(x, "keys"), *m;
	char text[1024], key[128], mode[32];
	unsigned joins = 1;
	size_t i;

	if (doc == NULL)
		return 1;
	if (reply_is(json_object_get(doc, "reach"), "state", "inside")) {
		log_errorx("this host is behind NAT, where a new one cannot "
			   "reach it: invite from another member");
		json_decref(doc);
		return 1;
	}
	printf("%s %d %s %s\n", reply_text(x, "mode", mode, sizeof(mode)),
	    json_is_true(json_object_get(x, "admitted")),
	    reply_text(x, "identity", key, sizeof(key)),
	    reply_text(doc, "name", text, sizeof(text)));
	json_array_foreach(keys, i, m)
	    printf("%s%s", i > 0 ? "," : "", json_string_value(m));
	printf("\n%s", reply_text(doc, "addr", text, sizeof(text)));
	json_array_foreach(json_object_get(doc, "members"), i,
	    m) if (reply_is(m, "state", "alive") && joins++ < JOINS)
	    printf(" %s", reply_text(m, "addr", text, sizeof(text)));
	printf("\n");
	json_decref(doc);
	return 0;
}

/* The hosts that ask: IDENTITY PROOF NAME. */
static int
print_invited(const struct child *a)
{
	json_t *doc = ask(a, "invited"), *h;
	char name[1024], key[128], proof[128];
	size_t i;

	json_array_foreach(json_object_get(doc, "invited"), i, h)
	    printf("%s %s %s\n", reply_text(h, "key", key, sizeof(key)),
		reply_text(h, "proof", proof, sizeof(proof)),
		reply_text(h, "name", name, sizeof(name)));
	json_decref(doc);
	return doc == NULL;
}

static int
print_key(const struct child *a)
{
	return key_print(a->c);
}

static int
tell(const struct child *a)
{
	return control_line(a->c, a->o, a->line);
}

/* Take the next word, up to `end`, off a text. */
static char *
word(char **text, const char *end)
{
	char *w = strsep(text, end);

	return w == NULL ? (char *)(uintptr_t) "" : w;
}

/* Sign a host, and pass that to the daemon: "admitted KEY ..." for this host, "invite
 * ... NAME" for another. */
static int
sign(const struct child *a, const uint8_t secret[ADMIN_SECRET_LEN],
    const char *key64, const char *name, bool self)
{
	struct identity id;
	char by[ADMIN_SIGNED], line[CONTROL_LINE_MAX], said[OUTPUT];
	struct child t = *a;

	if (base64_take(&id, sizeof(id), key64) == NULL ||
	    strlen(name) > NAME_MAX_LEN)
		return 1;
	admin_sign(secret, &id, name, by);
	if (self)
		snprintf(line, sizeof(line), "admitted %s %s", key64, by);
	else
		snprintf(line, sizeof(line), "invite %s %s", by, name);
	t.line = line;
	return in_child(tell, &t, said);
}

/* Is there a host of that name with the proof? Its key. */
static const char *
find_invited(char *lines, const struct conf *c, const char *name)
{
	struct identity id;
	uint8_t mac[INVITED_MAC];
	char want[BASE64_SIZE(INVITED_MAC)], *line;
	const char *key64, *proof;

	while ((line = strsep(&lines, "\n")) != NULL) {
		key64 = word(&line, " ");
		proof = word(&line, " ");
		if (line == NULL || strcmp(line, name) != 0 ||
		    base64_take(&id, sizeof(id), key64) == NULL)
			continue;
		invited_mac(c->invitation.secret, &id, name, mac);
		sodium_bin2base64(want, sizeof(want), mac, sizeof(mac), BASE64);
		if (strlen(proof) == strlen(want) &&
		    sodium_memcmp(proof, want, strlen(want)) == 0)
			return key64;
	}
	return NULL;
}

/* Fill the invitation, and admit this host if it is the first. 0, or 1: logged. */
static int
prepare(const struct child *a, const uint8_t secret[ADMIN_SECRET_LEN],
    struct conf *t)
{
	char out[OUTPUT], *at = out, *line;
	const char *mode, *own, *key, *join;
	char why[OPT_LINE];

	if (in_child(print_host, a, out) != 0)
		return 1;
	line = word(&at, "\n");
	mode = word(&line, " ");
	own = word(&line, " ");
	key = word(&line, " ");
	strlcpy(t->invitation.by, line == NULL ? "" : line,
	    sizeof(t->invitation.by));
	if (!admins_parse(word(&at, "\n"), &t->admins)) {
		log_errorx("this host runs without --admin-key (--admission "
			   "%s): start it with the key that `wesher admin new` "
			   "printed",
		    mode);
		return 1;
	}
	line = word(&at, "\n");
	while (*(join = word(&line, " ")) != '\0' && t->njoin < JOINS)
		strlcpy(t->join[t->njoin++], join, CONF_JOINLEN);
	if (strcmp(own, "1") != 0 &&
	    sign(a, secret, key, t->invitation.by, true) != 0)
		return 1;
	if (in_child(print_key, a, out) != 0)
		return 1;
	out[strcspn(out, "\n")] = '\0';
	if (value_keys(out, t, why, sizeof(why)) == -1)
		return 1;
	sodium_memzero(out, sizeof(out));
	randombytes_buf(t->invitation.secret, CONF_SECRET);
	return 0;
}

int
invite_main(const struct conf *c, const struct options *o)
{
	static struct conf token;
	const struct child a = {.c = c, .o = o};
	uint8_t secret[ADMIN_SECRET_LEN];
	char text[INVITATION_MAX], out[OUTPUT];
	const char *key = NULL;
	int ret = 1;

	if (need_root("invite") == -1 || admin_open(o, secret) == -1)
		return 1;
	if (prepare(&a, secret, &token) == 0 &&
	    invitation_write(&token, text) > 0) {
		printf("%s\n", text);
		sodium_memzero(text, sizeof(text));
		fprintf(stderr,
		    "give this to `wesher --invitation-file -` on %s; waiting "
		    "for it\n",
		    o->operand);
		ret = fflush(stdout) == EOF;
	}
	while (ret == 0 && key == NULL) {
		sleep(1);
		if ((ret = in_child(print_invited, &a, out)) == 0)
			key = find_invited(out, &token, o->operand);
	}
	if (ret == 0 && (ret = sign(&a, secret, key, o->operand, false)) == 0)
		fprintf(stderr, "%s is admitted\n", o->operand);
	sodium_memzero(secret, sizeof(secret));
	sodium_memzero(&token, sizeof(token));
	return ret;
}
