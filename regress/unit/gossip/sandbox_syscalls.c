/*
 * The gossip process's system call filter for other architectures; see pfc.h.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "wesher/gossip/gossip_int.h"
#include "regress/unit/rig/pfc.h"

/* Numbers that are easy to find in the file. */
static const struct gossip_sandbox usual = {.pid = 4242, .root = 1001};

static void
compare(uint32_t arch, const struct gossip_sandbox *c, const char *name)
{
#if defined(__x86_64__)
	assert_true(pfc_same(gossip_sandbox_filter(arch, c), name));
#else
	(void)arch;
	(void)c;
	print_message("# %s holds the flags of open(2) on x86_64\n", name);
	skip();
#endif
}

static void
test_aarch64(void **state)
{
	(void)state;
	compare(SCMP_ARCH_AARCH64, &usual, "wesher.aarch64");
}

static void
test_i386(void **state)
{
	(void)state;
	compare(SCMP_ARCH_X86, &usual, "wesher.i386");
}

static void
test_arm(void **state)
{
	(void)state;
	compare(SCMP_ARCH_ARM, &usual, "wesher.arm");
}

static void
test_s390x(void **state)
{
	(void)state;
	compare(SCMP_ARCH_S390X, &usual, "wesher.s390x");
}

static void
test_x86_64(void **state)
{
	(void)state;
	compare(SCMP_ARCH_X86_64, &usual, "wesher");
}

/* The calls that --bind-addr and --bind-iface need. */
static void
test_bound(void **state)
{
	struct gossip_sandbox c = usual;

	(void)state;
	c.binds = c.binds_iface = true;
	compare(SCMP_ARCH_X86_64, &c, "wesher.bound");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_x86_64),
	    cmocka_unit_test(test_aarch64),
	    cmocka_unit_test(test_i386),
	    cmocka_unit_test(test_arm),
	    cmocka_unit_test(test_s390x),
	    cmocka_unit_test(test_bound),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
