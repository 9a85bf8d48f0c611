#ifndef PRIV_SANDBOX_H
#define PRIV_SANDBOX_H

#include "common/handover.h"

/*
 * Enter the sandbox, for good, and return its layers as NET has them. ruleset is
 * Landlock's; low_port: WireGuard has a port below 1024. If the kernel or the
 * container lacks a layer, log that and use the others; on other errors end the
 * process.
 */
uint8_t sandbox_enter(struct handover_sandbox *s, int ruleset, bool low_port);

#endif
