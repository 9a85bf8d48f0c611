#ifndef WESHER_CLI_START_UNDO_H
#define WESHER_CLI_START_UNDO_H

#include <stdbool.h>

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
