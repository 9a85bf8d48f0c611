/* The client of the control socket: its limits of size and time, and its errors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "wesher/command/client/client.h"

/* A server that reads one line, writes len bytes, and may close. */
struct server {
	int fd;
	size_t len;
	bool hang;
	char line[64];
};

static void *
serve(void *arg)
{
	struct server *s = arg;
	char buf[4096];
	size_t n;
	ssize_t w;

	w = read(s->fd, s->line, sizeof(s->line) - 1);
	s->line[w > 0 ? w : 0] = '\0';
	memset(buf, 'x', sizeof(buf));
	for (n = 0; n < s->len; n += (size_t)w) {
		size_t part = s->len - n < sizeof(buf) ? s->len - n
						       : sizeof(buf);

		w = send(s->fd, buf, part, MSG_NOSIGNAL);
		if (w <= 0)
			break;
	}
	/* With hang the connection stays open until the client gives up. */
	if (s->hang && read(s->fd, buf, 1) == -1)
		return NULL;
	close(s->fd);
	return NULL;
}

static int
ask(struct server *s, size_t max, int timeout, char **answer, size_t *len)
{
	pthread_t th;
	int sv[2], ret, saved;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, sv), 0);
	s->fd = sv[1];
	assert_int_equal(pthread_create(&th, NULL, serve, s), 0);
	ret = client_ask(sv[0], "status", max, timeout, answer, len);
	saved = errno;
	close(sv[0]);
	pthread_join(th, NULL);
	errno = saved;
	return ret;
}

static void
test_client(void **state)
{
	struct server s = {.len = 300000};
	char *answer, big[1100];
	size_t len;

	(void)state;
	assert_int_equal(ask(&s, 1 << 20, 60, &answer, &len), 0);
	assert_string_equal(s.line, "status\n");
	assert_int_equal(len, 300000);
	assert_int_equal(answer[len - 1], 'x');
	free(answer);
	/* The largest answer that is accepted, and one byte more. */
	assert_int_equal(ask(&s, 300000, 60, &answer, &len), 0);
	assert_int_equal(len, 300000);
	free(answer);
	assert_int_equal(ask(&s, 299999, 60, &answer, &len), -1);
	assert_int_equal(errno, EMSGSIZE);
	assert_null(answer);
	s.len = 0;
	assert_int_equal(ask(&s, 100, 60, &answer, &len), 0);
	assert_int_equal(len, 0);
	free(answer);
	s.len = 5;
	s.hang = true;
	assert_int_equal(ask(&s, 100, 1, &answer, &len), -1);
	assert_int_equal(errno, ETIMEDOUT);
	assert_null(answer);
	/* A command that does not fit into a line is not sent. */
	memset(big, 'c', sizeof(big) - 1);
	big[sizeof(big) - 1] = '\0';
	assert_int_equal(client_ask(-1, big, 1, 1, &answer, &len), -1);
	assert_int_equal(errno, EMSGSIZE);
}

static void
test_connect(void **state)
{
	char dir[] = "/tmp/wesher-test-sock.XXXXXX", path[64], big[200];
	struct sockaddr_un sun = {.sun_family = AF_UNIX};
	int fd, c;

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/s", dir);
	assert_int_equal(client_connect(path), -1);
	assert_int_equal(errno, ENOENT);
	fd = socket(AF_UNIX, SOCK_STREAM, 0);
	strlcpy(sun.sun_path, path, sizeof(sun.sun_path));
	assert_int_equal(bind(fd, (struct sockaddr *)&sun, sizeof(sun)), 0);
	/* The socket of a daemon that has ended. */
	assert_int_equal(client_connect(path), -1);
	assert_int_equal(errno, ECONNREFUSED);
	assert_int_equal(listen(fd, 5), 0);
	c = client_connect(path);
	assert_true(c != -1);
	close(c);
	close(fd);
	unlink(path);
	rmdir(dir);
	memset(big, 'p', sizeof(big) - 1);
	big[sizeof(big) - 1] = '\0';
	assert_int_equal(client_connect(big), -1);
	assert_int_equal(errno, ENAMETOOLONG);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_client),
	    cmocka_unit_test(test_connect),
	};

	return cmocka_run_group_tests_name("control_client", tests, NULL, NULL);
}
