#ifndef WESHER_CLI_SAVED_ADMINS_H
#define WESHER_CLI_SAVED_ADMINS_H

#include "common/conf.h"
#include "wesher/cli/options.h"

/* The file beside the WireGuard key that has --admin-key and --admission of the last
 * start. Without these options they are taken from it; else it is written. */
void saved_admins(struct conf *c, const struct options *o);
/* Did the last start have --admin-key? */
bool saved_admins_exist(const char *interface);

#endif
