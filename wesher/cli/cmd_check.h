#ifndef WESHER_CLI_CMD_CHECK_H
#define WESHER_CLI_CMD_CHECK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include <jansson.h>

#include "wesher/cli/icmp_echo.h"

/*
 * Test the size of packets, and print the result with the daemon's answer
 * (control.h). Returns 0 if all needed ports are open and no packets are too
 * large; 1 if not, or if the answer is an error; 2 if it has no result, or out
 * cannot be written.
 */
int check_print(const char *answer, size_t len, const struct icmp_echo *echo,
    bool json, FILE *out);

/* check_sizes.c: add the key "packets" to each of the checks, or to one. */
void check_sizes(json_t *checks, const struct icmp_echo *echo);
void check_size_result(json_t *check, const struct icmp_target *t);

#endif
