/*
 * On a CPU without AES, libcrypto seals: that of any release which has the
 * functions. Here dlopen(3) finds one name only.
 */
#include <sys/wait.h>

#include <dlfcn.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "wesher/gossip/proto/proto.h"

static const char *only;
static unsigned tries;

void *
dlopen(const char *name, int flags)
{
	void *(*real)(const char *, int), *p = dlsym(RTLD_NEXT, "dlopen");

	memcpy(&real, &p, sizeof(real));
	/* Each name that is missing costs a search of all library directories. */
	if (++tries > 4)
		_exit(4);
	if (only != NULL && strcmp(name, only) != 0)
		return NULL;
	return real(only == NULL ? name : "libcrypto.so.3", flags);
}

/* A library stays open, so each name needs a process. */
static int
starts_with(const char *name)
{
	const char *why;
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		only = name;
		_exit(cipher_init(true, &why) == 0 ? 0 : 3);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

static void
test_releases(void **state)
{
	(void)state;
	assert_int_equal(starts_with("libcrypto.so.3"), 0);
	assert_int_equal(starts_with("libcrypto.so.4"), 0);
	assert_int_equal(starts_with("libcrypto.so"), 0); /* LibreSSL */
	assert_int_equal(starts_with("libcrypto.so.1.1"), 0);
	assert_int_equal(starts_with("libcrypto.so.1.0.0"), 3);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_releases),
	};

	return cmocka_run_group_tests_name("libcrypto", tests, NULL, NULL);
}
