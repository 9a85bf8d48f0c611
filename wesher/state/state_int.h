#ifndef WESHER_STATE_STATE_INT_H
#define WESHER_STATE_STATE_INT_H

#include <sodium.h>

#include "common/base64.h"
#include "wesher/state/state.h"

/* Reading (state.c) and writing (state_write.c) the state file share this. */

/* An allocation failed. jansson does not always report it, and a state that
 * lacks something must not replace a complete one. */
extern bool state_starved;
/* Returns p and notes whether it is NULL. */
void *state_noting(void *p);
void state_wipe_free(void *p);
/* Let jansson wipe what it frees. */
void state_use_memory(void);

#endif
