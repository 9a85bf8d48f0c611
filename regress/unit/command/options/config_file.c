/* Who may be able to write the configuration file, and its directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/stat.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "wesher/command/options/options.h"

#define TEXT "mtu = 1300\n"

static char dir[32], path[64];

static int
setup(void **state)
{
	int fd;

	(void)state;
	strlcpy(dir, "/tmp/config.XXXXXX", sizeof(dir));
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(path, sizeof(path), "%s/wgt.conf", dir);
	config_use_dir(dir);
	if ((fd = open(path, O_WRONLY | O_CREAT, 0600)) == -1)
		return -1;
	return dprintf(fd, TEXT) > 0 ? close(fd) : -1;
}

static int
teardown(void **state)
{
	(void)state;
	(void)unlink(path);
	return rmdir(dir);
}

static void
is_read(const char *chosen)
{
	struct config_file f;

	assert_null(config_read(&f, "wgt", chosen));
	assert_int_equal(f.len, strlen(TEXT));
}

static void
is_refused(const char *chosen, const char *why)
{
	struct config_file f;
	const char *error = config_read(&f, "wgt", chosen);

	assert_true(error != NULL && strstr(error, why) != NULL);
	assert_int_equal(f.len, 0);
}

static void
test_mode_of_the_file(void **state)
{
	(void)state;
	assert_int_equal(chmod(path, 0644), 0);
	is_read(NULL);
	assert_int_equal(chmod(path, 0620), 0);
	is_refused(NULL, "chmod go-w");
	is_refused(path, "chmod go-w");
	assert_int_equal(chmod(path, 0602), 0);
	is_refused(NULL, "chmod go-w");
}

/* A file that -f names may lie anywhere. */
static void
test_mode_of_the_directory(void **state)
{
	(void)state;
	assert_int_equal(chmod(dir, 0720), 0);
	is_refused(NULL, "its directory");
	is_read(path);
	assert_int_equal(chmod(dir, 0702), 0);
	is_refused(NULL, "its directory");
}

static void
test_owner(void **state)
{
	(void)state;
	if (geteuid() != 0)
		skip();
	assert_int_equal(chown(path, 12345, 0), 0);
	is_refused(NULL, "chown root");
}

static void
test_missing(void **state)
{
	struct config_file f;

	(void)state;
	assert_int_equal(unlink(path), 0);
	assert_null(config_read(&f, "wgt", NULL));
	is_refused(path, path);
	assert_int_equal(symlink("nowhere", path), 0);
	is_refused(NULL, path);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {T(test_mode_of_the_file),
	    T(test_mode_of_the_directory), T(test_owner), T(test_missing)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
