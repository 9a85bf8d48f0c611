/*
 * The gossip process's end of the boundary. wesher-priv is trusted. A record of
 * the wrong size means that the two programs have different versions: both end,
 * and the tunnels stay.
 */
#include <sys/queue.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <event2/event.h>
#include <event2/event_struct.h>

#include "common/log.h"
#include "common/sys/sys.h"
#include "wesher/net/net_int.h"

#define RECORDS_PER_WAKE 256

struct queued {
	STAILQ_ENTRY(queued) entry;
	size_t len;
	union priv_msg m;
};
STAILQ_HEAD(queue, queued);

static struct {
	struct priv_client_handler h;
	struct event ev_read, ev_write;
	struct queue queue;
	uint32_t seq;
	int fd;
} pc;

static void
dispatch(const union priv_msg *m)
{
	switch (m->h.type) {
	case PRIV_HELLO:
		pc.h.hello(&m->hello);
		break;
	case PRIV_NET:
		pc.h.net(&m->net);
		break;
	case PRIV_RESULT:
		pc.h.result(&m->result);
		break;
	case PRIV_STAT:
		pc.h.stat(&m->stat);
		break;
	case PRIV_KEPT:
		pc.h.kept(&m->route);
		break;
	case PRIV_LEAVE:
		pc.h.leave();
		break;
	case PRIV_STOP:
		pc.h.stop();
		break;
	default:
		pc.h.gone("unexpected record from wesher-priv");
	}
}

static void
on_read(evutil_socket_t fd, short what, void *arg)
{
	union priv_msg m;
	ssize_t n;
	int i;

	(void)what;
	(void)arg;
	for (i = 0; i < RECORDS_PER_WAKE; i++) {
		n = seqpacket_recv(fd, &m, sizeof(m));
		if (n == -1 && (errno == EAGAIN || errno == EINTR))
			return;
		if (n <= 0) {
			pc.h.gone(
			    n == 0 ? "wesher-priv has ended" : strerror(errno));
			return;
		}
		if ((size_t)n < sizeof(m.h) ||
		    (size_t)n != priv_type_size(m.h.type)) {
			pc.h.gone("record of the wrong size from wesher-priv: "
				  "install both programs in one version");
			return;
		}
		dispatch(&m);
	}
}

static void
flush(void)
{
	struct queued *q;

	while ((q = STAILQ_FIRST(&pc.queue)) != NULL) {
		if (seqpacket_send(pc.fd, &q->m, q->len) == -1) {
			/* Other errors: on_read() will see end of file. */
			if (errno == EAGAIN)
				event_add(&pc.ev_write, NULL);
			return;
		}
		STAILQ_REMOVE_HEAD(&pc.queue, entry);
		free(q);
	}
}

static void
on_write(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	(void)arg;
	flush();
}

uint32_t
priv_request(union priv_msg *m, enum priv_type type)
{
	struct queued *q = malloc(sizeof(*q));

	if (q == NULL) {
		log_warn("request to wesher-priv");
		return 0;
	}
	if (++pc.seq == 0)
		pc.seq = 1;
	m->h = (struct priv_hdr){.type = (uint16_t)type, .seq = pc.seq};
	q->m = *m;
	q->len = priv_type_size(type);
	STAILQ_INSERT_TAIL(&pc.queue, q, entry);
	flush();
	return m->h.seq;
}

int
priv_client_start(
    struct event_base *base, int fd, const struct priv_client_handler *h)
{
	pc.h = *h;
	pc.fd = fd;
	STAILQ_INIT(&pc.queue);
	if (evutil_make_socket_nonblocking(fd) == -1 ||
	    event_assign(&pc.ev_read, base, fd, EV_READ | EV_PERSIST, on_read,
		NULL) == -1 ||
	    event_assign(&pc.ev_write, base, fd, EV_WRITE, on_write, NULL) ==
		-1)
		return -1;
	return event_add(&pc.ev_read, NULL);
}
