/*
 * Spare TCP connections of the gossip process. The steps of a join follow each other at once,
 * and each new connection would cost a round trip, or a second if its SYN is lost.
 */
#include <unistd.h>

#include "common/sys/sys.h"
#include "wesher/gossip/net/net_int.h"

struct spare {
	struct event ev;
	struct ipport to; /* port 0: the entry is free */
	struct ipaddr source; /* of the route to that address */
	bool is_connected;
};

static struct {
	struct event_base *base;
	void (*ready)(const struct ipport *to);
	struct spare list[SPARES_MAX];
} spares;

static int
release(struct spare *s)
{
	s->to.port = 0;
	event_del(&s->ev);
	return event_get_fd(&s->ev);
}

/* A failure makes the socket readable, as a close by the peer does. */
static void
on_spare_event(evutil_socket_t fd, short what, void *arg)
{
	struct spare *s = arg;
	const struct ipport to = s->to;

	(void)release(s);
	if (what == EV_WRITE)
		spare_keep(fd, &to, true);
	else
		close(fd);
}

void
spare_keep(int fd, const struct ipport *to, bool is_connected)
{
	struct spare *s = spares.list;

	while (s < spares.list + SPARES_MAX && s->to.port != 0)
		s++;
	if (s == spares.list + SPARES_MAX) {
		close(fd);
		return;
	}
	s->to = *to;
	s->source = net_source(to);
	s->is_connected = is_connected;
	(void)event_assign(&s->ev, spares.base, fd,
	    is_connected ? EV_READ : EV_READ | EV_WRITE, on_spare_event, s);
	event_add(&s->ev, &(struct timeval){.tv_sec = SPARE_TIMEOUT_S});
	if (is_connected)
		spares.ready(to);
}

int
spare_take(const struct ipport *to)
{
	struct ipaddr source;
	struct spare *s;

	for (s = spares.list; s < spares.list + SPARES_MAX; s++) {
		if (s->to.port == 0 || !s->is_connected ||
		    ipport_cmp(&s->to, to) != 0)
			continue;
		/* A connection from a former network would never be answered. */
		source = net_source(to);
		if (ipaddr_eq(&source, &s->source))
			return release(s);
	}
	return -1;
}

void
spares_start(struct event_base *base, void (*ready)(const struct ipport *to))
{
	spares.base = base;
	spares.ready = ready;
}

void
spares_stop(void)
{
	struct spare *s;

	for (s = spares.list; s < spares.list + SPARES_MAX; s++)
		if (s->to.port != 0)
			close(release(s));
}
