#ifndef COMMON_HOSTSMSG_H
#define COMMON_HOSTSMSG_H

#include <limits.h>

#include "common/conf.h"
#include "common/confine.h"

/*
 * What wesher-hosts gets, see wesher-hosts(8). The first record on its socket is the
 * command's struct hosts_setup. Each later one is wesher-priv's: a uint32_t, the number
 * of rows in the table file. A struct hosts_answer follows it.
 */
enum hosts_fd {
	HOSTS_FD_SOCKET = 3,
	HOSTS_FD_TABLE, /* a file in memory, so that no request can block */
	HOSTS_FD_DIR, /* the directory of the hosts file */
	HOSTS_FD_LOCK,
	HOSTS_FD_LANDLOCK, /* the ruleset */
	HOSTS_FD_END
};

#define HOSTS_VERSION 1
struct hosts_setup {
	uint32_t version;
	char file[NAME_MAX + 1]; /* in HOSTS_FD_DIR */
	char interface[IFNAMSIZ];
	char own_name[NAME_MAX_LEN + 1];
	char domains[CONF_DOMAINS]; /* of --hosts-domain */
	struct ipnet overlay;
	struct confinement sandbox;
};

/* Why a member has no entry in /etc/hosts. */
enum hosts_omission { HOSTS_WRITTEN, HOSTS_DEFINED_BEFORE, HOSTS_DUPLICATE };

struct hosts_row {
	struct ipaddr addr;
	uint8_t omission; /* enum hosts_omission; wesher-hosts sets it */
	char name[NAME_MAX_LEN + 1];
};

struct hosts_answer {
	/* 1: written; 0: nothing had to change; or -errno with the file intact. -EAGAIN:
	 * a different mesh is writing; -EBADMSG: a row is not allowed. */
	int32_t result;
	uint32_t former_uid,
	    former_gid; /* not both 0: the file became root's */
};

#endif
