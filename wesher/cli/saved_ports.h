#ifndef WESHER_CLI_SAVED_PORTS_H
#define WESHER_CLI_SAVED_PORTS_H

#include "common/conf.h"

/* Fill c->saved_ports from the file beside the WireGuard key, and add the ports of
 * --join to that file. --init discards it. */
void saved_ports(struct conf *c);

#endif
