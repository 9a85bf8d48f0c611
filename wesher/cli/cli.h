#ifndef WESHER_CLI_CLI_H
#define WESHER_CLI_CLI_H

#include "common/conf.h"
#include "common/paths.h"
#include "wesher/cli/options.h"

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
/* Send the command's name and operand to the daemon, and print its answer. */
int control_main(struct conf *c, const struct options *o);

/* The same with any line for the daemon (gossip/control.h). */
int
control_line(const struct conf *c, const struct options *o, const char *line);
/* These return 0, or -1: logged. `wesher admit` shares them with admin and invite. */
struct admin_key;
struct plan;
struct roster;
/* Open the key that replaces the administrator's, or make it if the file is missing. */
int
admin_successor(struct admin_key *k, const char *file, const struct options *o);
/* Fill an invitation with the roster's settings, the hosts of --join and a secret. */
int
invitation_fill(const struct conf *c, const struct roster *r, struct conf *t);
/* Plan the ticket that --ticket and --expires describe, for that invitation. */
int invitation_plan_ticket(
    struct plan *p, const struct options *o, const struct conf *t);
int invitation_print(const struct conf *t);

/* Print the cluster key of the saved state, as the daemon's user. */
int key_print(const struct conf *c);

/* 0 for root, else -1: logged. */
int need_root(const char *command);

#endif
