/*
 * wesher check has the daemon test the ports between this host and others, and then
 * run the probes of wesher doctor through the tunnels.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/command/cli/cli_int.h"
#include "wesher/command/client/client.h"
#include "wesher/shared/formats/formats.h"
#include "wesher/command/show/show.h"

/* Returns the daemon's probes of the tunnels in question, or NULL if there are none. */
static json_t *
ask_for_probes(int fd, const json_t *checks, bool is_whole_mesh)
{
	char err[CONTROL_WORDS];
	const char *member = NULL;
	const json_t *check;
	size_t i, n = 0;

	for (i = 0; (check = json_array_get(checks, i)) != NULL; i++)
		if (check_tunnel_port(check) != NULL) {
			member = reply_raw(check, "host");
			n++;
		}
	if (n == 0)
		return NULL;
	/* Without an answer, as from a daemon of 1.0, the tunnels are pinged instead. */
	return probes_ask(
	    fd, is_whole_mesh || n > 1 ? NULL : member, err, sizeof(err));
}

int
check_print(const char *answer, size_t len, int probe_fd,
    const struct icmp_echo *echo, const struct options *o, FILE *out)
{
	char err[CONTROL_WORDS * 4 + 32];
	json_t *probes, *doc = reply_load(answer, len, err, sizeof(err));
	json_t *checks = json_object_get(doc, "checks");
	int ret = 2;

	if (doc == NULL) {
		log_errorx("%s", err);
		return 1;
	}
	if (json_is_array(checks)) {
		probes = ask_for_probes(probe_fd, checks, o->operand == NULL);
		check_tunnels(checks, probes, echo, o->operand == NULL);
		json_decref(probes);
		ret = !show_checks(out, doc, o->json);
	} else {
		log_errorx("the daemon's answer lists no checks; restart the "
			   "daemon if wesher was upgraded");
	}
	json_decref(doc);
	return fflush(out) == EOF ? 2 : ret;
}

int
check_main(struct conf *c, const struct options *o)
{
	char line[CONTROL_LINE_MAX], interface[IFNAMSIZ];
	struct icmp_echo echo;
	char *answer;
	size_t len;
	int probe_fd, ret = 2;

	snprintf(line, sizeof(line), "check%s%s", o->operand != NULL ? " " : "",
	    o->operand != NULL ? o->operand : "");
	if (daemon_interface(c, o, interface) == -1 ||
	    (probe_fd = daemon_connect_as_root(c, o)) == -1)
		return 2;
	icmp_echo_open(&echo, interface);
	if (daemon_ask(c, o, line, &answer, &len) == 0) {
		ret = check_print(answer, len, probe_fd, &echo, o, stdout);
		free(answer);
	}
	close(probe_fd);
	icmp_echo_close(&echo);
	return ret;
}
