#ifndef WESHER_LAUNCH_LAUNCH_H
#define WESHER_LAUNCH_LAUNCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/values/values.h"

/* launch.c */

/* Access rules and the secret of --psk-file. Zeros: there are none. */
struct launch_access {
	struct rules signed_rules, local;
	bool free_slot; /* of the file for the signed ones */
	char local_file[PATH_MAX]; /* absolute */
	const uint8_t *psk;
};

/* exec_priv.c */

/* What wesher-priv is run for. */
enum exec_priv {
	EXEC_START,
	EXEC_REMOVE /* what a dead daemon left behind */
};

/* What the command adds to struct conf. Each may be NULL. */
struct exec_params {
	const char *priv; /* the path that --priv gives */
	const struct launch_access *access;
	void (*on_ready)(const struct conf *c);
};

/*
 * Become wesher-priv; returns (-1) only when that failed, with a line in err.
 * All descriptors but the standard ones are closed first. It begins with
 * launch_prepare() or launch_remove(), whose errors end the process.
 */
int exec_priv(enum exec_priv what, const struct conf *c,
    const struct exec_params *params, char *const *envp, char *err,
    size_t errlen);

/* The value of a variable in envp, or NULL. */
const char *exec_priv_variable(char *const *envp, const char *name);

/* pidfile.c */

enum pidfile_state {
	PIDFILE_LIVE, /* *pidfd is the daemon's */
	PIDFILE_NONE, /* no file, or nobody holds its lock: no daemon */
	PIDFILE_ERROR /* errno */
};

/*
 * Open the process that holds the lock of a pid file (pidfile_open(3)). The lock
 * must be held before and after that, so that a reused pid is never signalled.
 */
enum pidfile_state pidfile_find(const char *path, int *pidfd);

/* Does a daemon hold the pid file of that interface? */
bool pidfile_is_held(const char *interface);

/* priv_files.c */

/* The files of an interface in dir that wesher-priv writes. Descriptors are
 * close-on-exec, and errors end the process with a message. */

/* Make a new WireGuard key. */
void priv_files_new_key(const char *dir, const char *interface);

/* Read a private key from a file of the open directory dir. 0, -ENOENT, -EINVAL
 * (damaged, or accessible to others), or another -errno. */
int keyfile_read(int dir, const char *name, uint8_t key[WG_KEY_LEN]);

/* priv_task.c */

/* Do what that command line asks, with c as room for the options. Returns the exit
 * status. */
int priv_task_main(char *const argv[], struct conf *c);

/* start_undo.c */

/*
 * A start that fails discards none of root's files. Beside a running daemon these
 * functions do nothing, since that start changes no file.
 */

/* Restore the files that a killed start has replaced. Call it before reading them. */
void start_undo_recover(const char *interface);
/* Keep the present files of the interface. From here on, exit(3) restores them. */
void start_undo_begin(const char *interface);
/* Was a file deleted since, or replaced by a different one? */
bool start_undo_is_needed(void);
/* The changes are final. */
void start_undo_commit(void);

#endif
