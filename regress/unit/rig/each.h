/*
 * One rig, `r`, for each test of a program: its setup and teardown.
 */
#ifndef EACH_RIG_H
#define EACH_RIG_H

#include "regress/unit/rig/swim.h"

static struct rig *r;

static inline int
setup_rig(void **state)
{
	(void)state;
	r = rig_new();
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	rig_free(r);
	return 0;
}

#endif
