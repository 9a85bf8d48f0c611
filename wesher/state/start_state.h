#ifndef WESHER_STATE_START_STATE_H
#define WESHER_STATE_START_STATE_H

#include "common/conf.h"
#include "wesher/state/state.h"

/* Read what the sandbox will hide. */
void start_state_prepare(const struct conf *conf);

/*
 * Fill *st, and keys[0] and conf->nkeys when the options gave no key. Call it
 * inside the sandbox. root: the state directory, open. fatal()s instead of making
 * a key when there is a mesh to return to or to join.
 */
void start_state_load(struct conf *conf, uint8_t (*keys)[CLUSTER_KEY_LEN],
    int root, struct state *st);

#endif
