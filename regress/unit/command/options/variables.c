/* Lines of the service's environment file that a start does not get. */
#include "regress/unit/rig/host.h"

static void
test_what_systemd_drops(void **state)
{
	static const char *const lines[][2] = {
	    {"\357\273\277WESHER_MTU=1380\r\n", "byte-order mark"},
	    {"export WESHER_MTU=1380\n", "remove the word export"},
	    {"WESHER_MTU 1380\n", "write only NAME=VALUE"},
	    {"\302\240WESHER_MTU=1380\n", "write only NAME=VALUE"},
	    {"# see C:\\\nWESHER_MTU=1380\n", "final backslash"},
	    {"WESHER-MTU=1380\n", "does not read this line"},
	    {"WESHER MTU=1380\n", "does not read this line"},
	};
	size_t i;

	(void)state;
	begin_host();
	assert_int_equal(mkdir("/etc/default", 0755), 0);
	for (i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		write_file(SERVICE_ENV_FILE, lines[i][0]);
		answers(0, lines[i][1], "INVOCATION_ID=7 wesher -n");
		if (strstr(lines[i][0], "WESHER_MTU") != NULL)
			assert_non_null(
			    strstr(said, "does not read WESHER_MTU; "));
	}
	assert_int_equal(
	    system("echo WESHER_MTU=1380 | iconv -t UTF-16 >" SERVICE_ENV_FILE),
	    0);
	answers(0, "as UTF-8", "INVOCATION_ID=7 wesher -n");
	write_file(SERVICE_ENV_FILE, "TZ = UTC\nWESHER_JOIN=\"a,\nb\"\n");
	works("INVOCATION_ID=7 WESHER_JOIN=a,b wesher -n");
	assert_string_equal(said, "configuration OK\n");
}

static void
test_a_start_by_hand(void **state)
{
	(void)state;
	begin_host();
	write_file(DEF_ADMIN_DIR "/wgoverlay.env", "WESHER_MTU=1380\n");
	answers(0, "sets mtu, but only the service", "wesher -n");
	works("wesher -n --mtu 1380");
	assert_string_equal(said, "configuration OK\n");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    T(test_what_systemd_drops), T(test_a_start_by_hand)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
