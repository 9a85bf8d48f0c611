/* A daemon that runs in another network namespace is told apart. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/sys/sys.h"

static void
test_other(void **state)
{
	char dir[] = "/tmp/netns.XXXXXX", path[64];

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/wg0.netns", dir);
	assert_false(netns_is_other(dir, "wg0")); /* never noted */
	assert_int_equal(symlink("net:[1]", path), 0);
	assert_true(netns_is_other(dir, "wg0"));
	assert_int_equal(netns_save(dir, "wg0"), 0);
	assert_false(netns_is_other(dir, "wg0"));
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(dir), 0);
	assert_int_equal(netns_save(dir, "wg0"), -1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_other)};

	return cmocka_run_group_tests_name("netns", tests, NULL, NULL);
}
