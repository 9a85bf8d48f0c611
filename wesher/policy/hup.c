/*
 * wesher-policy's answer to SIGHUP. Options are read only at the start, so it logs
 * which files have changed since then, and whether a restart would interrupt the
 * tunnels. The sandbox allows only stat(2): a file has changed if its inode, size
 * or time has.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "wesher/policy/policy.h"

static const struct handover *start;
static struct stat at_start[HANDOVER_WATCHED_MAX];

/* stat(2) a watched file; if that is denied, use the descriptor from
 * startup. */
static void
stat_watched(unsigned i, struct stat *st)
{
	/* The seccomp filter requires AT_EMPTY_PATH. */
	if (fstatat(AT_FDCWD, start->watched[i].path, st, AT_EMPTY_PATH) ==
		-1 &&
	    (errno != EACCES ||
		fstat(handover_fd(start, HANDOVER_FD_WATCHED + i), st) == -1 ||
		st->st_nlink == 0))
		memset(st, 0, sizeof(*st));
}

static bool
has_changed(unsigned i)
{
	const struct stat *was = &at_start[i];
	struct stat st;

	stat_watched(i, &st);
	return st.st_dev != was->st_dev || st.st_ino != was->st_ino ||
	       st.st_size != was->st_size ||
	       st.st_mtim.tv_sec != was->st_mtim.tv_sec ||
	       st.st_mtim.tv_nsec != was->st_mtim.tv_nsec;
}

void
hup_prepare(const struct handover *h)
{
	unsigned i;

	start = h;
	for (i = 0; i < HANDOVER_WATCHED_MAX; i++)
		if (fstat(handover_fd(h, HANDOVER_FD_WATCHED + i),
			&at_start[i]) == -1)
			stat_watched(i, &at_start[i]);
}

void
daemon_hup(void)
{
	const struct handover_watched *files = start->watched;
	const bool keeps = start->pol.keep_interface, forgets = start->pol.init;
	char list[1024] = "";
	bool rekeys = forgets, unchecked = false;
	unsigned i;

	for (i = 0; i < HANDOVER_WATCHED_MAX; i++) {
		if (files[i].path[0] == '\0' || !has_changed(i))
			continue;
		if (list[0] != '\0')
			strlcat(list, ", ", sizeof(list));
		strlcat(list, files[i].path, sizeof(list));
		rekeys |= files[i].rekeys;
		unchecked |= files[i].has_settings;
	}
	log_warnx("SIGHUP: options change with a restart: %s%s%s; it %s"
		  "\tevent=sighup changed=%s restart=%s",
	    list[0] == '\0' ? "nothing has changed since the start"
			    : "changed since the start: ",
	    list, forgets ? "; --init would forget the state and the keys" : "",
	    !keeps   ? "takes the tunnels down (not with --keep-interface)"
	    : rekeys ? "interrupts the tunnels until the members know the new "
		       "name or key"
	    : unchecked ? "may fail; `wesher reload` checks first"
			: "costs no packet",
	    list,
	    !keeps	? "down"
	    : rekeys	? "anew"
	    : unchecked ? "unchecked"
			: "free");
}
