/*
 * The operator's command: systemd reads the options file of the unit, and drops
 * without a word what it does not understand. A host without its options would
 * begin a mesh of its own, so say which variable did not arrive.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/lib/lib.h"
#include "wesher/options/options_int.h"

#define FILE_MAX 65536

/* The variable that a line sets, if it is one of wesher; or NULL. */
static char *
variable_of(char *line, bool *exported)
{
	line += strspn(line, " \t");
	*exported = strncmp(line, "export ", 7) == 0;
	if (*exported)
		line += 7 + strspn(line + 7, " \t");
	if (strncmp(line, ENV_PREFIX, sizeof(ENV_PREFIX) - 1) != 0 ||
	    strchr(line, '=') == NULL)
		return NULL;
	line[strcspn(line, " \t=")] = '\0';
	return line;
}

void
options_file_check(const char *path, char *const *envp)
{
	char buf[2 * FILE_MAX];
	char *line, *name, *rest = buf;
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	bool exported, encoded;
	ssize_t n = -1;
	size_t len;

	if (fd != -1) {
		n = read(fd, buf, FILE_MAX);
		close(fd);
	}
	if (n <= 0)
		return;
	len = text_to_utf8(buf, (size_t)n, sizeof(buf) - 1);
	encoded = len != (size_t)n;
	buf[len] = '\0';
	while ((line = strsep(&rest, "\r\n")) != NULL) {
		name = variable_of(line, &exported);
		if (name == NULL || exec_priv_variable(envp, name) != NULL ||
		    (!exported && !encoded))
			continue;
		log_warnx("%s: systemd does not read %s; %s", path, name,
		    exported ? "remove the word export"
			     : "save the file as UTF-8 without a byte-order "
			       "mark");
		break;
	}
	explicit_bzero(buf, sizeof(buf));
}
