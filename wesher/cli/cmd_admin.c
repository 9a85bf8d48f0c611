/*
 * The operator's commands about who is a member: admin new, request, admit,
 * admitted, expel. No daemon reads the administrator's key, and a process that has
 * read it never reads the daemon's answers: see proxy.c.
 */
#include <sys/stat.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <readpassphrase.h>
#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/cli/admin_key.h"
#include "wesher/cli/cli.h"
#include "wesher/cli/proxy.h"
#include "wesher/cli/this_host.h"
#include "wesher/gossip/control.h"

#define KEY_TEXT BASE64_SIZE(WG_KEY_LEN)
#define PASS_MAX 1024
#define PASS_MIN 8
#define LINE	 1024

/* The first line of a file. */
static int
pass_from_file(const char *file, char pass[PASS_MAX])
{
	FILE *in = strcmp(file, "-") == 0 ? stdin : fopen(file, "re");
	char *s = NULL;

	if (in != NULL) {
		setvbuf(in, NULL, _IONBF, 0); /* no copy stays behind */
		s = fgets(pass, PASS_MAX, in);
		if (in != stdin)
			fclose(in);
	}
	if (s == NULL) {
		log_errorx("--passphrase-file %s: cannot read a line", file);
		return -1;
	}
	pass[strcspn(pass, "\r\n")] = '\0';
	return 0;
}

/* Ask for it on the terminal; twice for a new key. */
static int
ask_pass(const struct options *o, bool again, char pass[PASS_MAX])
{
	char second[PASS_MAX];
	int r = 0;

	if (o->pass_file != NULL)
		r = pass_from_file(o->pass_file, pass);
	else if (readpassphrase("passphrase of the administrator's key: ", pass,
		     PASS_MAX, RPP_REQUIRE_TTY) == NULL) {
		log_errorx("there is no terminal to ask for the passphrase; "
			   "try --passphrase-file");
		r = -1;
	} else if (again) {
		if (readpassphrase("again: ", second, sizeof(second),
			RPP_REQUIRE_TTY) == NULL ||
		    strcmp(pass, second) != 0) {
			log_errorx("the passphrases differ");
			r = -1;
		}
		sodium_memzero(second, sizeof(second));
	}
	if (r == 0 && again && strlen(pass) < PASS_MIN) {
		log_errorx("expected a passphrase of at least %d characters",
		    PASS_MIN);
		r = -1;
	}
	return r;
}

int
admin_main(struct conf *c, const struct options *o)
{
	uint8_t pub[ADMIN_KEY_LEN];
	char pass[PASS_MAX], err[OPT_LINE], text[KEY_TEXT];
	int r = ask_pass(o, true, pass);

	(void)c;
	if (strcmp(o->admin_file, DEF_ADMIN_FILE) == 0)
		(void)mkdir(DEF_ADMIN_DIR, 0755);
	if (r == 0 && (r = admin_key_new(
			   o->admin_file, pass, pub, err, sizeof(err))) == -1)
		log_errorx("%s", err);
	sodium_memzero(pass, sizeof(pass));
	if (r == -1)
		return 1;
	sodium_bin2base64(text, sizeof(text), pub, sizeof(pub), BASE64);
	printf("%s\n", text);
	return fflush(stdout) == EOF;
}

/* IDENTITY NAME, for `wesher admit`. */
int
request_main(struct conf *c, const struct options *o)
{
	char name[NAME_MAX_LEN + 1], id64[BASE64_SIZE(sizeof(struct identity))];
	struct host_report r;
	struct identity id;
	struct proxy p;
	int ret;

	if (proxy_start(&p, c, o, true) == -1)
		return 2;
	ret = proxy_host(&p, &r);
	proxy_stop(&p);
	if (ret != 0)
		return ret;
	if (this_host_name(&r, name) == -1 ||
	    this_host_identity(&r, p.interface, &id) == -1)
		return 1;
	sodium_bin2base64(
	    id64, sizeof(id64), (const uint8_t *)&id, sizeof(id), BASE64);
	printf("%s %s\n", id64, name);
	return fflush(stdout) == EOF;
}

/* Sign a line IDENTITY NAME, and print IDENTITY TIME SIGNATURE NAME. False: it is none. */
static bool
admit(const uint8_t secret[ADMIN_SECRET_LEN], const char *line)
{
	struct identity id;
	char by[ADMIN_SIGNED];
	const char *name = base64_take(&id, sizeof(id), line);

	if (name == NULL || *name++ != ' ' || !check_name(name, strlen(name)) ||
	    !admin_admit(secret, &id, name, by))
		return false;
	printf("%.*s %s %s\n", (int)(name - 1 - line), line, by, name);
	fprintf(stderr, "admitted %s\n", name);
	return true;
}

static int
admit_lines(const uint8_t secret[ADMIN_SECRET_LEN])
{
	char line[LINE];
	unsigned n = 0;

	while (fgets(line, sizeof(line), stdin) != NULL) {
		line[strcspn(line, "\r\n")] = '\0';
		if (line[0] != '\0' && !admit(secret, line)) {
			n = 0;
			break;
		}
		n += line[0] != '\0';
	}
	if (n > 0)
		return fflush(stdout) == EOF;
	log_errorx(
	    "expected lines of `wesher request` on standard input: IDENTITY "
	    "NAME");
	return 1;
}

int
admin_open(const struct options *o, uint8_t secret[ADMIN_SECRET_LEN])
{
	char pass[PASS_MAX], err[OPT_LINE];
	int r = ask_pass(o, false, pass);

	if (r == 0 && (r = admin_key_open(o->admin_file, pass, secret, err,
			   sizeof(err))) == -1)
		log_errorx("%s", err);
	sodium_memzero(pass, sizeof(pass));
	return r;
}

int
admit_main(struct conf *c, const struct options *o)
{
	uint8_t secret[ADMIN_SECRET_LEN];
	int r = admin_open(o, secret);

	(void)c;
	if (r == 0)
		r = admit_lines(secret);
	sodium_memzero(secret, sizeof(secret));
	return r == 0 ? 0 : 1;
}

int
expel_main(struct conf *c, const struct options *o)
{
	uint8_t secret[ADMIN_SECRET_LEN];
	char by[ADMIN_SIGNED], command[CONTROL_LINE_MAX];
	struct proxy p;
	int ret = 1;

	if (proxy_start(&p, c, o, false) == -1)
		return 2;
	if (admin_open(o, secret) == 0) {
		admin_expel(secret, o->operand, by);
		sodium_memzero(secret, sizeof(secret));
		snprintf(
		    command, sizeof(command), "expel %s %s", by, o->operand);
		ret = proxy_command(&p, command, stdout);
	}
	proxy_stop(&p);
	return ret;
}

/* Pass on the line for this host: IDENTITY TIME SIGNATURE NAME. */
int
admitted_main(struct conf *c, const struct options *o)
{
	char host[NAME_MAX_LEN + 1] = "", line[LINE], command[LINE + 16];
	size_t len, at;

	(void)gethostname(host, sizeof(host) - 1);
	while (fgets(line, sizeof(line), stdin) != NULL) {
		len = strcspn(line, "\r\n");
		line[len] = '\0';
		at = strlen(host);
		if (len < at + 2 || line[len - at - 1] != ' ' ||
		    strcmp(line + len - at, host) != 0)
			continue;
		line[len - at - 1] = '\0';
		snprintf(command, sizeof(command), "admitted %s", line);
		return control_line(c, o, command);
	}
	log_errorx("expected the line of `wesher admit` for %s on standard "
		   "input",
	    host);
	return 1;
}
