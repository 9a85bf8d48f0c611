#ifndef WESHER_TRUST_ADMIT_H
#define WESHER_TRUST_ADMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wesher/proto/announcement.h"

/*
 * Which hosts are members: with --admission those whose name and identity
 * the administrator has signed (wesher-protocol(7), ADMISSION).
 */
struct mesh;
struct member;
struct slice;

/* Take this host's signing key from the state, or make one if it needs one. */
void admitted_init(struct mesh *m);
/* Replace the signing key, before admitted_take() of an admission for the new one. */
void admitted_use_seed(struct mesh *m, const uint8_t *seed);
/* The callbacks admits, order and sign of struct swim_ops. */
bool admitted_host(void *arg, const struct slice *name, const struct ipport *at,
    const struct slice *meta);
int
admitted_order(void *arg, const struct member *mb, const struct slice *meta);
void
admitted_sign(void *arg, const struct ipport *at, uint8_t *meta, size_t len);
/* Remove adopted tunnels to hosts without admission: of one name, or (NULL) all. */
void admitted_prune(struct mesh *m, const char *name);
/* Has it been signed? True if nobody has to be. */
bool admitted_member(const struct mesh *m, const struct member *mb);
/* Read TIME SIGNATURE and a blank. Returns what follows; NULL: they are not there. */
const char *admission_read(const char *text, struct admission *a);
/* Is this host admitted? True if nobody has to be. */
bool admitted_is_self(const struct mesh *m);
/* Save and announce its admission. */
void admitted_take(struct mesh *m, int64_t now, const struct admission *a);
/* Log if it has none. */
void admitted_self(const struct mesh *m);

#endif
