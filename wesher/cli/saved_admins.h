#ifndef WESHER_CLI_SAVED_ADMINS_H
#define WESHER_CLI_SAVED_ADMINS_H

#include "common/conf.h"
#include "common/ledger.h"
#include "wesher/cli/options.h"

/* Before a start: complete the mode, the administrators and the mesh id from root's
 * files, and save them there. Ends the process after an error. */
void saved_admins(struct conf *c, const struct options *o);
/* After a start with --admission off has succeeded: forget the administrators. */
void saved_admins_remove(const char *interface);
/* Get the keys of the last start, after all successions. False: there are none. */
bool saved_admins_read(const char *interface, struct admins *out);
/* Did the last start have admission? */
bool saved_admins_exist(const char *interface);
/* Returns root's ledger until the next call, or NULL if it cannot be read. */
const struct ledger *saved_ledger(const char *interface);

#endif
