#ifndef WESHER_NET_LISTENER_H
#define WESHER_NET_LISTENER_H

#include <sys/socket.h>

#include <event2/event.h>
#include <event2/event_struct.h>

#define LISTENER_REST 100 /* ms without accepting after an error */

/* Takes fd, which does not block. */
typedef void listener_fn(int fd, const struct sockaddr *from, socklen_t len);

struct listener {
	struct event accept, resume;
	listener_fn *accepted;
};

/* fd listens and does not block; it stays the caller's. 0, or -1. */
int listener_start(
    struct listener *l, struct event_base *base, int fd, listener_fn *accepted);
/* New connections wait in the kernel's backlog until listener_resume(). */
void listener_stop(struct listener *l);
void listener_resume(struct listener *l);

#endif
