/* wesher doctor has the daemon run its probes, and prints the list of problems. */
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"
#include "wesher/gossip/gossip.h"
#include "wesher/show/show.h"

static json_t *
ask(int fd, const char *line, int timeout)
{
	char err[CELL_SIZE], *answer;
	json_t *doc;
	size_t len;

	if (client_ask(fd, line, CONTROL_ANSWER_MAX, timeout, &answer, &len) ==
	    -1)
		return NULL;
	doc = reply_load(answer, len, err, sizeof(err));
	free(answer);
	return doc;
}

int
doctor_main(struct conf *c, const struct options *o)
{
	static const char *const keys[] = {"problems", "notes", "drops"};
	json_t *status, *report, *list;
	int probe_fd, status_fd, ret;
	size_t i;

	if ((probe_fd = daemon_connect_as_root(c, o)) == -1 ||
	    (status_fd = daemon_connect(c, o)) == -1)
		return 2;
	json_decref(ask(probe_fd, "doctor", 7));
	if ((status = ask(status_fd, "status", 2)) == NULL) {
		log_errorx("no answer from the daemon");
		return 2;
	}
	report = json_object();
	for (i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		list = json_object_get(status, keys[i]);
		json_object_set_new(report, keys[i],
		    json_is_array(list) ? json_incref(list) : json_array());
	}
	if (o->json)
		show_json(stdout, report);
	else
		show_diagnosis(stdout, report);
	ret = json_array_size(json_object_get(report, "problems")) > 0;
	json_decref(report);
	json_decref(status);
	return fflush(stdout) == EOF ? 2 : ret;
}
