/* The commands beside a unit. systemctl is a script that notes its verbs. */
#include "regress/unit/rig/host.h"

#define OURS "ExecStart={ path=/proc/self/exe ; argv[]=wesher }\n"

static void
unit_has(const char *properties)
{
	(void)mkdir("/run/systemd", 0755);
	(void)mkdir("/run/systemd/system", 0755);
	write_file("/run/properties", properties);
	write_file("/run/journalctl", "#!/bin/sh\necho the cause\n");
	write_file("/run/systemctl",
	    "#!/bin/sh\n"
	    "case $1:$4 in\n"
	    "show:wesher.service) cat /run/properties ;;\n"
	    "show:*) ;;\n"
	    "*) echo $* >>/run/verbs; [ $1 != restart ] ;;\n"
	    "esac\n");
	assert_int_equal(chmod("/run/journalctl", 0755), 0);
	assert_int_equal(chmod("/run/systemctl", 0755), 0);
}

static void
test_variables_of_the_unit_take_precedence(void **state)
{
	(void)state;
	begin_host();
	write_file("/etc/env", "WESHER_MTU=\"1380\"\n");
	unit_has(OURS "Environment=\"WESHER_JOIN=a, b\" WESHER_MTU=1400\n"
		      "EnvironmentFiles=/etc/env (ignore_errors=yes)\n");
	refused("/etc/env sets mtu", "wesher set --mtu 1400");
	refused("Environment= of the unit sets join", "wesher set --join c");
	works("wesher set --mtu 1380");
}

static void
test_a_unit_that_fails_is_stopped_and_not_enabled(void **state)
{
	(void)state;
	begin_host();
	unit_has(OURS);
	refused("the cause", "wesher up" JOIN);
	assert_string_equal(text_of("/run/verbs"),
	    "restart wesher.service\nstop wesher.service\n");
}

static void
test_down_disables_it(void **state)
{
	(void)state;
	begin_host();
	unit_has(OURS "UnitFileState=enabled\n");
	works("wesher down");
	assert_string_equal(text_of("/run/verbs"),
	    "disable wesher.service\nstop wesher.service\n");
}

static void
test_the_unit_of_go_wesher_is_left_alone(void **state)
{
	(void)state;
	begin_host();
	unit_has("ExecStart={ path=/bin/sh ; }\nUnitFileState=enabled\n");
	answers(0, "no systemd unit", "wesher up" JOIN);
	works("wesher down");
	assert_false(exists("/run/verbs"));
}

static void
test_wait_expects_only_an_enabled_unit(void **state)
{
	(void)state;
	begin_host();
	unit_has(OURS);
	answers(1, "is not running", "wesher wait");
	unit_has("ExecStart={ path=/bin/sh ; }\nUnitFileState=enabled\n");
	answers(1, "does not work after", "wesher wait");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    T(test_variables_of_the_unit_take_precedence),
	    T(test_a_unit_that_fails_is_stopped_and_not_enabled),
	    T(test_down_disables_it), T(test_wait_expects_only_an_enabled_unit),
	    T(test_the_unit_of_go_wesher_is_left_alone)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
