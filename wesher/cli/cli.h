#ifndef WESHER_CLI_CLI_H
#define WESHER_CLI_CLI_H

#include "common/conf.h"
#include "wesher/cli/admin_key.h"
#include "wesher/cli/options.h"

#define RUN_DIR	 "/run/wesher"
#define PRIV_DIR "/var/lib/wesher-priv" /* only root reads and writes there */

/* The subcommands. Each logs its errors and returns the exit status. */
int status_main(const struct conf *c, const struct options *o);
int monitor_main(const struct conf *c, const struct options *o);
int check_main(const struct conf *c, const struct options *o);
/* command: forget, join or log-level. */
int control_main(
    const struct conf *c, const struct options *o, const char *command);
/* The same with the line for the daemon (gossip/control.h), root or not. */
int
control_line(const struct conf *c, const struct options *o, const char *line);
/* Who is a member: see cmd_admin.c. */
int invite_main(const struct conf *c, const struct options *o);
/* Ask for the passphrase and read the administrator's key: 0, or -1: logged. The
 * caller wipes the secret. */
int admin_open(const struct options *o, uint8_t secret[ADMIN_SECRET_LEN]);
/* Print the cluster key of the saved state, as the daemon's user. */
int key_print(const struct conf *c);
int admin_main(const struct options *o);
int request_main(const struct conf *c, const struct options *o);
int admit_main(const struct options *o);
int expel_main(const struct conf *c, const struct options *o);
int admitted_main(const struct conf *c, const struct options *o);
int key_main(const struct conf *c, const struct options *o, char *const *envp);
int
leave_main(const struct conf *c, const struct options *o, char *const *envp);

/* 0 for root, else -1: logged. */
int need_root(const char *command);

#endif
