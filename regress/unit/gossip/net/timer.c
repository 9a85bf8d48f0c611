/* The gossip process's timer, while a socket is always readable. */
#include <sys/epoll.h>
#include <sys/socket.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include <event2/event.h>

#include "common/sys/sys.h"
#include "wesher/gossip/net/net.h"

#define PACKETS 1000

static struct event_base *base;
static struct timer tick;
static unsigned ticks, packets;
static int64_t in_us; /* the time to which a packet sets the timer */
static int sv[2];
static unsigned waits;

/* Replaces libc's function for libevent. */
int
epoll_wait(int fd, struct epoll_event *ev, int n, int timeout)
{
	waits++;
	return epoll_pwait(fd, ev, n, timeout, NULL);
}

static void
on_time(void)
{
	ticks++;
	if (packets == 0)
		event_base_loopbreak(base);
}

/* Each packet is followed by the next and sets the timer. */
static void
on_packet(evutil_socket_t fd, short what, void *arg)
{
	char c;

	(void)what;
	(void)arg;
	assert_int_equal(read(fd, &c, 1), 1);
	if (++packets == PACKETS) {
		event_base_loopbreak(base);
		return;
	}
	assert_int_equal(write(sv[1], &c, 1), 1);
	timer_in(&tick, in_us);
}

static unsigned
flood(int64_t us)
{
	struct event *ev;

	ticks = packets = 0;
	in_us = us;
	ev = event_new(base, sv[0], EV_READ | EV_PERSIST, on_packet, NULL);
	assert_non_null(ev);
	assert_int_equal(event_add(ev, NULL), 0);
	assert_int_equal(write(sv[1], "", 1), 1);
	event_base_dispatch(base);
	event_free(ev);
	return ticks;
}

static void
a_due_timer_is_not_put_off(void **state)
{
	(void)state;
	assert_true(flood(0) > PACKETS / 4);
}

static void
a_timer_that_is_not_due_waits(void **state)
{
	(void)state;
	assert_int_equal(flood(3600 * US_PER_S), 0);
	timer_in(&tick, 0);
	assert_int_equal(flood(NEVER), 0);
}

static void
the_timer_runs_without_a_socket(void **state)
{
	(void)state;
	ticks = packets = 0;
	timer_in(&tick, 3600 * US_PER_S);
	timer_in(&tick, 1000);
	event_base_dispatch(base);
	assert_int_equal(ticks, 1);
	timer_in(&tick, -5);
	event_base_dispatch(base);
	assert_int_equal(ticks, 2);
	/* The timer is off, and there is nothing else to wait for. */
	timer_in(&tick, 0);
	timer_in(&tick, NEVER);
	event_base_dispatch(base);
	assert_int_equal(ticks, 2);
}

/* This host was late: an ack that waits in the socket was in time. */
static void
waiting_packets_come_before_the_timer(void **state)
{
	int i;

	(void)state;
	for (i = 0; i < 10; i++) {
		timer_in(&tick, 1000);
		usleep(5000);
		assert_int_equal(flood(3600 * US_PER_S), 0);
	}
}

/* The same, with the timer's event first. */
static void
a_timer_that_was_set_again_waits(void **state)
{
	struct event *ev;

	(void)state;
	ticks = packets = 0;
	in_us = 3600 * US_PER_S;
	ev = event_new(base, sv[0], EV_READ | EV_PERSIST, on_packet, NULL);
	assert_non_null(ev);
	assert_int_equal(event_add(ev, NULL), 0);
	assert_int_equal(write(sv[1], "", 1), 1);
	timer_in(&tick, 1000);
	usleep(5000);
	event_base_loop(base, EVLOOP_NONBLOCK);
	event_base_loop(base, EVLOOP_NONBLOCK);
	assert_true(packets > 0);
	assert_int_equal(ticks, 0);
	event_free(ev);
}

/* It must not wake too early and sleep again. */
static void
it_wakes_once(void **state)
{
	int64_t start = clock_now();
	unsigned i;

	(void)state;
	waits = 0;
	packets = 0;
	for (i = 1; i <= 20; i++) {
		timer_in(&tick, 1000 * i + 317);
		event_base_dispatch(base);
	}
	assert_int_equal(waits, 20);
	assert_true(clock_now() - start >= 1000 * 210 + 20 * 317);
}

static int
setup(void **state)
{
	(void)state;
	base = event_base_new();
	return base == NULL || timer_init(&tick, base, on_time) == -1 ||
		       socketpair(AF_UNIX, SOCK_DGRAM, 0, sv) == -1
		   ? -1
		   : 0;
}

static int
teardown(void **state)
{
	(void)state;
	timer_stop(&tick);
	close(sv[0]);
	close(sv[1]);
	event_base_free(base);
	return 0;
}

static void
libevent_uses_the_same_clock(void **state)
{
	(void)state;
	assert_true(timer_same_timeval(base));
}

int
main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
	    T(libevent_uses_the_same_clock),
	    T(a_due_timer_is_not_put_off),
	    T(a_timer_that_is_not_due_waits),
	    T(the_timer_runs_without_a_socket),
	    T(waiting_packets_come_before_the_timer),
	    T(a_timer_that_was_set_again_waits),
	    T(it_wakes_once),
	};

	return cmocka_run_group_tests_name("tick", tests, NULL, NULL);
}
