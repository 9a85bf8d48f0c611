/* Connections that carry more than one stream, on loopback. */
#include "wesher/gossip/net/net_int.h"
#include "regress/unit/rig/net.h"

#include "regress/unit/rig/refusals.h"

static struct ipport
address_of(int listener)
{
	struct sockaddr_storage ss;
	socklen_t len = sizeof(ss);
	struct ipport at;

	assert_int_equal(getsockname(listener, (struct sockaddr *)&ss, &len),
	    0);
	assert_int_equal(ipport_from_sockaddr((struct sockaddr *)&ss, len, &at),
	    0);
	return at;
}

static void
ask(int listener)
{
	const struct ipport to = address_of(listener);

	w.replysize = 10;
	net_stream(1, &to, (const uint8_t *)"\006x", 2);
}

static uint64_t
connections_for_streams(unsigned n)
{
	const uint64_t before = net_counters()->streams_in;

	while (n-- > 0) {
		ask(w.tcp);
		until(&w.replies, w.replies + 1);
	}
	return net_counters()->streams_in - before;
}

static void
a_join_needs_one_connection(void **state)
{
	(void)state;
	w.is_joining = true;
	assert_int_equal(connections_for_streams(3), 1);
	assert_int_equal(w.requests, 3);
}

static void
a_member_keeps_none_and_its_close_is_no_refusal(void **state)
{
	const uint64_t refusals = count_refusals();

	(void)state;
	assert_int_equal(connections_for_streams(3), 3);
	turn(50);
	assert_int_equal(stream_limit_accepted(stream_limits()), 0);
	assert_int_equal(count_refusals(), refusals);
}

static void
a_stream_takes_a_connection_made_in_advance(void **state)
{
	const struct ipport to = address_of(w.tcp);

	(void)state;
	net_preconnect(&to);
	turn(50);
	assert_int_equal(connections_for_streams(1), 0);
}

static void
a_second_request_must_have_the_key_too(void **state)
{
	const int fd = tcp_to_us();
	uint8_t out[256], in[256];
	size_t n = block(w.cipher, "\000ping", 5, out);

	(void)state;
	w.replysize = 10;
	assert_int_equal(write(fd, out, n), n);
	assert_int_not_equal(read_all(fd, in, sizeof(in)), 0);
	n = block(w.stranger, "\000ping", 5, out);
	assert_int_equal(write(fd, out, n), n);
	assert_int_equal(read_all(fd, in, sizeof(in)), 0);
	assert_int_equal(w.requests, 1);
	close(fd);
}

static int
listen_with_backlog(int backlog)
{
	const struct sockaddr_in any = {
	    .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);

	assert_int_equal(bind(fd, (const struct sockaddr *)&any, sizeof(any)),
	    0);
	assert_int_equal(listen(fd, backlog), 0);
	return fd;
}

static int
accept_next(int listener)
{
	int fd = -1, i;

	for (i = 0; i < WAIT_MS && fd == -1; i++) {
		turn(1);
		fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
	}
	assert_int_not_equal(fd, -1);
	return fd;
}

static void
answer_on(int fd)
{
	static const uint8_t ack[] = {MSG_ACK, 0};
	uint8_t b[256];
	size_t n;

	assert_int_not_equal(read_all(fd, b, sizeof(b)), 0);
	n = block(w.cipher, ack, sizeof(ack), b);
	assert_int_equal(write(fd, b, n), n);
	until(&w.replies, w.replies + 1);
}

/* Go wesher closes a connection after its answer. */
static void
a_request_on_a_closed_spare_is_repeated(void **state)
{
	const int listener = listen_with_backlog(4);
	int fd;

	(void)state;
	w.is_joining = true;
	ask(listener);
	answer_on(fd = accept_next(listener));
	ask(listener);
	close(fd);
	answer_on(fd = accept_next(listener));
	assert_int_equal(w.failures, 0);
	close(fd);
	close(listener);
}

/* A full backlog drops the second SYN. */
static void
a_stream_whose_syn_is_lost_takes_the_spare(void **state)
{
	const int listener = listen_with_backlog(0);
	const struct ipport to = address_of(listener);
	int fd;

	(void)state;
	net_preconnect(&to);
	ask(listener);
	answer_on(fd = accept_next(listener));
	close(fd);
	close(listener);
}

static void
idle_connections_give_way_first(void **state)
{
	static struct limited_stream u[STREAMS_MAX + 1];
	const struct ipaddr from = {4, {192, 0, 2, 1}};
	struct stream_limit l;
	unsigned i;

	(void)state;
	stream_limit_init(&l);
	stream_limit_add(&l, &u[0], STREAM_STRANGER, &from);
	for (i = 1; i < STREAMS_MAX; i++)
		stream_limit_add(&l, &u[i], STREAM_IDLE, &from);
	stream_limit_add(&l, &u[STREAMS_MAX], STREAM_STRANGER, &from);
	assert_ptr_equal(stream_limit_excess(&l, &u[STREAMS_MAX]), &u[1]);
}

int
main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
	    T(a_join_needs_one_connection),
	    T(a_member_keeps_none_and_its_close_is_no_refusal),
	    T(a_stream_takes_a_connection_made_in_advance),
	    T(a_second_request_must_have_the_key_too),
	    T(a_request_on_a_closed_spare_is_repeated),
	    T(a_stream_whose_syn_is_lost_takes_the_spare),
	    cmocka_unit_test(idle_connections_give_way_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
