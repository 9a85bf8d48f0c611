#ifndef COMMON_LANDLOCK_H
#define COMMON_LANDLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What is allowed beneath a directory. Elsewhere nothing is. */
#define LANDLOCK_READ	0x1u /* open files and directories for reading */
#define LANDLOCK_WRITE	0x2u /* write and truncate files */
#define LANDLOCK_MAKE	0x4u /* create regular files, or rename them into it */
#define LANDLOCK_REMOVE 0x8u /* remove files, or rename them out of it */
#define LANDLOCK_DIRS	0x10u /* create, remove and rename directories */
#define LANDLOCK_READ_FILE \
	0x20u /* open files for reading, but no directories */

struct landlock_dir {
	int fd; /* the directory; or a file, with READ_FILE or WRITE */
	unsigned may; /* LANDLOCK_* */
};

struct landlock_rules {
	const struct landlock_dir *dirs;
	size_t ndirs;
	/* Since ABI 4: TCP ports that may be connected to. */
	const uint16_t *ports;
	size_t nports;
	bool any_port; /* do not restrict them */
	bool bind_any_port; /* bind(2) to port 0 */
	uint16_t bind_port; /* if it is not 0: to this port instead */
	/*
	 * Since ABI 6: no signals and abstract sockets outside of the sandbox.
	 */
	bool scope_signals, scope_sockets;
};

/* The Landlock ABI of the kernel; 0 if it has none or does not use it. */
int landlock_abi(void);
/* Make the rules without applying them; abi > 0. A descriptor, or -errno. */
int landlock_ruleset(int abi, const struct landlock_rules *b);
/* Restrict this process for good, as far as the ABI can; 0 does nothing.
 * no_new_privs must be set. Open descriptors are not affected. 0 or -errno. */
int landlock_enter(int abi, const struct landlock_rules *b);

#endif
