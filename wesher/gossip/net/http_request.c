/*
 * Reads the head of an HTTP/1 request for the metrics server, in the gossip
 * process. Anyone who can connect chooses the bytes, so nothing is allocated,
 * copied or logged. A connection carries one request, and a request with a body
 * is refused. So nothing after the head is ever parsed.
 */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "wesher/gossip/net/net_int.h"

struct span {
	const char *p;
	size_t len;
};

/* Remove a prefix, which may be in upper or lower case. */
static bool
skip_prefix(struct span *s, const char *prefix)
{
	size_t n = strlen(prefix);

	if (s->len < n || strncasecmp(s->p, prefix, n) != 0)
		return false;
	s->p += n;
	s->len -= n;
	return true;
}

static bool
is_one_of(char c, const char *set)
{
	return c != '\0' && strchr(set, c) != NULL;
}

/* Remove and return the text before the first character that is in `stop`. */
static struct span
take_until(struct span *s, const char *stop)
{
	struct span taken = {s->p, 0};

	while (taken.len < s->len && !is_one_of(s->p[taken.len], stop))
		taken.len++;
	s->p += taken.len;
	s->len -= taken.len;
	return taken;
}

static void
trim_end(struct span *s, const char *set)
{
	while (s->len > 0 && is_one_of(s->p[s->len - 1], set))
		s->len--;
}

static bool
equals(struct span s, const char *text)
{
	return s.len == strlen(text) && memcmp(s.p, text, s.len) == 0;
}

/* Returns false if the line is incomplete. A bare LF ends it too (RFC 9112,
 * 2.2). */
static bool
take_line(struct span *s, struct span *line)
{
	const char *end = memchr(s->p, '\n', s->len);

	if (end == NULL)
		return false;
	*line = (struct span){s->p, (size_t)(end - s->p)};
	s->p = end + 1;
	s->len -= line->len + 1;
	trim_end(line, "\r");
	return true;
}

/* The target may be a whole URL (3.2.2). Its host is ignored, as Host: is. */
static struct span
target_path(struct span target)
{
	if (skip_prefix(&target, "http://") || skip_prefix(&target, "https://"))
		(void)take_until(&target, "/?#");
	return take_until(&target, "?#");
}

static enum http_status
request_line_status(struct span line, const char *path, bool *http10)
{
	static const char version[] = " HTTP/1.";
	const size_t n = sizeof(version) - 1;
	struct span method = take_until(&line, " ");
	const char *tail;

	trim_end(&line, " ");
	/* The version is followed by one digit. */
	if (method.len == 0 || !skip_prefix(&line, " ") || line.len <= n + 1)
		return HTTP_BAD_REQUEST;
	line.len -= n + 1;
	tail = line.p + line.len;
	if (memcmp(tail, version, n) != 0 || !isdigit((unsigned char)tail[n]))
		return HTTP_BAD_REQUEST;
	*http10 = tail[n] == '0';
	if (!equals(target_path(line), path))
		return HTTP_NOT_FOUND;
	return equals(method, "GET") ? HTTP_OK : HTTP_METHOD_NOT_ALLOWED;
}

static bool
announces_body(struct span field)
{
	if (!skip_prefix(&field, "Content-Length:"))
		return skip_prefix(&field, "Transfer-Encoding:");
	trim_end(&field, "0 \t");
	return field.len != 0;
}

enum http_status
http_request_status(const char *buf, size_t len, const char *path, bool *http10)
{
	const enum http_status unfinished =
	    len < HTTP_HEAD_MAX ? HTTP_INCOMPLETE : HTTP_BAD_REQUEST;
	struct span rest = {buf, len < HTTP_HEAD_MAX ? len : HTTP_HEAD_MAX};
	struct span line;
	enum http_status status;
	bool first, folded;

	*http10 = false;
	if (!take_line(&rest, &line))
		return unfinished;
	status = request_line_status(line, path, http10);
	if (status == HTTP_BAD_REQUEST)
		return status;
	for (first = true; take_line(&rest, &line); first = false) {
		if (line.len == 0)
			return status;
		/* A folded line continues the field before it (5.2). */
		folded = is_one_of(line.p[0], " \t");
		if (folded ? first : memchr(line.p, ':', line.len) == NULL)
			return HTTP_BAD_REQUEST;
		if (announces_body(line))
			status = HTTP_CONTENT_TOO_LARGE;
	}
	return unfinished;
}

const char *
http_reason(enum http_status status)
{
	switch (status) {
	case HTTP_OK:
		return "OK";
	case HTTP_NOT_FOUND:
		return "Not Found";
	case HTTP_METHOD_NOT_ALLOWED:
		return "Method Not Allowed";
	case HTTP_CONTENT_TOO_LARGE:
		return "Content Too Large";
	case HTTP_UNAVAILABLE:
		return "Service Unavailable";
	default:
		return "Bad Request";
	}
}
