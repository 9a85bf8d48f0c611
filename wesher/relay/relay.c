/* The gossip process's side of the relay. */
#include <sys/socket.h>

#include <errno.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include <event2/event.h>
#include <event2/event_struct.h>

#include "common/sys/sys.h"
#include "wesher/relay/relay_int.h"

static struct {
	struct event readable;
	int sock;
	relay_fn *fn;
} r = {.sock = -1};

static void
on_report(evutil_socket_t fd, short what, void *arg)
{
	static struct relay_counters c;
	const size_t head = offsetof(struct relay_counters, pair);
	ssize_t n = seqpacket_recv(fd, &c, sizeof(c));

	(void)what;
	(void)arg;
	if (n == -1 && errno == EAGAIN)
		return;
	if (n >= (ssize_t)head && c.npairs <= RELAY_PORTS_MAX &&
	    (size_t)n == head + c.npairs * sizeof(c.pair[0])) {
		r.fn(&c);
		return;
	}
	relay_stop();
	r.fn(NULL);
}

int
relay_start(struct event_base *base, int sock, relay_fn *fn)
{
	r.sock = sock;
	r.fn = fn;
	if (event_assign(&r.readable, base, sock, EV_READ | EV_PERSIST,
		on_report, NULL) == -1)
		return -1;
	return event_add(&r.readable, NULL);
}

void
relay_stop(void)
{
	if (r.sock == -1)
		return;
	event_del(&r.readable);
	close(r.sock);
	r.sock = -1;
}

int
relay_send_request(const struct relay_request *req)
{
	struct relay_request copy;

	/* The padding of req may hold stack bytes, which the relay must not see. */
	memset(&copy, 0, sizeof(copy));
	copy.port = req->port;
	copy.verb = req->verb;
	copy.side[0] = req->side[0];
	copy.side[1] = req->side[1];
	copy.pause_ms = req->pause_ms;
	memcpy(copy.punch, req->punch, sizeof(copy.punch));
	return seqpacket_send(r.sock, &copy, sizeof(copy));
}
