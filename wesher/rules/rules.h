#ifndef WESHER_RULES_RULES_H
#define WESHER_RULES_RULES_H

/*
 * Access rules: wesher-rules(7). The operator's commands compile their text into a
 * document and sign it. The gossip process keeps the signed document in struct ruleset,
 * passes it to wesher-priv, and spreads it to the members.
 */

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/sys/sys.h"
#include "common/values/values.h"
#include "wesher/proto/proto.h"
#include "wesher/self/self.h"
#include "wesher/swim/swim.h"
#include "wesher/trust/trust.h"

/* words.c */

struct rules_observer;

/* The tokenizer state for one line of access rules: wesher-rules(7). */
struct words {
	char *rest; /* the unread part of the line; reading changes it */
	unsigned
	    line; /* counted from 1; 0: the error is about the whole file */
	char error[240];
	const struct rules_observer *observer; /* or NULL */
	bool
	    has_intent; /* rules_compile() has met a `pass` or a `test` line. */
};

/* The source or the destination of a packet, or its subnet router. */
struct party {
	const char *name; /* NULL: not known */
	bool has_key;
	uint8_t key[WG_KEY_LEN];
	struct ipaddr addr; /* set only for a host outside the mesh */
	bool is_advertised; /* by the filtering host */
	/* What the filtering host doubts: wesher-priv(8), Access rules. */
	bool is_unadmitted, name_is_taken, key_is_unproven;
};

/* A hypothetical packet to test against the rules. */
struct query {
	struct party from, to;
	/* The subnet router for to.addr. If its name is NULL, any router matches. */
	struct party router;
	uint8_t proto; /* IPPROTO_ICMP stands for a ping in both families */
	uint16_t port;
};

/* The next word, or "" at the end. Blanks separate words, and in a list commas do, too. */
char *words_next(struct words *w, bool in_list);
bool word_is(const char *word, const char *keyword);
/* These three return false on a syntax error, with the message in w->error. */
bool words_unexpected(struct words *w, const char *word, const char *expected);
bool words_expect(struct words *w, const char *keyword);
bool words_end(struct words *w);

/* Read "from A to B tcp|udp PORT" or "from A to B icmp" up to the end. The names point into the line. */
bool words_parse_query(struct words *w, struct query *q);

/* compile.c */

/*
 * Compile a text of access rules, and run its tests. Returns the malloc'ed document that r
 * describes, without mesh, signer and signature. On an error it returns NULL, and
 * w has the line and the message.
 */
uint8_t *rules_compile(const char *text, struct rules *r, struct words *w);
/* Is told of each word that stands for members, and of each test. */
struct rules_observer {
	void (*word)(
	    void *arg, unsigned line, const char *word, const struct rule *x);
	void (*test)(
	    void *arg, unsigned line, const struct query *q, bool passes);
	void *arg;
};
/* Read the text within a document again. */
void rules_observe(const struct rules *r, const struct rules_observer *o);
/* Sign the document b, which r describes, with an Ed25519 secret key. */
void rules_sign(uint8_t *b, const struct rules *r,
    const uint8_t mesh[MESH_ID_LEN], const uint8_t *secret);

/* ruleset.c */

/* A compiled and signed text of access rules. */
struct document {
	uint8_t *b; /* malloc'ed; NULL: there is no document */
	struct rules rules; /* points into b */
	struct rules_stamp stamp;
};

/* `wesher rules load`, which waits until the members confirm the rules. */
struct rules_command {
	uint32_t id; /* 0: no command waits */
	struct rules_stamp stamp; /* identifies the rules being loaded */
	int64_t ask_at; /* when to ask the members again */
	int64_t until; /* when to answer without their confirmation */
	/* The parts of the next document that have arrived so far; malloc'ed. */
	uint8_t *staged;
	size_t staged_len;
};

/* The signed access rules of this host, in the gossip process. */
struct ruleset {
	struct self *self;
	struct trust *trust;
	struct document own; /* the document that wesher-priv enforces */
	struct document local; /* --rules-file, for answers to members */
	struct document pending; /* wesher-priv has not answered yet */
	/* The sequence number of the request that carried the last chunk of `pending`. */
	uint32_t pending_seq;
	uint64_t blocked; /* packets that the rules have dropped */
	/* The last document that was refused because a retired key has signed it. */
	struct rules_stamp retired;
	bool is_refused; /* the kernel has refused the last document */
	unsigned filter; /* PRIV_FILTER_*, as wesher-priv has reported */
	int filter_error; /* errno from loading the nftables table, or 0 */

	/* Temporary default deny while rules may exist but none are verified; see
	 * precaution.c. */
	struct {
		bool is_on; /* as requested from wesher-priv */
		/* This host has returned, and may have missed records or rules. */
		bool awaits_records;
		int64_t fetch_until; /* end of its wait for later rules */
		bool had_false_claim; /* announced rules have never arrived */
		int64_t until; /* end of the wait for signed rules, or NEVER */
	} precaution;

	/* The rounds in which this host compares its document with the members'. */
	struct {
		int64_t at; /* the next round; NEVER: all members agree */
		int64_t since; /* start of the rounds, for backoff */
		int64_t request_at; /* the earliest next request */
		struct ipport source; /* whom to ask next; ip.len 0: nobody */
		unsigned nsources; /* the candidates since the last request */
		struct bucket answers; /* limits the replies to other hosts */
	} fetch;
	struct rules_command command;
};

