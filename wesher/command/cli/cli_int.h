#ifndef WESHER_COMMAND_CLI_CLI_INT_H
#define WESHER_COMMAND_CLI_CLI_INT_H

#include <stdio.h>

#include <jansson.h>

#include "common/sys/sys.h"
#include "common/values/values.h"
#include "wesher/command/cli/cli.h"
#include "wesher/command/client/client.h"
#include "wesher/command/launch/launch.h"
#include "wesher/shared/rules/rules.h"
#include "wesher/command/sign/sign.h"

/* cmd_admin.c */

/* Create the key of --admin-file. Returns 0, or -1 after logging the error. */
int admin_create(struct admin_key *k, const struct options *o);

/* cmd_check.c */

/*
 * Probe the tunnels through probe_fd, and print the result with the daemon's answer to
 * `check`. Returns 0 if all needed ports are open and large packets pass; 1 if not, or
 * if the answer is an error; 2 if the answer has no result, or out cannot be written.
 */
int check_print(const char *answer, size_t len, int probe_fd,
    const struct icmp_echo *echo, const struct options *o, FILE *out);

/* check_tunnels.c */

/* Returns the WireGuard port among the ports of a check, or NULL. */
json_t *check_tunnel_port(const json_t *check);
/* Correct the checks by the answer of probes_ask(), which may be NULL, and add the field
 * "packets". The tunnels about which that answer is not conclusive are pinged. */
void check_tunnels(json_t *checks, const json_t *probes,
    const struct icmp_echo *echo, bool is_whole_mesh);

/* cmd_doctor.c */

enum doctor_exit {
	DOCTOR_FOUND_NOTHING,
	DOCTOR_FOUND_PROBLEM,
	DOCTOR_CANNOT_LOOK
};

struct checkup {
	char interface[IFNAMSIZ];
	uid_t uid; /* of the caller, since routes can depend on it */
	json_t *status; /* from before the probes */
	bool is_trace;
	bool has_allow_list; /* see kernel_has_allow_list() */
};

/* cmd_monitor.c */

/* Exit with MONITOR_DONE on SIGINT, unless that is ignored; ignore SIGPIPE. */
void monitor_signals(void);

/* Print one line for each event from the non-blocking fd, until fd or out is closed.
 * Returns an enum monitor_exit, and unless that is 0 a message in err. */
int monitor(int fd, bool json, FILE *out, char *err, size_t errlen);

/* cmd_set.c */

/* Get the settings that set or up were given. Returns whether there are any. */
bool edits_from_options(const struct options *o, struct settings *edits);
/* Do the work of `wesher set`. Returns its exit status. */
int set_settings(const char *interface, const struct settings *edits);
/* May a different command change this setting? Only if the operator has not set it, and
 * wesher can restart the daemon without applying any other edit. */
bool may_set_implicitly(const char *interface, enum opt_id setting);
/* Choose the only running daemon, unless the interface was given or has ever been used. */
void choose_interface(struct conf *c, const struct options *o);
/* What a command in an advice needs in order to mean this mesh; "" for the default. */
const char *interface_option(const char *interface);

/* device_admission.c */

/* Is the administrator's key on a different machine? */
bool device_signs_offline(const struct options *o);
/* Publish an admission for the device of the command line. The caller has set s->o and
 * s->proxy. Returns an exit status. */
int device_admit(struct session *s, const struct identity *id);

/* device_config.c */

struct new_device {
	uint8_t secret[WG_KEY_LEN];
	struct identity id; /* the device's key and this gateway's key */
	char host[CONF_JOINLEN];
	uint16_t port; /* 0 means this host's WireGuard port. */
	bool full_tunnel;
	struct device_report report;
};

/* These return false if the output has failed. */
bool device_config_print(const struct new_device *d, FILE *out);
bool device_config_show_qr(const struct new_device *d);
/* Would wg-quick route the tunnel's own packets into the tunnel? */
bool device_config_routes_endpoint(const struct new_device *d);

/* doctor_task.c */

struct task {
	pid_t pid;
	int fd;
};

struct task
task_start(void (*run)(const void *arg, int parent), const void *arg);
/* Send and free a result, which replaces any earlier one. */
void task_send(int parent, json_t *result);
/* Wait for the task, and end it at the deadline. Returns its last result, or NULL. */
json_t *task_finish(struct task t, int64_t deadline);

/* doctor_list.c. A finding is an element of "problems" or "notes". */

