#ifndef WESHER_CLI_OPTION_TABLE_H
#define WESHER_CLI_OPTION_TABLE_H

#include <stddef.h>

#include "wesher/cli/options.h"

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

#endif
