/* A change that fails is rolled back. */
#include "regress/unit/rig/host.h"

#define GOOD "# by hand\njoin vps\nmtu 1300\n"

static void
joined(void)
{
	write_file(CONF, GOOD);
	works("wesher up --cluster-key " KEY);
}

static void
rolled_back(const char *words, const char *line)
{
	answers(1, words, line);
	assert_non_null(strstr(said, "so the earlier settings are back"));
	assert_null(strstr(said, "no member answers yet"));
	assert_string_equal(text_of(CONF), GOOD);
	assert_int_not_equal(stand_in->pid, 0);
	assert_int_equal(stand_in->conf.mtu, 1300);
	assert_int_equal(stand_in->leaves, 0);
}

static void
test_each_kind_of_failure(void **state)
{
	(void)state;
	begin_host();
	joined();
	rolled_back(
	    "did not start", "wesher set --mtu 1310 --metrics 127.0.0.1:9946");
	rolled_back(
	    "no member answered", "wesher set --mtu 1310 --bind-iface eth1");
	rolled_back(
	    "no tunnel worked", "wesher set --mtu 1310 --wireguard-port 51999");
	write_file("/etc/psk", OTHER_KEY "\n");
	rolled_back(
	    "no tunnel worked", "wesher set --psk-file /etc/psk --require-psk");
	works("wesher set --mtu 1320");
	assert_int_equal(stand_in->conf.mtu, 1320);
}

static void
test_an_edit_is_not_lost(void **state)
{
	(void)state;
	begin_host();
	joined();
	write_file(CONF, "# an hour of work\nbind-iface eth1\n");
	rolled_back(CONF ".rejected", "wesher reload");
	assert_string_equal(
	    text_of(CONF ".rejected"), "# an hour of work\nbind-iface eth1\n");
}

static void
test_nothing_is_expected_that_did_not_work_before(void **state)
{
	(void)state;
	begin_host();
	joined();
	stand_in->members_are_down = true;
	works("wesher set --mtu 1310");
}

static void
test_a_read_only_file_stays_pending(void **state)
{
	(void)state;
	begin_host();
	joined();
	write_file(CONF, GOOD "bind-iface eth1\n");
	assert_int_equal(chmod(CONF, 0444), 0);
	answers(1, "before the next reboot", "wesher reload");
	assert_string_equal(text_of(CONF), GOOD "bind-iface eth1\n");
	works("wesher leave");
	answers(0, "rolled back", "wesher");
	works("wesher down");
	answers(0, "rolled back", "wesher up");
	assert_string_equal(stand_in->conf.bind_iface, "");
	write_file(CONF, GOOD "keepalive 9\n");
	works("wesher reload");
	assert_int_equal(stand_in->conf.keepalive, 9);
	assert_false(exists(RUN_DIR "/wgoverlay.rejected"));
}

static void
test_files_of_settings(void **state)
{
	(void)state;
	begin_host();
	joined();
	write_file("/etc/a.psk", KEY "\n");
	works("wesher set --psk-file /etc/a.psk");
	(void)usleep(20000); /* Times of files are coarse. */
	write_file("/etc/a.psk", OTHER_KEY "\n");
	works("wesher set --psk-file /etc/a.psk");
	assert_int_equal(stand_in->starts, 3);
	assert_int_equal(rename("/etc/a.psk", "/etc/b.psk"), 0);
	answers(1, "are back",
	    "wesher set --psk-file /etc/b.psk --bind-iface eth1");
	assert_non_null(strstr(text_of(CONF), "psk-file /etc/b.psk\n"));
}

static void
test_a_failed_first_start_saves_nothing(void **state)
{
	(void)state;
	begin_host();
	refused("not saved", "wesher up --metrics 127.0.0.1:9946" JOIN);
	refused("in no mesh", "wesher up");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {T(test_each_kind_of_failure),
	    T(test_an_edit_is_not_lost),
	    T(test_nothing_is_expected_that_did_not_work_before),
	    T(test_a_read_only_file_stays_pending), T(test_files_of_settings),
	    T(test_a_failed_first_start_saves_nothing)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
