#ifndef WESHER_RULES_RULES_H
#define WESHER_RULES_RULES_H

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/sys/sys.h"
#include "common/values/values.h"
#include "wesher/proto/proto.h"
#include "wesher/self/self.h"
#include "wesher/swim/swim.h"
#include "wesher/trust/trust.h"

/* words.c */

/* The words of a line of access rules: wesher-rules(7). */
struct words {
	char *rest; /* of the line, which is changed */
	unsigned line; /* from 1 on; 0: the error is about the whole file */
	char error[240];
};

/* One end of a packet. */
struct party {
	const char *name; /* NULL: not known */
	bool has_key;
	uint8_t key[WG_KEY_LEN];
	struct ipaddr addr; /* of a machine that is no member; else len 0 */
};

/* Would this packet pass? */
struct query {
	struct party from, to;
	struct party router; /* of an address; without a name: any */
	uint8_t proto;
	uint16_t port;
};

/* The next word, or "" at the end. Blanks separate words, and in a list commas do, too. */
char *words_next(struct words *w, bool in_list);
bool word_is(const char *word, const char *keyword);
bool words_unexpected(struct words *w, const char *word, const char *expected);
bool words_expect(struct words *w, const char *keyword);
bool words_end(struct words *w);

/* Read "from A to B tcp|udp PORT" up to the end. The names point into the line. */
bool words_query(struct words *w, struct query *q);

/* compile.c */

/*
 * Compile a text of access rules, and run its tests. Returns the malloc'ed document that r
 * describes, without mesh, signer and signature. NULL: w has the line and the error.
 */
uint8_t *rules_compile(const char *text, struct rules *r, struct words *w);
/* Sign the document b, which r describes, with an Ed25519 secret key. */
void rules_sign(uint8_t *b, const struct rules *r,
    const uint8_t mesh[MESH_ID_LEN], const uint8_t *secret);

/* ruleset.c */

/* The signed access rules of this host, in the gossip process. */
struct document {
	uint8_t *b; /* malloc'ed; NULL: there is none */
	struct rules rules;
	struct rules_stamp stamp;
};

/* A command that waits for the members. */
struct rules_command {
	uint32_t id; /* 0: there is none */
	struct rules_stamp stamp;
	int64_t ask_at, until;
	uint8_t *staged; /* malloc'ed: the parts of the next one */
	size_t nstaged;
};

struct ruleset {
	struct self *self;
	struct trust *trust;
	struct document own; /* as wesher-priv enforces it */
	struct document pending; /* wesher-priv has not answered yet */
	uint32_t seq; /* of the last part of that */
	uint64_t blocked; /* packets */
	/* The last rules that a retired key has signed. */
	struct rules_stamp retired;
	bool is_refused; /* the kernel has refused the last one */
	unsigned filter; /* PRIV_FILTER_*, as wesher-priv has reported */
	int filter_error; /* why it cannot load the nftables table; or 0 */

	/* Default deny before a signature has shown that rules exist. */
	struct {
		bool is_on; /* as requested from wesher-priv */
		bool has_saved_tunnels; /* and no member has answered yet */
		bool was_needless; /* a claim has remained without proof */
		int64_t until; /* the end of the time for a proof; or NEVER */
	} precaution;

	struct {
		int64_t at, since; /* at NEVER: all members have the same */
		int64_t request_at; /* the earliest next request */
		struct ipport
		    source; /* has sent a notice since; ip.len 0: nobody */
		unsigned nsources;
		struct bucket answers;
	} fetch;
	struct rules_command command;
};

/* ruleset.c */
void ruleset_init(struct ruleset *rs, struct trust *trust);
void ruleset_free(struct ruleset *rs);
/* wesher-priv has started with this document. */
void ruleset_restore(struct ruleset *rs, const uint8_t *b, size_t len);
/* Is the signer of the own document no administrator at present? */
bool ruleset_is_orphan(const struct ruleset *rs);
/* Does this host know that signed rules exist? */
bool ruleset_knows(const struct ruleset *rs);
/* The least version with which this host is not default deny; 0: it needs none. */
uint32_t ruleset_required(const struct ruleset *rs);
/* Does it know of signed rules that it does not enforce? */
bool ruleset_denies_by_default(const struct ruleset *rs);
/* wesher-priv reports the state of its filter. */
void ruleset_filter_changed(struct ruleset *rs, const struct priv_result *r);
void ruleset_result(struct ruleset *rs, const struct priv_result *r);
void ruleset_tick(struct ruleset *rs, int64_t now);
int64_t ruleset_deadline(const struct ruleset *rs);
struct rules_stamp rules_stamp_of(const struct rules *r);

/* The next round comes as soon as a request is allowed. */
void rules_fetch_soon(struct ruleset *rs);
void rules_fetch_member_event(struct ruleset *rs, const struct member *mb);
void rules_fetch_round(struct ruleset *rs);
void rules_notify(struct ruleset *rs, const struct member *mb, bool asks);
void rules_recv_notice(struct ruleset *rs, const struct ipport *sender,
    const struct rules_notice *n);
/* Returns the malloc'ed reply, or NULL. */
uint8_t *
rules_recv_request(struct ruleset *rs, const struct ipaddr *from, size_t *len);
void rules_recv_reply(struct ruleset *rs, const uint8_t *b, size_t len);

/* precaution.c: each of the first three precedes the requests for those tunnels. */
void precaution_saved_tunnel(struct ruleset *rs);
/* A stream has brought this message, which may be a list of members. */
void precaution_stream(
    struct ruleset *rs, uint8_t type, const uint8_t *body, size_t len);
void precaution_member_joined(struct ruleset *rs, const struct member *mb);
/* End default deny if its reasons are gone. */
void precaution_follow_up(struct ruleset *rs);

/* load.c: the commands of the control socket, as in mesh.h. */
bool
rules_load_part(struct ruleset *rs, const char *text, char *reply, size_t len);
uint32_t rules_load(struct ruleset *rs, char *reply, size_t len);

/* verdict.c */

/* The first line of the text that lets the packet pass; 0: there is none. */
unsigned rules_verdict(const struct rules *r, const struct query *q);

/* The text of a document. It has no NUL. */
const char *rules_text(const struct rules *r, size_t *len);
/* The length of the line at the start of a text, and where the next one begins. */
size_t rules_line(const char *text, size_t len, size_t *next);

#endif
