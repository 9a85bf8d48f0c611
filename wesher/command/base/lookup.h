/* Name lookups that show what the other programs of this host get. */
#ifndef WESHER_COMMAND_BASE_LOOKUP_H
#define WESHER_COMMAND_BASE_LOOKUP_H

#include "common/values/values.h"

/*
 * Find the address that a program would try first. The family is AF_INET or AF_UNSPEC.
 * Returns 0, or an error of getaddrinfo(3) and an address of length 0.
 */
int lookup_name(const char *name, int family, struct ipaddr *first);

#endif
