#ifndef WESHER_STATE_STATE_INT_H
#define WESHER_STATE_STATE_INT_H

#include "wesher/state/state.h"

/* What the reader (state.c) and the writer (state_write.c) have in common. */

/* An allocation failed. jansson does not always report it, and a state that
 * lacks something must not replace a complete one. */
extern bool state_alloc_failed;
/* Returns p, and sets state_alloc_failed if it is NULL. */
void *state_check_alloc(void *p);
void state_wipe_free(void *p);
/* Make jansson wipe what it frees, and clear state_alloc_failed. */
void state_set_allocator(void);

/* Decode the base64 of exactly len bytes. Returns false, with zeros in out, for any
 * other value. */
bool
state_get_exactly(const json_t *o, const char *key, uint8_t *out, size_t len);
json_t *state_put_bytes(const uint8_t *p, size_t len);

#endif
