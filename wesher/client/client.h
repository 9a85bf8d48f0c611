#ifndef WESHER_CLIENT_CLIENT_H
#define WESHER_CLIENT_CLIENT_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "common/boundary/boundary.h"
#include "wesher/options/options.h"

struct runas;

/* control_client.c */

#define CLIENT_TIMEOUT 10 /* seconds, for the whole exchange */

/*
 * Connect to a control socket (gossip/control.h). A non-blocking descriptor, or
 * -1 with errno: ENOENT and ECONNREFUSED mean that no daemon runs.
 */
int client_connect(const char *path);

/* Why a command does nothing about a daemon of another network namespace. */
const char *elsewhere(const char *interface);

/* Send a command (no newline) to a fresh connection. 0, or -1 with errno. */
int client_send(int fd, const char *command);

/*
 * Send a command and read the answer up to its end: at most max bytes, within
 * timeout seconds. *answer is malloc'ed. 0, or -1 with errno (ETIMEDOUT,
 * EMSGSIZE, ...).
 */
int client_ask(int fd, const char *command, size_t max, int timeout,
    char **answer, size_t *len);

/*
 * Connect to the daemon of c->interface, or to the only one of this host when
 * --interface was not given; then give up root. A descriptor, or -1: logged.
 */
int daemon_connect(const struct conf *c, const struct options *o);

/* Connect to that daemon, and stay root. A descriptor, or -1: logged. */
int daemon_connect_first(const struct conf *c, const struct options *o);

/* Get the interface of that daemon, and stay root. 0, or -1: logged. */
int daemon_interface(
    const struct conf *c, const struct options *o, char interface[IFNAMSIZ]);

/* No daemon runs for this interface. Warn if the interface is missing too and a different
 * mesh runs, since the user may mean that mesh. */
void warn_of_other_mesh(const char *interface);

/* Ask that daemon one command. *answer is malloc'ed. 0, or -1: logged. */
int daemon_ask(const struct conf *c, const struct options *o,
    const char *command, char **answer, size_t *len);

/* Give up root for that user, for good. 0, or -1: logged. */
int become_user(const char *user);

/*
 * Parse what the daemon said: an object without "error", the caller's. NULL:
 * with a printable line in err.
 */
json_t *reply_load(const char *json, size_t len, char *err, size_t errlen);

/* A string of obj, escaped; "-" when there is none. Returns buf. */
const char *
reply_text(const json_t *obj, const char *key, char *buf, size_t buflen);
/* The same of a value. */
const char *reply_string(const json_t *s, char *buf, size_t buflen);
/* A string of obj, not escaped; "" when there is none. It lasts as long as obj. */
const char *reply_raw(const json_t *obj, const char *key);
/* Has obj the value true under that name? */
bool reply_is_true(const json_t *obj, const char *key);
/* An integer of obj, 0 when there is none. */
long long reply_number(const json_t *obj, const char *key);
/* Has obj a string of that name with that value? */
bool reply_is(const json_t *obj, const char *key, const char *want);

/* If this is root, become that user for good, without groups, capabilities or a
 * way to gain them. 0, or -1 (errno), and the caller must not continue. */
int runas_become(const struct runas *as);

/* The same with any line for the daemon (gossip/control.h). */
int
control_line(const struct conf *c, const struct options *o, const char *line);

/* saved_key.c */

/* Print the cluster key of the saved state, as the daemon's user. */
int key_print(const struct conf *c);
/* Print this cluster key. Both return the exit status. */
int key_print_bytes(const uint8_t key[CLUSTER_KEY_LEN]);

#endif
