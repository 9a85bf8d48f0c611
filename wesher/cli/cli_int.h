#ifndef WESHER_CLI_CLI_INT_H
#define WESHER_CLI_CLI_INT_H

#include <stdio.h>

#include <jansson.h>

#include "common/sys/sys.h"
#include "common/values/values.h"
#include "wesher/cli/cli.h"

/* icmp_echo.c */

/*
 * The search for the largest packet that passes a tunnel. The caller sends
 * echoes in rounds and reports the answers. Sizes are those of IP packets
 * inside the tunnel. All functions are pure.
 */
#define SIZE_ROUND_MAX 16 /* echoes in one round, for any MTU below 65536 */

struct size_search {
	unsigned mtu; /* MTU of the interface */
	unsigned largest; /* largest size that was answered, or 0 */
	unsigned repeats; /* further answers of the largest size */
	unsigned rounds;
};

enum size_result {
	SIZE_SEARCHING,
	SIZE_PASSES, /* packets of the full MTU pass */
	SIZE_LIMITED, /* packets above `largest` are dropped */
	SIZE_SILENT, /* no echo was answered */
	SIZE_LOSSY /* too few echoes were answered to tell */
};

/* Start a round. Returns the number of sizes, to be sent in this order. */
size_t size_search_round(struct size_search *s, unsigned sizes[SIZE_ROUND_MAX]);
void size_search_answered(struct size_search *s, unsigned size);
enum size_result size_search_result(const struct size_search *s);

/* ICMP sockets that are bound to the WireGuard interface. */
struct icmp_echo {
	int fd[2]; /* IPv4 and IPv6; -1 if this user may not ping */
	unsigned mtu; /* MTU of the interface */
};

struct icmp_target {
	struct ipaddr overlay;
	struct size_search search;
};

/* Call this before dropping root. */
void icmp_echo_open(struct icmp_echo *e, const char *interface);
void icmp_echo_close(struct icmp_echo *e);
/* Is there a socket that can send to this address? */
bool icmp_echo_can_send(const struct icmp_echo *e, const struct ipaddr *to);
/* Run the searches in parallel until each has a result, for at most 6 s. */
void icmp_echo_search(
    const struct icmp_echo *e, struct icmp_target *targets, size_t n);

/* cmd_check.c */

/*
 * Test the size of packets, and print the result together with the daemon's answer to
 * `check`. Returns 0 if all needed ports are open and large packets pass; 1 if not, or
 * if the answer is an error; 2 if the answer has no result, or out cannot be written.
 */
int check_print(const char *answer, size_t len, const struct icmp_echo *echo,
    bool json, FILE *out);

/* Add the result of a search to a check, as the field "packets". */
void check_size_result(json_t *check, const struct icmp_target *t);

/* cmd_monitor.c */

/* Exit with MONITOR_DONE on SIGINT, unless that is ignored; ignore SIGPIPE. */
void monitor_signals(void);

/* Print one line for each event from the non-blocking fd, until fd or out is closed.
 * Returns an enum monitor_exit, and unless that is 0 a message in err. */
int monitor(int fd, bool json, FILE *out, char *err, size_t errlen);

/* command_table.c */

/* Returns NULL if there is no such command. */
const struct command *command_find(const char *name);
/* Like command_find(), but for `wesher help`, where "daemon" means agent. */
const struct command *command_topic(const char *name);

/* The commands of command_table.c. Each logs its errors and returns the exit status. */
int agent_main(struct conf *c, const struct options *o);
int leave_main(struct conf *c, const struct options *o);
int status_main(struct conf *c, const struct options *o);
int monitor_main(struct conf *c, const struct options *o);
int check_main(struct conf *c, const struct options *o);
int key_main(struct conf *c, const struct options *o);
int members_main(struct conf *c, const struct options *o);
int admin_main(struct conf *c, const struct options *o);
int invite_main(struct conf *c, const struct options *o);
int expel_main(struct conf *c, const struct options *o);
int request_main(struct conf *c, const struct options *o);
int admit_main(struct conf *c, const struct options *o);
int admitted_main(struct conf *c, const struct options *o);
int device_main(struct conf *c, const struct options *o);
int rules_main(struct conf *c, const struct options *o);
int rules_explain(struct conf *c, const struct options *o);
int help_main(struct conf *c, const struct options *o);

/* Returns 0 for root, or -1 after logging the error. */
int need_root(const char *command);

#endif
