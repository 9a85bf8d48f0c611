#ifndef WESHER_TRUST_INVITE_H
#define WESHER_TRUST_INVITE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/conf.h"
#include "wesher/proto/trust_message.h"

/*
 * An invited host requests its admission from the member that invited it, with
 * a proof made from the invitation's secret. `wesher invite` on that member
 * checks the proof and signs: wesher-protocol(7), Invitation. Root makes the
 * proof on one host and checks it on the other, so neither gossip process has
 * the secret.
 */
/* The requests of this many hosts are kept. */
#define INVITED_HOSTS_MAX 8

#define INVITE_UNANSWERED                                                \
	"the invitation is not answered: `wesher invite` must still be " \
	"running, for the name of this host"

struct invited_host {
	struct invite_request request; /* the name of a free entry is "" */
	struct admission admission; /* time 0: not signed yet */
	struct ipport at;
};

struct invite {
	bool
	    is_pending; /* this host asks for the admission of its invitation */
	int64_t request_at; /* when to send the next request by UDP; or NEVER */
	struct invited_host host[INVITED_HOSTS_MAX]; /* the newest first */
};

struct trust;
/* Take the admission that root has made of a ticket, if this host needs it. */
void invite_prepare(struct trust *trust);
bool invite_is_pending(const struct trust *trust);
/* Does this host ask any member for its admission, by a stream? */
bool invite_asks_at_door(const struct trust *trust);
size_t
invite_guest_request(const struct trust *trust, uint8_t b[GUEST_REQUEST_MAX]);
/* Such a request has come. Returns the admission, or NULL: the request is passed on. */
const struct record *invite_recv_guest(struct trust *trust,
    const struct ipport *from, const struct invite_request *r, const char *by);
/* If this is the identity that this host asks with, use its signing key. */
bool invite_take_identity(struct trust *trust, const struct identity *id);
/* Send the twin of an admission to the host that asks for it. */
void invite_deliver(struct trust *trust, const struct record *r);
void invite_start(struct trust *trust, int64_t now);
void invite_tick(struct trust *trust, int64_t now);
void invite_recv_request(struct trust *trust, const struct ipport *from,
    const struct invite_request *r);
void
invite_recv_reply(struct trust *trust, int64_t now, const struct admission *a);
/* As mesh_invited() and mesh_invite(). */
char *invite_requests_json(const struct trust *trust);
bool
invite_command(struct trust *trust, const char *text, char *reply, size_t len);

/* Derive the public signing key from the invitation's seed. */
void invite_signing_key(
    const struct conf_invitation *i, uint8_t key[SIGNING_KEY_LEN]);
/* Compute the proof for a name and an identity. */
void invite_mac(const uint8_t secret[CONF_SECRET], const struct identity *id,
    const char *name, uint8_t mac[INVITED_MAC]);

#endif
