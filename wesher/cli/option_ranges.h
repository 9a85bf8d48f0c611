#ifndef WESHER_CLI_OPTION_RANGES_H
#define WESHER_CLI_OPTION_RANGES_H

#include "common/conf.h"

/* The lists of --advertise-routes, --accept-routes and --exit-node. These append to r,
 * and skip repetitions. They return 0, or -1 with the wrong part and its fault in why. */
int ranges_advertise(const char *s, struct ranges *r, char *why, size_t len);
int ranges_accept(const char *s, struct ranges *r, char *why, size_t len);
int ranges_exit_nodes(const char *s, struct ranges *r, char *why, size_t len);

/* Do they fit the other options? 0, or -1 with a line in err. */
int ranges_check(const struct conf *c, char *err, size_t len);

#endif
