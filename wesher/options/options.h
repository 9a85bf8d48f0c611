#ifndef WESHER_OPTIONS_OPTIONS_H
#define WESHER_OPTIONS_OPTIONS_H

#include <sys/types.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/boundary/boundary.h"
#include "common/sandbox/sandbox.h"
#include "common/signed/signed.h"
#include "common/values/values.h"
#include "wesher/launch/launch.h"

struct command;

/* invitation.c */

/*
 * An invitation or a ticket as text: "wesher-invitation-1-" and JSON in base64, with all
 * that a new host needs. Both functions hold it in a struct conf of its own, in which
 * zeros mean that the text has no such setting.
 */
#define INVITATION_HEAD "wesher-invitation-1-"
#define INVITATION_MAX	8192

/* Returns its length, or 0 if it is too long or has a name that is not UTF-8. */
size_t invitation_write(const struct conf *c, char text[INVITATION_MAX]);
/* Find one in a text as people paste it. 0, or -1: there is none. Wipes the text. */
int invitation_read(char *text, struct conf *c);

/* The key pair with which the hosts of a ticket sign their admissions. */
#define TICKET_SECRET_LEN 64
void ticket_keys(const uint8_t secret[CONF_SECRET],
    uint8_t pub[SIGNING_KEY_LEN], uint8_t key[TICKET_SECRET_LEN]);

/* option_routes.c */

/* The lists of --advertise-routes, --accept-routes and --exit-node. These append to r,
 * and skip repetitions. They return 0, or -1 with the wrong part and its fault in why. */
int ranges_advertise(const char *s, struct ranges *r, char *why, size_t len);
int ranges_accept(const char *s, struct ranges *r, char *why, size_t len);
int ranges_exit_nodes(const char *s, struct ranges *r, char *why, size_t len);

/* Do they fit the other options? 0, or -1 with a line in err. */
int ranges_check(const struct conf *c, char *err, size_t len);

/* option_keyfile.c */

/* The least --mtu, and the least for an IPv6 overlay network. */
#define MTU_MIN	     576
#define MTU_MIN_IPV6 1280

/*
 * Options and environment of the operator's command. Every long option X-Y has
 * the variable WESHER_X_Y; a flag wins. An empty variable counts as unset.
 */

#define OPT_IDS_MAX   96
#define OPT_WORDS_MAX 8
#define OPT_WARN_MAX  4
#define OPT_LINE      320 /* an error or warning */

/* What an invitation says about its mesh. Zeros: nothing. */
struct settings {
	struct ipnet overlay;
	uint16_t cluster_port, wireguard_port;
	bool allow_static;
};
#define FINGERPRINT_TEXT 33

#define DEF_EXPIRES (24 * 3600)

/* What does not travel in struct conf. Pointers go into argv or envp. */
struct options {
	const struct command *command; /* agent if none was given */
	bool has_command; /* one was given */
	bool help, version; /* that flag was met, and the rest was not read */
	const char *key_file; /* NULL: none; already read */
	const char *priv; /* --priv, or NULL */
	const char *invitation_file; /* NULL: none; already read */
	struct settings invited; /* of that invitation, or of an earlier one */
	char fingerprint[FINGERPRINT_TEXT]; /* of that invitation */
	bool is_clone; /* a different host may have the same WireGuard key */
	bool given[OPT_IDS_MAX]; /* by opt_id: as a flag or a variable */
	bool has_admission; /* --admission was given */
	const char *admin_file; /* with the administrator's key */
	const char *pass_file; /* with its passphrase, or NULL: ask */
	const char *new_admin_file, *new_pass_file; /* or NULL */
	const char *ticket, *expel, *end_ticket; /* or NULL */
	uint32_t expires; /* seconds; of a ticket */
	bool replace, keep, records, upgrade;
	bool has_interface; /* --interface was given */
	const char *operand; /* of the command, checked; or NULL */
	const char
	    *name; /* the second operand, of a command with tasks; or NULL */
	const char *words[OPT_WORDS_MAX]; /* rules: what follows the task */
	unsigned nwords;
	uint8_t mesh[MESH_ID_LEN]; /* rules sign; or zeros */
	const char *rules_file,
	    *psk_file; /* or NULL; the second is already read */
	uint8_t psk[PSK_LEN];
	uint32_t invited_rules; /* the version that the invitation requires */
	const char *endpoint; /* device; or NULL */
	bool full_tunnel; /* device */
	bool json; /* status, monitor, check */
	bool verbose, watch, graph; /* status */
	bool generate, rotate, now, new_wireguard; /* key */
	unsigned nwarn;
	char warn[OPT_WARN_MAX][OPT_LINE];
};

/* Overwrite the cluster key's text in argv and envp. */
void options_wipe(int argc, char **argv, char **envp);

/* option_table.c */

#define F_BOOL	 0x01 /* --flag, --flag=true */
#define F_NOENV	 0x02
#define F_SECRET 0x04 /* the value is never shown */
#define F_REPEAT 0x08 /* accumulates */
#define F_EMPTY	 0x10 /* an empty value counts as unset, as for Go wesher */

