#ifndef WESHER_GOSSIP_CONF_READ_H
#define WESHER_GOSSIP_CONF_READ_H

#include <stdbool.h>
#include <stdint.h>

#include "common/conf.h"

/* Zeroed, guarded memory, for sodium_free(3). Fatal when there is none. */
void *secret_new(size_t size);

/*
 * Read the operator's options from the memfd of exec_priv.c; the keys go into
 * guarded memory. False: it holds something else.
 */
bool conf_take(int fd, struct conf *conf, uint8_t (*keys)[CLUSTER_KEY_LEN]);

/* The same from PRIV_FD_CONF, or fatal. Returns the keys, from secret_new(). */
/* *rules gets the signed access rules behind them, malloc'ed; or NULL. */
void *conf_read(struct conf *conf, uint8_t **rules);

/* Collect the ports for the gossip sandbox and for the rules that bypass a VPN. */
void conf_ports(const struct conf *conf, struct conf_ports *out);

#endif
