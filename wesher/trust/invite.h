#ifndef WESHER_TRUST_INVITE_H
#define WESHER_TRUST_INVITE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/conf.h"
#include "wesher/proto/trust_message.h"

/*
 * A new host asks the member that invited it for its admission, and proves that by
 * the invitation's secret. `wesher invite` there checks it and signs:
 * wesher-protocol(7), ADMISSION. Root makes the proof on one host and checks it on
 * the other, so neither gossip process has the secret.
 */
#define INVITED_MAX 8 /* hosts that ask at a time */

struct invited_host {
	struct invite_request request; /* the name of a free entry is "" */
	struct admission admission; /* time 0: not yet */
	struct ipport at;
};

struct invite {
	int64_t ask_at; /* NEVER: this host needs nothing */
	struct invited_host host[INVITED_MAX]; /* the newest first */
};

struct trust;
void invite_start(struct trust *trust, int64_t now);
void invite_tick(struct trust *trust, int64_t now);
void invite_recv_request(struct trust *trust, const struct ipport *from,
    const struct invite_request *r);
void
invite_recv_reply(struct trust *trust, int64_t now, const struct admission *a);
/* As mesh_invited() and mesh_invite(). */
char *invite_requests_json(const struct trust *trust);
bool
invite_command(struct trust *trust, const char *text, char *words, size_t len);

/* The public key of the invitation's seed. */
void invited_signing_key(
    const struct conf_invitation *i, uint8_t key[SIGNING_KEY_LEN]);
/* The proof for a name and an identity. */
void invited_mac(const uint8_t secret[CONF_SECRET], const struct identity *id,
    const char *name, uint8_t mac[INVITED_MAC]);

#endif
