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
/* A step of that: make st the state of the mesh that conf names. key is the first one of
 * the options, or NULL. Returns true if this host waits for a cluster key from a member. */
bool start_state_choose_mesh(
    const struct conf *conf, const uint8_t *key, struct state *st);

#endif
