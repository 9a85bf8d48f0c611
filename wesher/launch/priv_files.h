#ifndef WESHER_LAUNCH_PRIV_FILES_H
#define WESHER_LAUNCH_PRIV_FILES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/check.h"

/* The files of an interface in dir that wesher-priv writes. Descriptors are
 * close-on-exec, and errors end the process with a message. */

/* Make a new WireGuard key. */
void priv_files_new_key(const char *dir, const char *interface);
/* Open the key, after making one if there is none, or if fresh. */
int priv_files_key(const char *dir, const char *interface, bool fresh);
int priv_files_expelled(const char *dir, const char *interface);
int priv_files_ledger(const char *dir, const char *interface);
int priv_files_rules(const char *dir, const char *interface);

/* Read a private key from a file of the open directory dir. 0, -ENOENT, -EINVAL
 * (damaged, or accessible to others), or another -errno. */
int keyfile_read(int dir, const char *name, uint8_t key[WG_KEY_LEN]);
/* Replace the file. 0 or -errno. */
int keyfile_write(int dir, const char *name, const uint8_t key[WG_KEY_LEN]);

#endif
