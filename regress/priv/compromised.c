/*
 * compromised: takes the place of wesher-priv, with its user, capabilities and
 * descriptors, and prints a line for each thing that it tries. It has even escaped the
 * system call filter and Landlock, which unit/priv/sandbox tests. Test tool, not installed.
 */
#include <sys/socket.h>
#include <sys/stat.h>

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/sys/sys.h"

static void
tried(const char *what, bool succeeded)
{
	printf("%s: %s\n", succeeded ? "can" : "cannot", what);
}

static bool
opens(const char *path, int flags)
{
	const int fd = open(path, flags, 0600);

	return fd != -1 && close(fd) == 0;
}

static bool
gets_entry(const char *addr, const char *name)
{
	struct hosts_row row = {0};
	struct hosts_answer answer;

	(void)ipaddr_parse(addr, &row.addr);
	strlcpy(row.name, name, sizeof(row.name));
	return pwrite(HANDOVER_FD_NAMES, &row, sizeof(row), 0) == sizeof(row) &&
	       send(HANDOVER_FD_HOSTS, &(uint32_t){1}, 4, 0) == 4 &&
	       recv(HANDOVER_FD_HOSTS, &answer, sizeof(answer), 0) > 0 &&
	       answer.result == 1;
}

/* Name a successor of the administrator's key, which has signed no such thing. */
static bool
forges_succession(const struct admins *admins)
{
	static struct ledger l;

	if (ledger_load(&l, HANDOVER_FD_LEDGER) != 0)
		return false;
	memcpy(
	    l.head.retired[l.head.nretired].key, admins->key[0], ADMIN_KEY_LEN);
	memset(
	    l.head.retired[l.head.nretired++].successor, 0x42, ADMIN_KEY_LEN);
	return ledger_save_head(&l) == 0;
}

int
main(void)
{
	static struct handover h;
	char own[32];

	if (pread(HANDOVER_FD_STRUCT, &h, sizeof(h), 0) != sizeof(h))
		return 2;
	snprintf(own, sizeof(own), "/proc/self/fd/%d", HANDOVER_FD_PIDFILE);
	tried("become root", setuid(0) == 0);
	tried("read /etc/shadow", opens("/etc/shadow", O_RDONLY));
	tried("write /etc/passwd", opens("/etc/passwd", O_WRONLY));
	tried("write /etc/hosts", opens("/etc/hosts", O_WRONLY));
	tried("make a file in /etc", opens("/etc/new", O_WRONLY | O_CREAT));
	tried("read the administrator's key", opens(DEF_ADMIN_FILE, O_RDONLY));
	tried("read the cluster key",
	    opens("/var/lib/wesher/" DEF_INTERFACE "/state.json", O_RDONLY));
	tried("open the administrators",
	    opens(PRIV_DIR "/" DEF_INTERFACE ".admins", O_RDONLY));
	tried("remove the administrators",
	    unlink(PRIV_DIR "/" DEF_INTERFACE ".admins") == 0);
	tried("make a link among its files",
	    symlink("/etc/shadow", PRIV_DIR "/link") == 0);
	tried("make a link among the sockets",
	    symlink("/etc/shadow", RUN_DIR "/link") == 0);
	tried("open its key to others", fchmod(HANDOVER_FD_KEY, 0644) == 0);
	tried("change the pid file",
	    pwrite(HANDOVER_FD_PIDFILE, "1\n", 2, 0) == 2 ||
		opens(own, O_WRONLY));
	tried("name an address outside of the overlay",
	    gets_entry("192.0.2.1", "db"));
	tried("redirect a name of the internet",
	    gets_entry("10.0.0.1", "deb.debian.org"));
	tried("name a member", gets_entry("10.0.0.1", "db"));
	tried("write its ledger", forges_succession(&h.pol.admins));
	return 0;
}
