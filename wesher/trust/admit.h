#ifndef WESHER_TRUST_ADMIT_H
#define WESHER_TRUST_ADMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wesher/proto/announcement.h"

/* With --admission, a host is a member only if an administrator has signed its
 * name and identity: wesher-protocol(7), ADMISSION. */
struct trust;
struct member;
struct slice;
struct state_node;

/* Take this host's signing key from the state, or make one if it needs one. */
void admit_init(struct trust *trust);
/* Replace the signing key. Call it before admit_accept() of an admission for
 * the new key. */
void admit_use_seed(struct trust *trust, const uint8_t *seed);
/* These three implement admits, order and sign of struct swim_ops, through
 * mesh/member_events.c. */
bool admit_announcement(struct trust *trust, const struct slice *name,
    const struct ipport *at, const struct slice *meta);
int admit_order(
    struct trust *trust, const struct member *mb, const struct slice *meta);
void admit_sign(
    struct trust *trust, const struct ipport *at, uint8_t *meta, size_t len);
/* Remove the adopted tunnel of a host that is not admitted. If name is NULL,
 * remove those of all such hosts. */
void admit_prune_tunnels(struct trust *trust, const char *name);
/* Is the member admitted? Without --admin-key, every member is. */
bool admit_is_signed(const struct trust *trust, const struct member *mb);
/* The same for a member of the last run. */
bool
admit_saved_is_signed(const struct trust *trust, const struct state_node *n);
/* Read "TIME SIGNATURE" and a blank, if there is one. Returns the rest of the
 * text, or NULL if it is malformed. */
const char *admission_read(const char *text, struct admission *a);
/* Is this host admitted? Without --admin-key, it always is. */
bool admit_self_is_signed(const struct trust *trust);
/* Save and announce this host's admission. */
void admit_accept(struct trust *trust, int64_t now, const struct admission *a);
/* Warn if this host is neither admitted nor invited. */
void admit_warn_unadmitted(const struct trust *trust);
/* As mesh_admitted(). */
bool admit_command(struct trust *trust, int64_t now, const char *text,
    char *reply, size_t len);

#endif
