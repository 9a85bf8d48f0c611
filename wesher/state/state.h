#ifndef WESHER_STATE_STATE_H
#define WESHER_STATE_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/conf.h"
#include "wesher/state/device_list.h"
#include "wesher/state/expelled_list.h"
#include "wesher/state/key_usage.h"
#include "wesher/state/membership.h"
#include "wesher/state/old_keys.h"
#include "wesher/state/unreachable_list.h"

#define STATE_DIR  "/var/lib/wesher"
#define STATE_FILE "state.json" /* in STATE_DIR/INTERFACE */

#define STATE_ALSO_MAX 2

/*
 * The state file, read and written by the gossip process only. It has the JSON
 * of Go wesher: "ClusterKey" and "Nodes", which may be null, each node with
 * "Name", "Addr", "Meta", "OverlayAddr" and "PubKey"; bytes are in base64.
 * Go wesher ignores the keys that this program adds: "Incarnation", "Attempt",
 * "Moved", "Saved", "Sealed", "SealedByAll", and in a node "Port", "Since",
 * "Answered", "Endpoint" and "Also" (ADDRESS:PORT, and a list of them); "Reach"
 * ("open" or "inside") and "Observed"; "Failed", a list of nodes with
 * "FailedAt"; "Vacant", a list of addresses without a tunnel ("Name",
 * "OverlayAddr", "Since", "HadTunnel");
 * "KeySince", "OldKeys" (a list of "Key" and "Until"),
 * and "FormerKeys", their ids; "Admitted" (a time) and "Admission" (the
 * signature); "Expelled", a list with "Name", "Time" and "Signature";
 * "SigningKey" and "Serial"; "Announced", this host's address, and "Kept", the
 * one from before an upgrade; "KeyReplaced", "KeySum" and "KeyDigest" of struct
 * old_keys; "Mesh", with the fields of struct membership; "Devices", a list with
 * "Name", "Attempt" and "PubKey"; "UpgradedAs".
 */
struct state_node {
	char *name; /* malloc'ed; check_name() accepts it */
	struct ipport addr; /* port 0: the cluster port */
	uint8_t *meta; /* as announced; may be NULL */
	size_t metalen;
	struct ipaddr overlay; /* len 0 when absent */
	uint8_t pubkey[32];
	bool has_pubkey;
	/* Since when the member claims this overlay address and key (wall s).
	 * 0: unknown. */
	int64_t since;
	int64_t failed; /* when it failed (wall s); 0: it was alive */
	bool answered; /* the member has answered from addr */
	/* The last direct WireGuard endpoint of a member behind NAT. */
	struct ipport endpoint; /* ip.len 0: none */
	/* Further addresses at which an open member can be joined. */
	struct ipport also[STATE_ALSO_MAX]; /* ip.len 0: none */
};

/* The last result of NAT detection. */
enum saved_reach { SAVED_REACH_UNKNOWN, SAVED_REACH_OPEN, SAVED_REACH_INSIDE };

struct state {
	bool has_key;
	uint8_t key[CLUSTER_KEY_LEN];
	struct old_keys old;
	struct membership mesh;
	struct admission admission; /* of this host, in the old format */
	uint8_t signing_seed[32]; /* secret; zeros: none */
	uint32_t serial; /* of the last announcement that this host signed */
	struct expelled_hosts expelled; /* in the old format */
	uint32_t incarnation; /* 0: none saved */
	struct ipaddr announced, kept; /* see addr/kept_addr.c; len 0: none */
	enum saved_reach reach;
	struct ipaddr observed; /* where members saw this host; len 0: none */
	bool from_go; /* the state was read from Go wesher's file */
	/* A release that let in names in any letter case has saved these members. */
	bool needs_upgraded_as;
	char upgraded_as[NAME_MAX_LEN +
			 1]; /* this host's name after that; or "" */
	bool has_attempt; /* this host chose its overlay address */
	uint8_t attempt;
	/* When this host last changed its overlay address after a partition
	 * healed (wall s). 0: never. */
	int64_t moved;
	int64_t saved; /* when the nodes were alive (wall s); 0: unknown */
	struct key_usage usage; /* of the cluster key */
	/* After parsing, the failed members come last. */
	struct state_node *nodes;
	size_t nnodes;
	struct unreachable unreachable;
	struct device_list devices;
};

/* At most this many failed members are remembered. */
#define FAILED_MAX 1024
#define STATE_MAX  (32u << 20) /* larger files are refused */
/* The size of a buffer for the reason of an error. */
#define STATE_WHY_SIZE 160

enum state_error {
	STATE_OK = 0,
	STATE_NONE = 1, /* no such file, or a device */
	STATE_BAD = -1, /* truncated, foreign or half written */
	STATE_IO = -2 /* errno is set */
};

/* Free what s owns and wipe the key. */
void state_clear(struct state *s);
void state_free_nodes(struct state *s);

/*
 * Parse the text. Unusable nodes are skipped, and unusable details of a node
 * are left out; at most MAX_PEERS nodes are read, then those that failed.
 * Returns 0; or STATE_BAD; or STATE_IO with ENOMEM. On an error *s is empty and
 * why holds the reason.
 */
int state_parse(
    const char *text, size_t len, struct state *s, char *why, size_t whylen);
/*
 * Returns the text, malloc'ed and terminated, or NULL when out of memory. Wipe
 * it before freeing it: it holds the key. Names that are not UTF-8 are left
 * out.
 */
char *state_format(const struct state *s, size_t *len);

/* Read a file in the directory dirfd. Returns an enum state_error; on an error,
 * why holds the reason. */
int state_load(
    int dirfd, const char *name, struct state *s, char *why, size_t whylen);
/* As state_load(), but read from an open descriptor. */
int state_load_fd(int fd, struct state *s, char *why, size_t whylen);
/* Rename a file that is STATE_BAD to NAME.bad, so that the next start does not
 * read it again. Appends the result to why. */
void state_put_aside(int dirfd, const char *name, char *why, size_t whylen);
/*
 * Replace the file. dirfd is open for reading. Returns 0, or -1 with errno; the
 * old file is then intact, or replaced by the whole new one if only the sync of
 * the directory failed.
 */
int state_save(int dirfd, const char *name, const struct state *s);

#endif
