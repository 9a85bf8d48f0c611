#ifndef WESHER_CLI_SAVED_ADMINS_H
#define WESHER_CLI_SAVED_ADMINS_H

#include "common/conf.h"
#include "wesher/cli/options.h"

/* The file beside the WireGuard key that has --admin-key and --admission of the last
 * start. Without these options they are taken from it; else it is written. */
void saved_admins(struct conf *c, const struct options *o);
/* Read the keys of the last start. False: it had none. A damaged file is fatal. */
bool saved_admins_read(const char *interface, struct admins *out);
/* Did the last start have --admin-key? */
bool saved_admins_exist(const char *interface);

#endif
