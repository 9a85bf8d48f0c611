/*
 * The metrics server of the gossip process. It answers one request on each
 * connection and closes it. The operator chooses by the address who can connect.
 * Clients are hostile nevertheless. They cost at most METRICS_CLIENTS
 * connections of METRICS_TIME seconds each, and one page a second. Further
 * clients wait in the kernel's backlog.
 */
#include <sys/queue.h>
#include <sys/uio.h>

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/sys/sys.h"
#include "wesher/gossip/gossip_int.h"
#include "wesher/net/net.h"

#define METRICS_TIME 10 /* seconds for a whole connection */

#define METRICS_FRESH 5 /* seconds between reads of the kernel's counters */

#define REFRESH_TIMEOUT 1 /* second to wait for the kernel's counters */
#define PAGE_LIFETIME	1 /* second in which all clients get the same page */

/* Shared by all clients that receive it. */
struct page {
	char *text;
	size_t len;
	unsigned refs;
};

struct client {
	LIST_ENTRY(client) entry;
	int fd;
	struct event io, deadline;
	bool http10;
	bool waiting; /* for the kernel's counters */
	struct page *page; /* the answer's body, or NULL */
	struct iovec unsent[2]; /* of the answer's head and body */
	size_t received;
	char head[HTTP_HEAD_MAX]; /* of the request, then of the answer */
};

static struct {
	struct metrics_config cfg;
	bool running;
	struct listener listener;
	struct event ev_refresh, ev_stale;
	LIST_HEAD(, client) clients;
	unsigned nclients;
	struct page *page; /* NULL once it is stale */
	int64_t fresh_at; /* when the counters came */
} mx;

static void
page_unref(struct page *p)
{
	if (p == NULL || --p->refs > 0)
		return;
	free(p->text);
	free(p);
}

/* A large mesh has megabytes of metrics, and the next scrape may be far. */
static void
on_stale(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	(void)arg;
	page_unref(mx.page);
	mx.page = NULL;
}

/* A new reference to the page of this second; NULL when out of memory. */
static struct page *
page_ref(void)
{
	const struct timeval tv = {.tv_sec = PAGE_LIFETIME};
	struct page *p = mx.page;

	if (p == NULL) {
		if ((p = calloc(1, sizeof(*p))) == NULL ||
		    (p->text = mx.cfg.page(&p->len)) == NULL) {
			free(p);
			return NULL;
		}
		p->refs = 1;
		mx.page = p;
		evtimer_add(&mx.ev_stale, &tv);
	}
	p->refs++;
	return p;
}

static void
client_free(struct client *c)
{
	event_del(&c->io);
	event_del(&c->deadline);
	/* With unread bytes, close(2) resets the connection and discards the
	 * end of the answer. */
	(void)!read(c->fd, c->head, sizeof(c->head));
	close(c->fd);
	page_unref(c->page);
	LIST_REMOVE(c, entry);
	free(c);
	if (mx.nclients-- == METRICS_CLIENTS)
		listener_resume(&mx.listener);
}

static void
on_deadline(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	client_free(arg);
}

static void
on_writable(evutil_socket_t fd, short what, void *arg)
{
	struct client *c = arg;
	ssize_t n = writev(fd, c->unsent, 2);
	struct iovec *v;
	size_t sent;

	(void)what;
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		return;
	for (v = c->unsent; n > 0; v++, n -= (ssize_t)sent) {
		sent = (size_t)n < v->iov_len ? (size_t)n : v->iov_len;
		v->iov_base = (char *)v->iov_base + sent;
		v->iov_len -= sent;
	}
	if (n == -1 || c->unsent[0].iov_len + c->unsent[1].iov_len == 0)
		client_free(c);
}

/* If the event cannot be added, the deadline ends the connection. */
static void
client_watch(struct client *c, short what, event_callback_fn fn)
{
	(void)event_assign(
	    &c->io, mx.cfg.base, c->fd, what | EV_PERSIST, fn, c);
	(void)event_add(&c->io, NULL);
}

