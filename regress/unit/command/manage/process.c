/* What a child of process_call() can do to the terminal of its parent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "wesher/command/manage/manage.h"

/* Returns a bit for each way to the terminal. */
static unsigned
misbehave(void *text)
{
	fputs(text, stdout);
	fputs("error\n", stderr);
	return (unsigned)(isatty(0) | isatty(1) << 1 | isatty(2) << 2 |
			  (open("/dev/tty", O_RDWR) != -1) << 3);
}

static void
test_only_text_and_colours(void **state)
{
	char text[] = "\033[1;31mred\033[0m \033]0;title\a \033[6n \x9b\r\n";
	const int master = posix_openpt(O_RDWR | O_NOCTTY);
	char shown[128] = "";
	size_t len = 0;
	ssize_t n;
	pid_t pid;
	int fd, slave;

	(void)state;
	if (master == -1 || unlockpt(master) == -1)
		skip();
	(void)fflush(NULL);
	if ((pid = fork()) == 0) {
		if (setsid() == -1 ||
		    (slave = open(ptsname(master), O_RDWR)) == -1)
			_exit(99);
		for (fd = 0; fd <= 2; fd++)
			(void)dup2(slave, fd);
		n = process_call(misbehave, text);
		(void)fflush(NULL);
		_exit((int)n);
	}
	assert_int_equal(process_wait(pid), 0);
	while ((n = read(master, shown + len, sizeof(shown) - len - 1)) > 0)
		len += (size_t)n;
	assert_string_equal(
	    shown, "\033[1;31mred\033[0m ?]0;title? ?[6n ??\r\nerror\r\n");
	close(master);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_only_text_and_colours)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
