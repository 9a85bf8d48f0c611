#ifndef WESHER_SIGN_SIGN_H
#define WESHER_SIGN_SIGN_H

#include <sys/types.h>

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <jansson.h>
#include <sodium.h>

#include "common/boundary/boundary.h"
#include "common/signed/signed.h"
#include "common/values/values.h"
#include "wesher/options/options.h"
#include "wesher/state/state.h"
#include "wesher/trust/trust.h"

/* passphrase.c */

/* The passphrase of the administrator's key, from the terminal or from a file. */
#define PASS_MAX   1024 /* with its NUL */
#define PASS_MIN   8
#define PASS_FORMS 3

/*
 * What a text may mean, the likeliest first. A new key gets the first form. The others
 * open a key that an older release has made of the same file.
 */
struct passphrase {
	unsigned n;
	char form[PASS_FORMS][PASS_MAX];
};

/* The same for a new key: ask twice, and refuse a short one. */
int
passphrase_get_new(const char *option, const char *file, struct passphrase *p);

/* admin_key.c */

/* The administrator's key, in a file with a passphrase. No daemon reads it. */
#define ADMIN_SECRET_LEN 64

/* The caller wipes it. */
struct admin_key {
	const char *file;
	uint8_t pub[ADMIN_KEY_LEN];
	struct admin_sealed {
		uint8_t salt[crypto_pwhash_SALTBYTES];
		uint8_t nonce[crypto_secretbox_NONCEBYTES];
		uint8_t box[crypto_secretbox_MACBYTES + ADMIN_SECRET_LEN];
	} sealed;
	bool is_open;
	uint8_t secret[ADMIN_SECRET_LEN];
};

/* These return 0, or -1: logged. */

/* Generate a key and write it to a new file, with a passphrase from the terminal or from pass_file. */
int admin_key_create(struct admin_key *k, const char *file, const char *option,
    const char *pass_file);
/* Unlock the key that replaces the administrator's key, or create it if the file is missing. */
int admin_key_successor(
    struct admin_key *k, const char *file, const struct options *o);
/* Read the file, which gives the public key. */
int admin_key_read(struct admin_key *k, const char *file);
/* The same unless it is open, with the passphrase from the terminal or that file. */
int admin_key_unlock(
    struct admin_key *k, const char *option, const char *pass_file);
/* Replace the file of an open key by one with this passphrase. */
int admin_key_protect(struct admin_key *k, const char *passphrase);

/* snapshot.c */

/*
 * What a member says about its mesh, for a command that signs. It comes from the gossip
 * process or from a request, so every byte may be a lie. plan.c uses only what has a
 * valid signature.
 */
#define SNAPSHOT_MAX	   (RECORDS_TOTAL_MAX + EXPELLED_MAX + MAX_PEERS + FAILED_MAX)
#define SNAPSHOT_ADDRS_MAX 8

struct snapshot_entry {
	struct record record;
	uint8_t
	    is_host; /* the record is the claim of a host, not one of the set */
	uint8_t is_alive;
};

/* It is large, but only the entries in use take memory. */
struct snapshot {
	uint8_t mesh
	    [MESH_ID_LEN]; /* zeros: an older release, with only the old format */
	uint8_t has_id; /* a record has fixed the id */
	uint8_t uses_v1, informed;
	/* For an invitation. */
	uint8_t name_is_taken; /* in a different letter case */
	uint8_t allow_static;
	uint16_t cluster_port, wireguard_port;
	char overlay[IPNET_STRLEN];
	struct priv_ep doors[SNAPSHOT_ADDRS_MAX];
	uint32_t n;
	struct snapshot_entry entry[SNAPSHOT_MAX];
};

/* Returns an empty roster for free(3). Ends the process when out of memory. */
struct snapshot *snapshot_new(void);
void snapshot_clear(struct snapshot *r);

static inline bool
snapshot_has_mesh(const struct snapshot *r)
{
	return !check_is_zero(r->mesh, MESH_ID_LEN);
}

/* plan.c */

/*
 * The records that a command is about to sign. They follow from what the operator has
 * typed, and from the entries of the roster whose signatures are valid. The operator
 * sees them before the passphrase is asked for.
 */
struct plan {
	const struct snapshot *snapshot;
	struct admins trusted; /* whose signatures count */
	const struct ledger *ledger; /* root's on this host; or NULL */
	uint8_t signer[ADMIN_KEY_LEN];
	uint32_t now; /* s since 1970 */
	struct record
	    *v; /* malloc'ed; the last one says what the command does */
	size_t n;
};

/* Forget the records. */
void plan_clear(struct plan *p);