static void
answer(struct client *c, enum http_status status)
{
	const char *field = "";
	int n;

	if (status == HTTP_OK && (c->page = page_ref()) == NULL)
		status = HTTP_UNAVAILABLE;
	if (status == HTTP_OK) {
		field = "Content-Type: text/plain; version=0.0.4; "
			"charset=utf-8\r\n";
		c->unsent[1] = (struct iovec){c->page->text, c->page->len};
	} else if (status == HTTP_METHOD_NOT_ALLOWED)
		field = "Allow: GET\r\n";
	n = snprintf(c->head, sizeof(c->head),
	    "HTTP/1.%d %d %s\r\nConnection: close\r\n%s"
	    "Content-Length: %zu\r\n\r\n",
	    c->http10 ? 0 : 1, (int)status, http_reason(status), field,
	    c->unsent[1].iov_len);
	c->unsent[0] = (struct iovec){c->head, (size_t)n};
	c->waiting = false;
	client_watch(c, EV_WRITE, on_writable);
}

void
metrics_refreshed(void)
{
	struct client *c;

	if (!mx.running)
		return;
	mx.fresh_at = clock_now();
	event_del(&mx.ev_refresh);
	LIST_FOREACH (c, &mx.clients, entry)
		if (c->waiting)
			answer(c, HTTP_OK);
}

static void
on_refresh_timeout(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	(void)arg;
	metrics_refreshed();
}

/* One request to the kernel serves all clients that wait. */
static void
await_counters(struct client *c)
{
	const struct timeval tv = {.tv_sec = REFRESH_TIMEOUT};

	c->waiting = true;
	if (evtimer_pending(&mx.ev_refresh, NULL))
		return;
	evtimer_add(&mx.ev_refresh, &tv);
	mx.cfg.refresh();
}

static void
on_readable(evutil_socket_t fd, short what, void *arg)
{
	struct client *c = arg;
	ssize_t n = read(
	    fd, c->head + c->received, sizeof(c->head) - c->received);
	enum http_status status;

	(void)what;
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0) {
		client_free(c);
		return;
	}
	c->received += (size_t)n;
	status = http_request_status(
	    c->head, c->received, "/metrics", &c->http10);
	if (status == HTTP_INCOMPLETE)
		return;
	event_del(&c->io);
	if (status == HTTP_OK &&
	    clock_now() - mx.fresh_at >= METRICS_FRESH * US_PER_S)
		await_counters(c);
	else
		answer(c, status);
}

static void
on_accept(int fd, const struct sockaddr *from, socklen_t len)
{
	const struct timeval tv = {.tv_sec = mx.cfg.client_ms / 1000,
	    .tv_usec = (suseconds_t)(mx.cfg.client_ms % 1000) * 1000};
	struct client *c = calloc(1, sizeof(*c));

	(void)from;
	(void)len;
	if (c == NULL ||
	    evtimer_assign(&c->deadline, mx.cfg.base, on_deadline, c) == -1 ||
	    evtimer_add(&c->deadline, &tv) == -1) {
		free(c);
		close(fd);
		return;
	}
	c->fd = fd;
	client_watch(c, EV_READ, on_readable);
	LIST_INSERT_HEAD(&mx.clients, c, entry);
	if (++mx.nclients == METRICS_CLIENTS)
		listener_stop(&mx.listener);
}

int
metrics_start(const struct metrics_config *cfg)
{
	memset(&mx, 0, sizeof(mx));
	mx.cfg = *cfg;
	if (cfg->client_ms == 0)
		mx.cfg.client_ms = METRICS_TIME * 1000;
	mx.fresh_at = clock_now() - METRICS_FRESH * US_PER_S;
	(void)evtimer_assign(
	    &mx.ev_refresh, cfg->base, on_refresh_timeout, NULL);
	(void)evtimer_assign(&mx.ev_stale, cfg->base, on_stale, NULL);
	if (listener_start(&mx.listener, cfg->base, cfg->fd, on_accept) == -1)
		return -1;
	mx.running = true;
	return 0;
}

void
metrics_stop(void)
{
	struct client *c, *next;

	if (!mx.running)
		return;
	mx.running = false;
	LIST_FOREACH_SAFE (c, &mx.clients, entry, next)
		client_free(c);
	listener_stop(&mx.listener);
	event_del(&mx.ev_refresh);
	event_del(&mx.ev_stale);
	page_unref(mx.page);
	mx.page = NULL;
}
