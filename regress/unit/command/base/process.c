/* How the command collects the errors of other programs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "wesher/command/base/process.h"

static char *output, *errors;

static int
run(const char *script)
{
	return process_run_apart(ARGV("sh", "-c", script), &output, &errors);
}

/* SELinux denies a confined program any other kind of file. */
static void
errors_go_through_a_pipe(void **state)
{
	(void)state;
	assert_int_equal(
	    run("echo out; echo err >&2; test -p /proc/self/fd/2"), 0);
	assert_string_equal(output, "out\n");
	assert_string_equal(errors, "err\n");
}

static void
many_errors_do_not_block(void **state)
{
	(void)state;
	assert_int_equal(run("seq 300000 >&2; echo out; exit 3"), 3);
	assert_string_equal(output, "out\n");
	assert_memory_equal(errors, "1\n2\n", 4);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(errors_go_through_a_pipe),
	    cmocka_unit_test(many_errors_do_not_block),
	};

	return cmocka_run_group_tests_name("process", tests, NULL, NULL);
}