/* These add records. They return 0, or -1: logged. */
int plan_admit(struct plan *p, const char *name, const struct identity *id);
int plan_expel(struct plan *p, const char *name);
int plan_ticket(struct plan *p, const char *names, uint32_t seconds,
    const uint8_t key[SIGNING_KEY_LEN]);
/* which is a ticket's id or its pattern. With keep, admit the hosts that came by it. */
int plan_end_ticket(struct plan *p, const char *which, bool keep);
/* End the old format. With a successor, that key signs all that the signer has signed. */
int plan_upgrade(struct plan *p, const uint8_t *successor);

/*
 * Would a machine without this ledger sign something from the roster that the ledger
 * contradicts? With a name, only the admission of that host is in question. Returns 0, or
 * -1: logged.
 */
int plan_check_snapshot(struct plan *p, const char *name);

/* Print a line for each record. */
void plan_show(const struct plan *p, FILE *out);
/* Sign the records that are this key's. */
void plan_sign(struct plan *p, const uint8_t secret[ADMIN_SECRET_LEN]);

/* "TIME SIGNATURE" of a record's twin: 10 digits, a blank, 88 characters, NUL. */
#define V1_SIG_TEXT 100
const char *v1_sig_str(const struct record *r, char text[V1_SIG_TEXT]);

/* proxy.c */

/*
 * The proxy talks to the daemon for a command that stays root or holds a secret.
 * The gossip process may have chosen every byte of the records below.
 */
struct proxy {
	char interface[IFNAMSIZ]; /* of the daemon that it asks */
	int fd;
	pid_t pid;
	struct snapshot *shared; /* with the workers */
};

#define PROXY_JOINS 5

/* What the daemon says about this host. */
struct host_report {
	char name[NAME_MAX_LEN + 1];
	struct identity id;
	uint8_t has_identity; /* it runs with --admin-key */
	uint8_t admitted;
	uint8_t has_records; /* it answers `records` */
	uint8_t is_alone;
	uint8_t nown; /* entries of join that are this host */
	/* This host as it is announced and observed, unless it is behind NAT. Without
	 * has_records, living members follow. */
	struct priv_ep join[PROXY_JOINS];
};

/* Put those addresses before the doors of a roster. */
void host_report_doors(const struct host_report *r, struct snapshot *snapshot);

/* The hosts that ask for an admission; unused entries are zeros. */
struct invited_report {
	struct invited_entry {
		char name[NAME_MAX_LEN + 1];
		struct identity id;
		uint8_t proof[INVITED_MAC];
	} host[INVITED_HOSTS_MAX];
};

/* What the configuration of a new device needs. */
#define DEVICE_NETS_MAX (1 + RANGES_MAX + ADVERTISED_MAX)
struct device_report {
	struct ipnet addr, dns; /* dns.ip.len 0: none */
	uint16_t port, nnets;
	struct ipnet nets[DEVICE_NETS_MAX];
};

/*
 * Start the proxy. Call it before any secret is read, since the proxy is a copy of
 * this process. find: the caller needs p->interface, so the daemon is found now and not
 * with each question. 0, or -1: logged.
 */
int proxy_start(
    struct proxy *p, const struct conf *c, const struct options *o, bool find);
void proxy_stop(struct proxy *p);

/* These return an exit status: 0, 1 (refused) or 2 (no answer). Errors are logged. */
int proxy_host(const struct proxy *p, struct host_report *out);
int proxy_invited(const struct proxy *p, struct invited_report *out);
/* Send the line that adds a device. */
int proxy_device(
    const struct proxy *p, const char *line, struct device_report *out);
/* Get the roster for a name, or the whole one if it is NULL. */
int
proxy_snapshot(const struct proxy *p, const char *name, struct snapshot *out);
/* Read the cluster key from the saved state. The caller wipes it. */
int proxy_cluster_key(const struct proxy *p, uint8_t key[CLUSTER_KEY_LEN]);
/* Send a line of gossip/control.h. The daemon's "ok" goes to out, unless that is NULL. */
int proxy_command(const struct proxy *p, const char *line, FILE *out);

/* request.c */

/*
 * The lines that `wesher request` prints and `wesher admit` reads: wesher-protocol(7),
 * Requests. A request is a line with identity and name, and then a roster.
 */
#define RECORD_LINE_HEAD "wesher-record-1 "

struct request {
	bool has_host; /* false: it has only a roster */
	struct identity id;
	char name[NAME_MAX_LEN + 1];
	struct snapshot *snapshot; /* the caller's */
};

/* whole: also print the settings and all hosts. */
void request_write(const struct request *r, bool whole, FILE *out);
/* Read the next request of a text, which is changed, and move *text behind it. Returns
 * 1, 0 at the end, or -1 at a line of a different kind. */
