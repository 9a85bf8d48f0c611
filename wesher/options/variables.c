/*
 * Reads WESHER_ variables as a service manager passes them on, to predict a start under
 * systemd. Their values are checked when they are resolved.
 */
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/options/options_int.h"

#define ENV_FILE_MAX 65536

/* systemd and shells strip blanks and quotes, but docker --env-file does not. */
char *
variable_trim(char *s)
{
	size_t len;

	s += strspn(s, " \t\r");
	len = strlen(s);
	while (len > 0 && strchr(" \t\r", s[len - 1]) != NULL)
		len--;
	if (len >= 2 && strchr("\"'", s[0]) != NULL && s[len - 1] == s[0]) {
		s++;
		len -= 2;
	}
	s[len] = '\0';
	return s;
}

enum opt_id
variable_assign(struct settings *s, char *assignment)
{
	char *value = strchr(assignment, '=');
	enum opt_id id;

	assignment += strspn(assignment, " \t");
	if (value == NULL ||
	    strncmp(assignment, ENV_PREFIX, strlen(ENV_PREFIX)) != 0)
		return NOPTS;
	id = opt_find_env(assignment, strcspn(assignment, " \t="));
	if (id == NOPTS || id < O_CLUSTER_KEY || (opts[id].flags & F_NOENV))
		return NOPTS;
	s->value[id] = NULL;
	if (*(value = variable_trim(value + 1)) != '\0')
		settings_add(s, id, value);
	return id;
}

void
variables_read(const char *path, struct settings *s, const char *origin[NOPTS])
{
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char text[ENV_FILE_MAX + 1] = "", *rest = text, *line;
	enum opt_id id;

	if (fd == -1)
		return;
	(void)text_file_read_bytes(fd, text, ENV_FILE_MAX, NULL);
	close(fd);
	/* A backslash continues a line. */
	for (line = text; (line = strstr(line, "\\\n")) != NULL;)
		memmove(line, line + 2, strlen(line + 2) + 1);
	while ((line = strsep(&rest, "\r\n")) != NULL)
		if ((id = variable_assign(s, line)) != NOPTS)
			origin[id] = path;
	explicit_bzero(text, sizeof(text));
}

void
variables_warn_unused(const char *interface, const struct sources *used)
{
	const char *origin[NOPTS] = {0};
	struct settings service = {0};
	enum opt_id id;

	variables_read(SERVICE_ENV_FILE, &service, origin);
	variables_read(
	    pool_printf(DEF_ADMIN_DIR "/%s.env", interface), &service, origin);
	for (id = 0; id < NOPTS; id++)
		if (service.value[id] != NULL && opt_is_setting(id) &&
		    !opt_gives_key(id) && sources_value(used, id) == NULL)
			log_warnx("%s sets %s, but only the service reads that "
				  "file; move the setting to %s",
			    origin[id], opts[id].name, used->file.path);
}
