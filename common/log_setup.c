/* The log functions that only the command and its children call. wesher-policy does
 * not link this file: it takes over the settings that the command has found. */
#include <sys/stat.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log_int.h"

/* JOURNAL_STREAM identifies the journal's stream, but fd may have been
 * redirected since. */
static bool
is_journal(int fd)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char own[48];
	struct stat st;

	if (stream == NULL || fstat(fd, &st) == -1)
		return false;
	snprintf(own, sizeof(own), "%ju:%ju", (uintmax_t)st.st_dev,
	    (uintmax_t)st.st_ino);
	return strcmp(own, stream) == 0;
}

void
log_init(enum log_dest d, enum log_level level, const char *t, int fd)
{
	log_settings.dest = d;
	log_settings.level = level;
	log_settings.tag = t;
	log_settings.pipefd = fd;
	if (d == LOG_D_STDERR || d == LOG_D_PLAIN)
		log_settings.uses_journal = is_journal(STDERR_FILENO);
}

void
log_level_set(enum log_level level)
{
	log_settings.level = level;
}

const char *
log_level_name(enum log_level level)
{
	return log_level_names[level];
}

uint64_t
log_suppressed_count(void)
{
	return log_repeat.held;
}

void
log_sink(void (*fn)(enum log_level, const char *, const char *))
{
	log_settings.sink = fn;
}

enum log_level
log_level_get(void)
{
	return log_settings.level;
}

void
log_never_block(void)
{
	log_settings.never_blocks = true;
}
