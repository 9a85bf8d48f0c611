#ifndef WESHER_STATE_START_STATE_H
#define WESHER_STATE_START_STATE_H

#include "common/conf.h"
#include "wesher/state/state.h"

/* Read the files and addresses that the sandbox will hide. */
void start_state_prepare(const struct conf *conf);

/*
 * Load the saved state into *st. Call it inside the sandbox; root is a
 * descriptor of the state directory. If neither the options nor the state have
 * a cluster key, it makes one and sets keys[0] and conf->nkeys. It ends the
 * process instead if there is a mesh to return to or to join.
 */
void start_state_load(struct conf *conf, uint8_t (*keys)[CLUSTER_KEY_LEN],
    int root, struct state *st);

#endif