int request_read(char **text, struct request *r);

/* Returns the next line without blanks around it, or NULL. Empty lines and comments are
 * skipped. */
char *request_next_line(char **text);
/* Read standard input. Returns the text for free(3), or NULL: logged. */
char *request_input(void);

/* session.c */

/*
 * What the commands share that sign on a member: invite, expel, admin upgrade and admin
 * replace. The functions return an exit status: 0, 1, or 2 if no daemon answers. Errors
 * are logged.
 */
struct session {
	const struct options *o;
	struct proxy proxy;
	struct host_report host;
	struct snapshot *snapshot;
	struct admin_key key;
	struct plan plan;
};

/* Find the daemon, and read root's files and the public part of the key. Call
 * session_end() in any case. */
int
session_start(struct session *s, const struct conf *c, const struct options *o);
void session_end(struct session *s);
/* Refuse a key that is no administrator's here. */
int session_check_key(const struct session *s);
/* Get the roster for a name, or the whole one if it is NULL. This begins a new plan. */
int session_ask(struct session *s, const char *name);
/* Ask for the passphrase, unless that was done. */
int session_unlock(struct session *s);
/* Sign the plan and give it to the daemon. Its answer goes to out, unless that is NULL. */
int session_publish(struct session *s, FILE *out);
/* Sign the admission of this host, which the first host of a mesh lacks. */
int session_admit_self(struct session *s);

/* Check a roster against root's ledger, which may be NULL. */
int snapshot_check(struct snapshot *r, const struct ledger *l);
/* Give signed records to the daemon. */
int records_publish(const struct proxy *p, const struct record *v, size_t n,
    bool replace, FILE *out);

/* invite.c: these functions return 0, or -1 after logging the error. */

/* Fill an invitation with the snapshot's settings, the hosts of --join and a new secret. */
int
invitation_fill(const struct conf *c, const struct snapshot *r, struct conf *t);
/* Add the ticket that --ticket and --expires describe to the signing plan. */
int invitation_plan_ticket(
    struct plan *p, const struct options *o, const struct conf *t);
int invitation_print(const struct conf *t);

/* signed_rules.c */

/* Signed access rules on their way between the operator's commands and the daemon. */
#define SIGNED_RULES_HEAD "wesher-rules-1:"
#define SIGNED_RULES_END  '.'

/* Print a document as text, with the prefix before each line. */
void signed_rules_print(const struct rules *r, const char *prefix, FILE *out);
/* Find such a text among other lines; its prefix may be "# ". r is valid until the next
 * call, and has zeros if there is none. Returns 0, or -1 if it is damaged: logged. */
int signed_rules_find(const char *text, struct rules *r);
/* Give a document to the daemon, whose answer goes to out, and check that root has saved
 * it. Returns an exit status. */
int signed_rules_give(
    const struct proxy *p, const uint8_t *b, size_t len, FILE *out);

/* The access rules that the successor of the administrator's key signs again. */
struct renewal {
	uint8_t *b; /* for free(3); NULL: there is nothing to sign */
	struct rules rules;
};

/*
 * Choose the later of the rules that root has saved for the interface and those of a
 * request; either may be NULL. Show them, if the plan of plan_upgrade() retires their signer. Rules that
 * cannot be signed again get a warning.
 */
void renewal_plan(struct renewal *n, const struct plan *p,
    const uint8_t successor[ADMIN_KEY_LEN], const char *interface,
    const struct rules *requested);
/* Load the rules that the successor has signed, unless this host has a later version.
 * The key is replaced by then, so a failure only gets a warning. */
void renewal_load(const struct proxy *p, const struct rules *r);

/* this_host.c */

/*
 * The name and the keys of this host, as far as root knows them itself. The
 * functions return 0, or -1: logged.
 */

/* Get the name from the kernel. The daemon must have reported the same. */
int this_host_name(const struct host_report *r, char name[NAME_MAX_LEN + 1]);

/*
 * Get the WireGuard key from the file of wesher-priv. The daemon must have reported
 * the same. The signing key is the reported one: its secret belongs to the gossip
 * process. Without root the reported keys are taken, with a warning.
 */
int this_host_identity(
    const struct host_report *r, const char *interface, struct identity *id);

/* Get the public WireGuard key from that file. */
int this_host_key(const char *interface, uint8_t key[WG_KEY_LEN]);

/* Say if the invitation is for a different name. A new ticket is refused then. */
int this_host_check_invited(struct conf *c);

/*
 * Before a start with an invitation: fill in the seed and the proof or the admission of
 * c->invitation, and wipe its secret. Makes the WireGuard key if the start would.
 */
int this_host_prove(struct conf *c, const struct options *o);

#endif