void ruleset_init(struct ruleset *rs, struct trust *trust);
void ruleset_free(struct ruleset *rs);
/* Keep the document with which wesher-priv has started. */
void ruleset_restore(struct ruleset *rs, const uint8_t *b, size_t len);
void ruleset_keep_local(struct ruleset *rs, const uint8_t *b, size_t len);
/* Were this host's rules signed by a key that has lost its administrator status? */
bool ruleset_signer_is_retired(const struct ruleset *rs);
/* Does this host know that signed rules exist? */
bool ruleset_knows_rules_exist(const struct ruleset *rs);
/* Returns the lowest rules version that this host must enforce to leave default deny,
 * or 0 if it needs no rules. */
uint32_t ruleset_required_version(const struct ruleset *rs);
/* Does this host know of signed rules that it does not enforce? */
bool ruleset_denies_by_default(const struct ruleset *rs);
/* wesher-priv reports the state of its filter. */
void ruleset_filter_changed(struct ruleset *rs, const struct priv_result *r);
/* wesher-priv has accepted or refused a part of the pending document. */
void ruleset_result(struct ruleset *rs, const struct priv_result *r);
void ruleset_tick(struct ruleset *rs, int64_t now);
int64_t ruleset_deadline(const struct ruleset *rs);
/* The version and the start of the signature, by which members compare documents. */
struct rules_stamp rules_stamp_of(const struct rules *r);

/* fetch.c */

void rules_fetch_member_event(struct ruleset *rs, const struct member *mb);
void rules_recv_notice(struct ruleset *rs, const struct ipport *sender,
    const struct rules_notice *n);
/* Returns the malloc'ed reply, or NULL. */
uint8_t *
rules_recv_request(struct ruleset *rs, const struct ipaddr *from, size_t *len);
void rules_recv_reply(struct ruleset *rs, const uint8_t *b, size_t len);

/* precaution.c */

/* The next four may turn on default deny, so call them before requesting tunnels to
 * the hosts concerned. */
void precaution_await_records(struct ruleset *rs);
void precaution_before_tunnel(struct ruleset *rs);
/* A stream has brought this message, which may be a list of members. */
void precaution_scan_member_list(
    struct ruleset *rs, uint8_t type, const uint8_t *body, size_t len);
void precaution_member_joined(struct ruleset *rs, const struct member *mb);
/* Request the current state, also after wesher-priv was too busy for it. */
void precaution_send(const struct ruleset *rs);
/* End the temporary default deny once it is not needed. */
void precaution_end_if_unneeded(struct ruleset *rs);

/* load.c */

/* Receive one chunk of signed rules, and load the assembled rules. See
 * mesh_rules_part() and mesh_rules_load(). */
bool
rules_load_part(struct ruleset *rs, const char *text, char *reply, size_t len);
uint32_t rules_load(struct ruleset *rs, char *reply, size_t len);

/* verdict.c */

/* The first line of the text that lets the packet pass; 0: there is none. */
unsigned rules_verdict(const struct rules *r, const struct query *q);

/* A class of packets, with any protocol and port. NULL in both fields of an end, or as the
 * router, stands for anybody. A default route stands for what an exit node carries. */
struct reach {
	const struct party *from, *router;
	const struct ipnet *from_net, *to_net;
};
/* Does any line let one of these packets pass? */
bool rules_reach(const struct rules *r, const struct reach *reach);

/* The source text within a document, which is not NUL-terminated. */
const char *rules_text(const struct rules *r, size_t *len);
/* The length of the line at the start of a text, and where the next one begins. */
size_t rules_line(const char *text, size_t len, size_t *next);

/* host_model.c */

struct host_model {
	struct party self;
	uint16_t cluster_port; /* 0: not known */
	const struct route_options *roles; /* NULL: it may route anything */
	/* Its addresses outside of the mesh as the members see them, with netmasks. */
	const struct ipnet *addrs;
	size_t naddrs;
	const struct rules *signed_rules, *local_rules; /* or NULL */
	bool denies; /* It is default deny. */
};

/* The first packet of a connection, as one host sees it. */
struct first_packet {
	struct query query;
	/* A container is masqueraded by its host, and a LAN is not. */
	enum { FROM_TUNNEL, FROM_HOST, FROM_CONTAINER, FROM_LAN } ingress;
	/* TO_HOST is the overlay address. TO_TUNNEL is all that a different member routes. */
	enum { TO_HOST, TO_OWN_DEVICE, TO_TUNNEL, TO_ADDRESS } recipient;
	bool is_trusted; /* --trust-iface names the incoming interface. */
	bool is_from_own_device;
};

/* Is a that overlay address, or the IPv6 address that an IPv4 mesh derives from it? */
bool is_addr_of(const struct ipaddr *a, struct ipaddr overlay);
/* Is the address one that an exit node gets from its clients? */
bool is_internet_addr(const struct ipaddr *a);
/* Does a host with these roles answer queries at dns_service_addr()? */
bool host_serves_dns(const struct route_options *r);
/* Is the packet such a query? */
bool query_is_for_dns_service(const struct query *q);

struct verdict {
	bool passes;
	const char *why; /* NULL if a line lets it pass */
	/* That line, or one that would if a name or key were proven; otherwise 0. */
	unsigned line;
	const struct rules *rules;
};

struct verdict
packet_verdict(const struct host_model *h, const struct first_packet *p);
/* The verdict of a receiving host of which only its rules are known. r may be NULL. */
struct verdict rules_test(const struct rules *r, const struct query *q);

/* entitled_names.c */

/* Call fn for each exact name that may send or route by these rules. */
void rules_each_entitled_name(
    const struct rules *r, void (*fn)(void *arg, const char *name), void *arg);

/* where says what gives the name its rights, such as "--exit-node". */
typedef void ticket_name_fn(void *arg, const char *name, const char *where);
/* Call found, perhaps repeatedly, for each name with rights that only a ticket protects. */
void entitled_names_at_risk(
    const struct ruleset *rs, ticket_name_fn *found, void *arg);

#endif
