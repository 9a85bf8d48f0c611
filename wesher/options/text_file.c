/*
 * The operator's command reads a secret from a file. That may be anything (a pipe, a
 * directory, gigabytes), and an editor, a shell, a mail or PowerShell wrote it.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "wesher/lib/lib.h"
#include "wesher/options/options_int.h"

/* The lines of one paste come faster than this (ms). */
#define PASTE_PAUSE 300

/* An empty line ends the input in any case. */
static bool
paste_has_ended(int fd, char *buf, size_t len, bool (*is_cut)(const char *))
{
	struct pollfd more = {.fd = fd, .events = POLLIN};

	buf[len] = '\0';
	return buf[len - 1] == '\n' && poll(&more, 1, PASTE_PAUSE) == 0 &&
	       (is_cut == NULL || (len > 1 && buf[len - 2] == '\n') ||
		   !is_cut(buf));
}

ssize_t
saved_bytes_read(
    int fd, char *buf, size_t max, bool (*is_cut)(const char *text))
{
	const bool terminal = isatty(fd) == 1;
	size_t len = 0;
	ssize_t n;

	while (len < max && (n = read(fd, buf + len, max - len)) != 0) {
		if (n == -1 && errno == EINTR)
			continue;
		if (n == -1)
			return -1;
		len += (size_t)n;
		if (terminal && paste_has_ended(fd, buf, len, is_cut))
			break;
	}
	return (ssize_t)len;
}

bool
saved_text_decode(char *buf, size_t len, size_t max)
{
	len = text_to_utf8(buf, len, SAVED_TEXT_SIZE(max) - 1);
	buf[len] = '\0';
	return strlen(buf) == len;
}

int
saved_text_read(
    const char *file, char *buf, size_t max, bool (*is_cut)(const char *text))
{
	const bool input = strcmp(file, "-") == 0;
	const int fd = input ? STDIN_FILENO
			     : open(file, O_RDONLY | O_NOCTTY | O_CLOEXEC);
	ssize_t n;
	int error;

	if (fd == -1)
		return -1;
	n = saved_bytes_read(fd, buf, max, is_cut);
	error = n == -1 ? errno : (size_t)n == max ? EFBIG : 0;
	if (error == 0 && !saved_text_decode(buf, (size_t)n, max))
		error = EILSEQ;
	if (!input)
		close(fd);
	errno = error;
	return error == 0 ? 0 : -1;
}

const char *
saved_text_error(int error)
{
	if (error == EFBIG)
		return "it is too large";
	return error == EILSEQ ? "it is not text" : strerror(error);
}

char *
saved_text_strip(char *s)
{
	static const char *const around[] = {" ", "\t", "\"", "'", "`", ",",
	    ";", "\342\200\230", "\342\200\231", "\342\200\234", "\342\200\235",
	    "\302\240", "\342\200\213"};
	size_t i = 0, n, len = strlen(s);

	while (i < sizeof(around) / sizeof(around[0])) {
		n = strlen(around[i++]);
		if (len < n)
			continue;
		if (strncmp(s, around[i - 1], n) == 0)
			s += n;
		else if (strcmp(s + len - n, around[i - 1]) == 0)
			s[len - n] = '\0';
		else
			continue;
		len -= n;
		i = 0;
	}
	return s;
}

char *
saved_text_after(char *text, const char *head)
{
	const char *line = text, *end, *p;
	size_t len = 0;

	for (; *line != '\0'; line = end + (*end != '\0')) {
		end = line + strcspn(line, "\r\n");
		p = line + strspn(line, " \t>");
		for (p = *p == '#' ? end : p; p < end; p++)
			/* Bytes beyond ASCII are blanks of a word processor. */
			if ((unsigned char)*p > ' ' &&
			    (unsigned char)*p < 0x80 && *p != '\\')
				text[len++] = *p;
	}
	memset(text + len, 0, (size_t)(line - text) - len);
	text = strstr(text, head);
	return text == NULL ? NULL : text + strlen(head);
}
