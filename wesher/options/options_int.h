#ifndef WESHER_OPTIONS_OPTIONS_INT_H
#define WESHER_OPTIONS_OPTIONS_INT_H

#include "wesher/options/options.h"

/* option_value.c */

/* The next part of a list, without blanks around it; empty ones are skipped.
 * Moves *s behind it. NULL: there is none. */
const char *value_part(const char **s, size_t *len);

/*
 * A literal address without port or zone that a socket can be bound to: not
 * multicast, not v6 link-local (it would need a zone).
 */
int value_bind_addr(const char *s, struct ipaddr *out);

/* An address that other hosts can reach: see check_endpoint(). */
int value_advertise_addr(const char *s, struct ipaddr *out);

/* A number of seconds up to max, or of units: 90, 90s, 10m, 1h. */
int value_seconds(const char *s, uint32_t max, uint32_t *out);

/* FIRST-LAST or one port, from 1024 on, at most CONF_RELAY_PORTS. */
int value_ports(const char *s, uint16_t *first, uint16_t *last);

/* The argument of --metrics: see check_metrics(). */
int value_metrics(const char *s, char out[CONF_METRICS]);

/* A user's name or number as it may stand in passwd(5). */
int value_user(const char *s, char out[CONF_USERLEN]);

/*
 * Append DOMAIN[,DOMAIN]... to c->hosts_domains, repetitions as above. On -1 it
 * may hold parts from before the bad one.
 */
int value_domains(const char *s, struct conf *c);

/* service.c */

/* Why a file cannot be opened (error is an errno), and what to do. */
void service_file_error(
    const char *path, int error, char *const *envp, char *why, size_t whylen);

/* text_file.c */

/* Cut blanks and quotes, those of word processors too, and what ends a value. */
char *saved_text_strip(char *s);

#endif
