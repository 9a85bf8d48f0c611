#ifndef REGRESS_UNIT_SHELL_H
#define REGRESS_UNIT_SHELL_H

/* For tests that prepare and read the kernel with ip(8); included behind
 * cmocka.h. */
#include <stdio.h>
#include <stdlib.h>

#include "common/values/values.h"

static void
sh(const char *cmd)
{
	if (system(cmd) != 0)
		fail_msg("%s", cmd);
}

/* The number of lines that a command prints. */
static int
lines(const char *cmd)
{
	FILE *f = popen(cmd, "r");
	char line[512];
	int n = 0;

	assert_non_null(f);
	while (fgets(line, sizeof(line), f) != NULL)
		n++;
	pclose(f);
	return n;
}

static struct ipaddr
ip(const char *s)
{
	struct ipaddr a;

	assert_int_equal(ipaddr_parse(s, &a), 0);
	return a;
}

#endif
