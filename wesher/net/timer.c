/*
 * The timer of the gossip process. It uses CLOCK_BOOTTIME, so that time counts
 * while the host is suspended.
 */
#include <sys/timerfd.h>

#include <string.h>
#include <unistd.h>

#include <event2/event.h>

#include "common/sys/sys.h"
#include "wesher/net/net_int.h"

static void
on_time(evutil_socket_t fd, short what, void *arg)
{
	struct timer *t = arg;
	uint64_t times;

	(void)what;
	/* EAGAIN: the timer was set again meanwhile. */
	if (read(fd, &times, sizeof(times)) != sizeof(times))
		return;
	t->come = true;
	event_active(&t->late, EV_TIMEOUT, 0);
}

static void
on_late(evutil_socket_t fd, short what, void *arg)
{
	struct timer *t = arg;

	(void)fd;
	(void)what;
	t->come = t->overdue = false;
	t->run();
}

bool
timer_same_timeval(struct event_base *base)
{
	union {
		struct timeval tv;
		uint8_t b[32]; /* room for the larger one */
	} now;
	size_t i;

	memset(&now, 0xff, sizeof(now));
	if (event_base_gettimeofday_cached(base, &now.tv) == -1 ||
	    now.tv.tv_usec < 0)
		return false;
	for (i = sizeof(now.tv); i < sizeof(now); i++)
		if (now.b[i] != 0xff)
			return false;
	return true;
}

int
timer_init(struct timer *t, struct event_base *base, void (*run)(void))
{
	t->waits = t->come = t->overdue = false;
	t->run = run;
	t->fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
	if (t->fd == -1)
		return -1;
	if (event_assign(&t->late, base, -1, 0, on_late, t) == -1)
		return -1;
	return event_assign(
	    &t->ev, base, t->fd, EV_READ | EV_PERSIST, on_time, t);
}

void
timer_stop(struct timer *t)
{
	event_del(&t->ev);
	event_del(&t->late);
	close(t->fd);
}

void
timer_in(struct timer *t, int64_t us)
{
	struct itimerspec its = {.it_interval = {0, 0}};

	if (us <= 0 && (t->overdue || t->come))
		return;
	t->overdue = us <= 0;
	if (t->come)
		event_del(&t->late);
	t->come = false;
	if (us != NEVER) {
		us = us > 0 ? us : 0;
		its.it_value.tv_sec = (time_t)(us / US_PER_S);
		/* 0 would switch it off. */
		its.it_value.tv_nsec = (long)(us % US_PER_S) * 1000 + 1;
	}
	(void)timerfd_settime(t->fd, 0, &its, NULL);
	/* The event loop ends when no event is added, so add only a running timer. */
	if (t->waits != (us != NEVER))
		(void)(t->waits ? event_del(&t->ev) : event_add(&t->ev, NULL));
	t->waits = us != NEVER;
}
