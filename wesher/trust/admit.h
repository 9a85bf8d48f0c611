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
struct trust;
struct member;
struct slice;

/* Take this host's signing key from the state, or make one if it needs one. */
void admit_init(struct trust *trust);
/* Replace the signing key, before admit_take() of an admission for the new one. */
void admit_use_seed(struct trust *trust, const uint8_t *seed);
/* The callbacks admits, order and sign of struct swim_ops. */
bool admit_announcement(struct trust *trust, const struct slice *name,
    const struct ipport *at, const struct slice *meta);
int admit_order(
    struct trust *trust, const struct member *mb, const struct slice *meta);
void admit_sign(
    struct trust *trust, const struct ipport *at, uint8_t *meta, size_t len);
/* Remove adopted tunnels to hosts without admission: of one name, or (NULL) all. */
void admit_prune_tunnels(struct trust *trust, const char *name);
/* Has it been signed? True if nobody has to be. */
bool admit_is_signed(const struct trust *trust, const struct member *mb);
/* Read TIME SIGNATURE and a blank. Returns what follows; NULL: they are not there. */
const char *admission_read(const char *text, struct admission *a);
/* Is this host admitted? True if nobody has to be. */
bool admit_self_is_signed(const struct trust *trust);
/* Save and announce its admission. */
void admit_take(struct trust *trust, int64_t now, const struct admission *a);
/* Log if it has none. */
void admit_warn_unadmitted(const struct trust *trust);
/* As mesh_admitted(). */
bool admit_command(struct trust *trust, int64_t now, const char *text,
    char *words, size_t len);

#endif
