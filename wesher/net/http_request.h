#ifndef WESHER_NET_HTTP_REQUEST_H
#define WESHER_NET_HTTP_REQUEST_H

#include <stdbool.h>
#include <stddef.h>

#define HTTP_HEAD_MAX 4096 /* bytes of a request line and its header fields */

enum http_status {
	HTTP_INCOMPLETE = 0,
	HTTP_OK = 200,
	HTTP_BAD_REQUEST = 400,
	HTTP_NOT_FOUND = 404,
	HTTP_METHOD_NOT_ALLOWED = 405,
	HTTP_CONTENT_TOO_LARGE = 413,
	HTTP_UNAVAILABLE = 503,
};

/*
 * The status with which a server that has only GET of this path answers the
 * first len bytes of a connection (RFC 9112). HTTP_INCOMPLETE asks for more
 * bytes; it is never returned for HTTP_HEAD_MAX bytes or more. *http10 says
 * whether the request line is one of HTTP/1.0.
 */
enum http_status http_request_status(
    const char *buf, size_t len, const char *path, bool *http10);

/* The reason phrase of a status line. */
const char *http_reason(enum http_status status);

#endif
