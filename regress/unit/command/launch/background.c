/* The daemon's log, with a reader that stalls and later returns. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/socket.h>
#include <sys/wait.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/command/launch/launch.h"

#define LINES	  3000
#define PADDING	  900 /* digits of a line, so that the lines fill any buffer */
#define TIMEOUT_S 120

/* Log all lines, say so on `control`, and tick until the parent closes it. */
static _Noreturn void
run_writer(int log, int control, void (*unblock)(void))
{
	char byte;
	int i;

	alarm(TIMEOUT_S);
	dup2(log, STDERR_FILENO);
	log_init(LOG_D_PLAIN, LOG_L_WARN, "t", -1);
	unblock();
	for (i = 0; i < LINES; i++)
		log_warnx("%0*d", PADDING, 0);
	(void)send(control, "", 1, 0);
	while (recv(control, &byte, 1, MSG_DONTWAIT) == -1) {
		log_tick();
		usleep(1000);
	}
	_exit(0);
}

/* Each line must arrive whole, or be counted as lost. */
static void
check_stall(int reader, int writer, void (*unblock)(void))
{
	long whole = 0, lost = 0;
	char line[2 * PADDING];
	int control[2];
	FILE *in;
	pid_t pid;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, control), 0);
	if ((pid = fork()) == 0) {
		close(control[0]);
		run_writer(writer, control[1], unblock);
	}
	close(control[1]);
	assert_int_equal(read(control[0], line, 1), 1);
	/* Other programs that share the descriptor are not affected. */
	assert_false(fcntl(writer, F_GETFL) & O_NONBLOCK);
	close(writer);
	in = fdopen(reader, "r");
	while (whole + lost < LINES && fgets(line, sizeof(line), in) != NULL) {
		const char *text = line + strlen("t: ");

		if (strstr(text, "lines were lost") != NULL)
			lost += strtol(text, NULL, 10);
		else {
			assert_int_equal(strcspn(text, "\r\n"), PADDING);
			whole++;
		}
	}
	close(control[0]);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	(void)fclose(in);
	assert_true(whole > 0 && lost > 0);
	assert_int_equal(whole + lost, LINES);
}

static void
test_pipe(void **state)
{
	int fds[2];

	(void)state;
	assert_int_equal(pipe(fds), 0);
	check_stall(fds[0], fds[1], background_unblock_log);
	/* The daemon may lack the right to open the pipe again. */
	assert_int_equal(pipe(fds), 0);
	check_stall(fds[0], fds[1], log_never_block);
}

static void
test_socket(void **state)
{
	const int size = 65536;
	int fds[2];

	(void)state;
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	(void)setsockopt(fds[1], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	check_stall(fds[0], fds[1], background_unblock_log);
}

static void
test_terminal(void **state)
{
	const int master = posix_openpt(O_RDWR | O_NOCTTY);

	(void)state;
	if (master == -1 || unlockpt(master) == -1)
		skip();
	check_stall(master, open(ptsname(master), O_RDWR | O_NOCTTY),
	    background_unblock_log);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_pipe),
	    cmocka_unit_test(test_socket),
	    cmocka_unit_test(test_terminal),
	};

	return cmocka_run_group_tests_name("background", tests, NULL, NULL);
}
