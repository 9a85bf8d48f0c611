#ifndef WESHER_CLI_CLI_H
#define WESHER_CLI_CLI_H

#include "common/conf.h"
#include "common/paths.h"
#include "wesher/cli/admin_key.h"
#include "wesher/cli/options.h"

/* The commands of command_table.c. Each logs its errors and returns the exit status. */
int agent_main(struct conf *c, const struct options *o);
int leave_main(struct conf *c, const struct options *o);
int status_main(struct conf *c, const struct options *o);
int monitor_main(struct conf *c, const struct options *o);
int check_main(struct conf *c, const struct options *o);
int key_main(struct conf *c, const struct options *o);
int admin_main(struct conf *c, const struct options *o);
int invite_main(struct conf *c, const struct options *o);
int expel_main(struct conf *c, const struct options *o);
int request_main(struct conf *c, const struct options *o);
int admit_main(struct conf *c, const struct options *o);
int admitted_main(struct conf *c, const struct options *o);
int help_main(struct conf *c, const struct options *o);
/* Send the command's name and operand to the daemon, and print its answer. */
int control_main(struct conf *c, const struct options *o);

/* The same with any line for the daemon (gossip/control.h). */
int
control_line(const struct conf *c, const struct options *o, const char *line);
/* Ask for the passphrase and read the administrator's key: 0, or -1: logged. The
 * caller wipes the secret. */
int admin_open(const struct options *o, uint8_t secret[ADMIN_SECRET_LEN]);
/* Print the cluster key of the saved state, as the daemon's user. */
int key_print(const struct conf *c);

/* 0 for root, else -1: logged. */
int need_root(const char *command);

#endif