#define ENV_PREFIX "WESHER_"

/*
 * What the shells offer for a value or an operand: words with blanks between
 * them, or @ and the name of a function in the files of dist/completions.
 */
#define VALUES_FILES	"@files"
#define VALUES_HOSTS	"@hosts"
#define VALUES_MEMBERS	"@members"
#define VALUES_MESHES	"@meshes"
#define VALUES_DEVICES	"@devices"
#define VALUES_USERS	"@users"
#define VALUES_COMMANDS "@commands"
#define VALUES_LEVELS	"debug info warn error"

/* The order of this list is the order in the help. */
enum opt_id {
	O_GRAPH,
	O_JSON,
	O_VERBOSE,
	O_WATCH,
	O_GENERATE,
	O_ROTATE,
	O_NOW,
	O_NEW_WIREGUARD,
	O_RECORDS,
	O_REPLACE,
	O_TICKET,
	O_EXPIRES,
	O_EXPEL,
	O_END_TICKET,
	O_KEEP,
	O_UPGRADE,
	O_FULL_TUNNEL,
	O_ENDPOINT,
	O_MESH,
	O_ADMIN_FILE,
	O_PASSPHRASE_FILE,
	O_NEW_ADMIN_FILE,
	O_NEW_PASSPHRASE_FILE,
	O_CLUSTER_KEY, /* this one and all below are the daemon's */
	O_CLUSTER_KEY_FILE,
	O_INVITATION_FILE,
	O_JOIN,
	O_INIT,
	O_BIND_ADDR,
	O_BIND_IFACE,
	O_ADVERTISE_ADDR,
	O_CLUSTER_PORT,
	O_WIREGUARD_PORT,
	O_OVERLAY_NET,
	O_EXCLUSIVE_NET,
	O_OVERLAY_ADDR,
	O_INTERFACE,
	O_MTU,
	O_KEEPALIVE,
	O_HOLD_DOWN,
	O_FORGET_AFTER,
	O_KEEP_INTERFACE,
	O_NO_ETC_HOSTS,
	O_HOSTS_DOMAIN,
	O_ALLOW_STATIC,
	O_ADMIN_KEY,
	O_ADMISSION,
	O_RELAY,
	O_RELAY_RATE,
	O_ADVERTISE_ROUTES,
	O_NO_SNAT,
	O_ACCEPT_ROUTES,
	O_ADVERTISE_EXIT_NODE,
	O_EXIT_NODE,
	O_DNS,
	O_GATEWAY,
	O_RULES_FILE,
	O_REQUIRE_RULES,
	O_TRUST_IFACE,
	O_PSK_FILE,
	O_REQUIRE_PSK,
	O_METRICS,
	O_LOG_LEVEL,
	O_DEBUG,
	O_USER,
	O_PRIV,
	O_VERSION,
	O_HELP,
	NOPTS
};

struct opt {
	const char *name;
	const char *arg; /* NULL for F_BOOL */
	unsigned flags;
	const char
	    *values; /* what the shells offer, see VALUES_FILES; or NULL */
	const char *expect; /* what a value must be */
	const char *help;
};
extern const struct opt opts[NOPTS];
_Static_assert(NOPTS <= OPT_IDS_MAX, "struct options notes each option");

static inline bool
opt_is_given(const struct options *o, enum opt_id id)
{
	return o->given[id];
}

/* The letter of an option's short form, or 0. */
char opt_letter(enum opt_id id);
/* Does it say what is signed? Only one of these can be given, and only once. */
bool opt_is_action(enum opt_id id);
/* Is it an error to give both? */
bool opt_excludes(enum opt_id a, enum opt_id b);

/* By the first n bytes of a name or alias; NOPTS when there is none. */
enum opt_id opt_find(const char *name, size_t n);
/* By the first n bytes of a variable's name, WESHER_X_Y; likewise. */
enum opt_id opt_find_env(const char *var, size_t n);

/*
 * Set the field of an option. 0, or -1: v is not what opts[id].expect says. Not
 * for O_CLUSTER_KEY and the lists of option_ranges.h, which have several errors.
 */
int opt_set(enum opt_id id, const char *v, struct conf *c, struct options *o);

/*
 * Read the keys from o->key_file ("-" is standard input). A file that everybody
 * can read is worth a warning. 0, or -1 with a line in err that holds nothing of
 * the file.
 */
int keyfile_option(struct conf *c, struct options *o, char *const *envp,
    char *err, size_t errlen);
/* The same for the secret in o->psk_file. */
int psk_option(struct conf *c, struct options *o, char *const *envp, char *err,
    size_t errlen);

/* option_value.c */

/*
 * Values of options: text in, value out. Pure; nothing is allocated, logged
 * or kept. All return 0, or -1 with *out as it was, unless said otherwise.
 */

/* true/false, yes/no, on/off, t/f, 1/0; any case. */
int value_bool(const char *s, bool *out);

/* An enum log_level by its name, or by Go wesher's; any case. */
int value_level(const char *s, int *out);

/* The name of a host, not an address, without a port. */
bool value_is_name(const char *s);