json_t *finding_new(enum problem_code code, const char *subject,
    const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Replace the code's usual remedy. Returns the finding. */
json_t *finding_with_remedy(json_t *finding, const char *remedy);
/* Take a finding or NULL. Add it unless the list explains it, and remove what it explains. */
void finding_merge(json_t *list, json_t *finding);

/* doctor_host.c */

/* Returns a finding if no daemon runs and the last one has left something, or NULL. */
json_t *host_find_stopped(const struct conf *c, const struct options *o);
json_t *host_route_conflict(const char *subject, const struct kernel_route *r);
bool member_has_tunnel(const json_t *member);
/* Returns a list of findings. */
json_t *host_test_routes(const struct checkup *k);
/* Merge into the problems what explains the silent tunnels of probes_run(). */
void host_test_uplink(
    const struct checkup *k, const json_t *probes, json_t *problems);
/* Returns a note, or NULL. */
json_t *host_test_connectivity_check(const struct checkup *k);
/* Returns the address that a program would try first; its length is 0 if there is none. */
struct ipaddr host_lookup(const char *name);
/* Returns a finding if the member's name should give a different address, or NULL. */
json_t *host_judge_name(
    const json_t *status, const json_t *host, const struct ipaddr *got);
/* A task whose result is a list of findings. */
void host_test_names(const void *status, int parent);

/* doctor_attempt.c */

enum outcome {
	OUTCOME_UNTRIED,
	OUTCOME_ANSWERED,
	OUTCOME_RESET,
	OUTCOME_REJECTED, /* by a firewall's ICMP message */
	OUTCOME_UNREACHABLE,
	OUTCOME_SILENT
};

/* One connection. It starts as zeros, and each pointer may stay NULL. */
struct attempt {
	char name[CONF_JOINLEN]; /* as it was typed */
	bool is_literal;
	struct ipaddr resolved;
	struct ipport to; /* Port 0 means ping. */
	int tcp[2]; /* IPv4 and IPv6 */

	const json_t *host; /* the member or device, as in rules_path.c */
	const json_t *route, *offer; /* an accepted and an unaccepted prefix */
	const json_t *via; /* the member at the other end of the tunnel */
	struct kernel_route kernel;
	bool is_device, is_exit_offer, is_in_mesh;

	enum outcome outcome;
	bool can_ping, answers_ping;
	const json_t *probe; /* the result of probes_run() for via */
	json_t *answer; /* via's answer to `doctor-ask` */
};

/* Call this before dropping root: the sockets and DNS queries of the daemon's user bypass
 * an exit node. */
void attempt_prepare(struct attempt *a, const char *target);
void attempt_locate(struct attempt *a, const struct checkup *k);
void attempt_connect(
    struct attempt *a, const struct icmp_echo *echo, int64_t deadline);

/* doctor_trace.c */

/* Set the report's steps, and turn its problems into notes unless they fail a step. */
void trace_judge(const struct attempt *a, const json_t *status, json_t *report);

/* rules_path.c. A host is the status itself, or an entry of its members or devices. */

struct mesh_facts {
	const json_t *status;
	const struct rules *signed_rules, *local_rules; /* or NULL */
	char (*trusted)[IFNAMSIZ]; /* this host's --trust-iface, or NULL */
	bool is_proposal; /* Assume that all members enforce signed_rules. */
};

/* These return NULL if there is no such host. */
const json_t *path_host_at(const json_t *status, size_t i);
const json_t *path_find_host(const json_t *status, const struct party *p);
const json_t *path_find_name(const json_t *status, const char *name);
/* A host's name and key, and how far the viewer believes them. */
struct party
path_party(const json_t *status, const json_t *host, const json_t *viewer);
/* Get a prefix of an entry of "routers". Returns false after the last one. */
bool path_prefix_at(const json_t *offer, size_t i, struct ipnet *net);
/* Would members with these signed rules, which may be NULL, take the route? */
bool path_may_route(const json_t *status, const struct rules *r,
    const json_t *router, const struct ipnet *net);

struct path_end {
	const json_t
	    *host; /* the member that filters for the destination, or NULL */
	bool is_guess; /* The source may use a different router. */
};
/* end must be zeroed. */
struct verdict path_verdict(
    const struct mesh_facts *f, const struct query *q, struct path_end *end);

/* rules_review.c */

/* Warn of what the rules would do to the mesh. Does nothing without root or a daemon.
 * It forks, so call it before the administrator's key is read. */
void rules_review(const struct conf *c, const struct options *o,
    const char *file, const struct rules *rules);
bool rules_have_same_text(const struct rules *a, const struct rules *b);

/* command_table.c */

#define OPTIONS(...) ((const enum opt_id[]){__VA_ARGS__, NOPTS})

/* NULL stands for all options of the daemon. */
bool option_is_listed(const enum opt_id *list, enum opt_id id);
/* Returns NULL if there is no such command. */
const struct command *command_find(const char *name);
/* Returns the name of the command that the user has probably meant, or NULL. */
const char *command_nearest(const char *name);
/* Like command_find(), but for `wesher help`, where "daemon" means agent. */
const struct command *command_topic(const char *name);

/* The commands of command_table.c. Each logs its errors and returns the exit status. */
int agent_main(struct conf *c, const struct options *o);
int up_main(struct conf *c, const struct options *o);
int down_main(struct conf *c, const struct options *o);
int guard_main(struct conf *c, const struct options *o);
int wait_main(struct conf *c, const struct options *o);
int set_main(struct conf *c, const struct options *o);
int reload_main(struct conf *c, const struct options *o);
int config_main(struct conf *c, const struct options *o);
int version_main(struct conf *c, const struct options *o);
int leave_main(struct conf *c, const struct options *o);
int status_main(struct conf *c, const struct options *o);
int monitor_main(struct conf *c, const struct options *o);
int check_main(struct conf *c, const struct options *o);
int doctor_main(struct conf *c, const struct options *o);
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
