#ifndef WESHER_CLI_OPTIONS_H
#define WESHER_CLI_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/conf.h"

/* The least --mtu, and the least for an IPv6 overlay network. */
#define MTU_MIN	     576
#define MTU_MIN_IPV6 1280

/*
 * Options and environment of the operator's command. Every long option X-Y has
 * the variable WESHER_X_Y; a flag wins. An empty variable counts as unset.
 */
struct command; /* command_table.h */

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
	const struct launch_access *access; /* of a start */
	void (*on_ready)(const struct conf *c); /* likewise */
	const char *endpoint; /* device; or NULL */
	bool full_tunnel; /* device */
	bool json; /* status, monitor, check */
	bool verbose, watch, graph; /* status */
	bool generate, rotate, now, new_wireguard; /* key */
	unsigned nwarn;
	char warn[OPT_WARN_MAX][OPT_LINE];
};

/*
 * Fill c, except foreground and show_key, and o. The key file is read last.
 * 0, or -1 with one line in err that names the option, what is expected, and the
 * value unless that may be secret. The caller wipes *c.
 */
int options_parse(int argc, char **argv, char **envp, struct conf *c,
    struct options *o, char *err, size_t errlen);

/* Overwrite the cluster key's text in argv and envp. */
void options_wipe(int argc, char **argv, char **envp);

#endif
