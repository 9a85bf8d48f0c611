#ifndef COMMON_CONF_H
#define COMMON_CONF_H

#include <net/if.h>

#include <stdbool.h>
#include <stdint.h>

#include "common/addr.h"
#include "common/ranges.h"
#include "common/record.h"

/*
 * The operator's options. `wesher` writes them into a sealed memfd for the gossip
 * process; wesher-priv gets its part, without the key, in struct policy.
 */
#define CLUSTER_KEY_LEN	 32
#define CONF_KEYS	 4
#define CONF_JOIN	 64
#define CONF_JOINLEN	 270 /* 253 of a name, brackets, :65535, NUL */
#define CONF_USERLEN	 64
#define CONF_KEYFILE	 128
#define CONF_DOMAINS	 512 /* their text */
#define CONF_RELAY_PORTS 1000
#define CONF_TRUSTED	 16
#define PSK_LEN		 32
#define CONF_METRICS	 113 /* unix: and the path of a socket, NUL */

#define DEF_CLUSTER_PORT   7946
#define DEF_WIREGUARD_PORT 51820
#define DEF_OVERLAY_NET	   "10.0.0.0/8"
#define DEF_INTERFACE	   "wgoverlay"
#define MTU_MAX		   1420 /* that the route decides */
#define DEF_RELAY_RATE	   100 /* Mbit/s */
#define DEF_HOLD_DOWN	   600
#define DEF_FORGET	   (72 * 3600)
#define DEF_USER	   "_wesher"
#define DEF_ADMIN_DIR	   "/etc/wesher"
#define DEF_ADMIN_FILE	   DEF_ADMIN_DIR "/admin.key"

struct conf_relay {
	uint16_t first, last; /* its ports; 0: relay nothing */
	uint32_t rate; /* Mbit/s of all pairs */
};

/* The TCP ports that the gossip process connects to, each once: the cluster port,
 * those of --join, then the saved ones of earlier starts while there is room. */
#define CONF_PORTS	 (CONF_JOIN + 1)
#define CONF_SAVED_PORTS 8
struct conf_ports {
	uint16_t n, port[CONF_PORTS];
};

/* What a host needs to be a member, besides the cluster key. */
enum conf_admission {
	ADMISSION_OFF, /* nothing */
	ADMISSION_WARN, /* the same, but tell who lacks a signature */
	ADMISSION_REQUIRE /* the administrator's signature */
};

/* What a new host has to prove that it was invited: wesher-protocol(7). */
#define CONF_SECRET 16
#define INVITED_MAC 32
struct conf_invitation {
	bool is_set;
	bool is_new; /* no earlier start had this invitation */
	uint8_t secret[CONF_SECRET]; /* the gossip process gets zeros */
	uint8_t seed[32]; /* of the signing key that this host asks with */
	uint8_t proof[INVITED_MAC]; /* for its name and both of its keys */
	char by[256]; /* the member that waits for it; "": it is a ticket */
	char name[256]; /* of the invited host; "": not known */
	/* The administrator's record of a ticket, and what root has signed with the
	 * ticket's key. Both are RECORD_NONE for an invitation of one host. */
	struct record ticket, admission;
};

struct conf {
	uint32_t magic, size; /* CONF_MAGIC, sizeof(struct conf) */
	uint8_t keys[CONF_KEYS][CLUSTER_KEY_LEN];
	uint32_t nkeys;
	uint32_t njoin;
	bool init;
	bool keep_interface;
	bool no_etc_hosts;
	bool allow_static;
	bool exclusive_net; /* only members are in overlay */
	bool debug; /* -d */
	bool foreground; /* -d or a supervisor */
	bool show_key; /* stdout is a terminal: print a generated key */
	int log_level; /* enum log_level */
	struct ipaddr bind_addr; /* len 0: wildcard */
	struct ipaddr advertise_addr;
	char bind_iface[IFNAMSIZ];
	char interface[IFNAMSIZ];
	struct ipnet overlay;
	struct ipaddr overlay_addr; /* len 0: derived from the host's name */
	uint16_t cluster_port, wireguard_port;
	uint16_t saved_ports[CONF_SAVED_PORTS]; /* 0: none */
	struct conf_relay relay;
	uint32_t admission; /* enum conf_admission */
	bool admission_is_given; /* by --admission */
	struct admins admins;
	/* Of root's ledger, or of the invitation. The id is zeros if neither has one. */
	uint8_t mesh[MESH_ID_LEN];
	bool old_format_ended;
	struct conf_invitation invitation;
	uint32_t mtu; /* 0: auto */
	uint32_t keepalive;
	uint32_t hold_down; /* seconds */
	uint32_t forget_after; /* seconds */
	char user[CONF_USERLEN];
	char key_file[CONF_KEYFILE]; /* for a warning; "": no file */
	char hosts_domains[CONF_DOMAINS]; /* D[,D]..., no other's get lines */
	char metrics[CONF_METRICS]; /* as check_metrics() wants it; "": none */
	uint32_t required_rules; /* the least version; 0: none */
	uint32_t
	    rules_len; /* of the signed document that follows this struct */
	bool has_local_rules;
	char trusted[CONF_TRUSTED][IFNAMSIZ]; /* of --trust-iface; "": unused */
	uint32_t psk_id; /* names the secret of --psk-file; 0: none */
	bool requires_psk;
	/* These two are large and last: see conf_take(). */
	struct ranges ranges;
	/* HOST, HOST:PORT, [v6]:PORT. */
	char join[CONF_JOIN][CONF_JOINLEN];
};
#define CONF_MAGIC 0x77736831 /* "wsh1" */

#endif