/*
 * The overlay network, host bits zeroed; at least 2 of them are left, and it
 * is neither loopback nor multicast.
 */
int value_overlay(const char *s, struct ipnet *out);

/* What a LEVEL is, in words. */
#define VALUE_LEVEL "debug, info, warn or error"

/*
 * Append HOST[,HOST]... to c->join; a part that stands there already is skipped.
 * HOST is as in host_port.h, or NAME/HOST. On -1 c->join may hold parts from
 * before the bad one.
 */
int value_join(const char *s, struct conf *c);

/*
 * Set c->keys to KEY[,KEY]..., each 32 bytes in base64, that of URLs too; a
 * repeated key is kept once. On -1 why says what is wrong without a byte of the
 * key, and c has no key.
 */
int value_keys(const char *s, struct conf *c, char *why, size_t whylen);

/* A value for an error: cut, and hidden if it may be a misplaced key. */
const char *value_shown(const char *s, char *buf, size_t buflen);

/* saved_admins.c */

/* Before a start: complete the mode, the administrators and the mesh id from root's
 * files, and save them there. Ends the process after an error. */
void saved_admins(struct conf *c, const struct options *o);
/* After a start with --admission off has succeeded: forget the administrators. */
void saved_admins_remove(const char *interface);
/* Get the keys of the last start, after all successions. False: there are none. */
bool saved_admins_read(const char *interface, struct admins *out);
/* Did the last start have admission? */
bool saved_admins_exist(const char *interface);
/* Returns root's ledger until the next call, or NULL if it cannot be read. */
const struct ledger *saved_ledger(const char *interface);

/* saved_invitation.c */

/*
 * The settings of an invitation, for this start and for later ones: wesher(8),
 * --invitation-file. An option that is given counts in their place.
 */

/* Read o->invitation_file, if there is one, or else what an earlier start has saved. 0,
 * or -1 with a line in err that holds nothing of the file. */
int invitation_option(struct conf *c, struct options *o, char *const *envp,
    char *err, size_t errlen);
/* Keep the settings of an invitation, or drop the saved ones with --init. */
void saved_invitation(const struct conf *c, const struct options *o);

/* saved_ports.c */

/* Fill c->saved_ports from the file beside the WireGuard key, and add the ports of
 * --join to that file. --init discards it. */
void saved_ports(struct conf *c);

/* saved_rules.c */

/* Root's files of access rules. The documents stay valid until the next call. */
struct saved_rules {
	struct rules signed_rules;
	struct rules local; /* of the last start */
	uint32_t required; /* the least version, by an invitation */
	bool free_slot, is_damaged;
};

void saved_rules_read(const char *interface, struct saved_rules *s);
/* Before a start, behind saved_admins(): complete c, and fill a. Ends the process after
 * an error. */
void saved_rules_start(
    struct conf *c, const struct options *o, struct launch_access *a);
/* Read and compile a file. Returns as rules_compile(), and logs errors. */
uint8_t *rules_file_compile(const char *file, struct rules *r);

/* service.c */

/* Where this process stands. */
struct service_place {
	pid_t pid, parent;
	bool under_init; /* process 1 only waits for its child */
};
void service_place(struct service_place *at);

/*
 * Must the daemon stay in the foreground? Yes if a supervisor waits for its end,
 * or a container ends with it.
 */
bool service_foreground(char *const *envp, const struct service_place *at);
/* Does a systemd unit run it? */
bool service_is_unit(char *const *envp);

/*
 * Systemd units and containers withhold rights. Check those that the options
 * need. 0, or -1 with one line in err.
 */
int service_check(const struct conf *c, const struct runas *as,
    char *const *envp, char *err, size_t errlen);

/* Warn of a variable in the options file that systemd did not pass on. */
void options_file_check(const char *path, char *const *envp);

/* text_file.c */

/*
 * Keys, invitations and passphrases as people save and paste them: wesher(8), FILES.
 * The buffer for at most max bytes of a file has SAVED_TEXT_SIZE(max) bytes, since
 * UTF-16 may grow. The caller wipes it.
 */
#define SAVED_TEXT_SIZE(max) (2 * (max) + 2)

/* Read up to the end, or up to max bytes. Returns their number, or -1 with errno. On a
 * terminal the text ends with a pause after a line, unless is_cut() says that more must
 * come. is_cut may be NULL. */
ssize_t saved_bytes_read(
    int fd, char *buf, size_t max, bool (*is_cut)(const char *text));
/* Make a UTF-8 string of those bytes. Returns false if they are no text. */
bool saved_text_decode(char *buf, size_t len, size_t max);
/* Both for a file, or for standard input if it is "-". Returns 0, or -1 with errno:
 * EFBIG from max bytes on, and EILSEQ if it is no text. */
int saved_text_read(
    const char *file, char *buf, size_t max, bool (*is_cut)(const char *text));
/* That errno as a clause. */
const char *saved_text_error(int error);

/* Remove comment lines and all that wrapping and quoting in a mail add. Returns what
 * follows head in the result, or NULL if it is not there. */
char *saved_text_after(char *text, const char *head);

#endif
