#ifndef WESHER_CLI_INVITATION_H
#define WESHER_CLI_INVITATION_H

#include <stddef.h>

#include "common/conf.h"

/*
 * An invitation or a ticket as text: "wesher-invitation-1-" and JSON in base64, with all
 * that a new host needs. Both functions hold it in a struct conf of its own, in which
 * zeros mean that the text has no such setting.
 */
#define INVITATION_HEAD "wesher-invitation-1-"
#define INVITATION_MAX	8192

/* Returns its length, or 0 if it is too long or has a name that is not UTF-8. */
size_t invitation_write(const struct conf *c, char text[INVITATION_MAX]);
/* Find one in a text as people paste it. 0, or -1: there is none. Wipes the text. */
int invitation_read(char *text, struct conf *c);

/* The key pair with which the hosts of a ticket sign their admissions. */
#define TICKET_SECRET_LEN 64
void ticket_keys(const uint8_t secret[CONF_SECRET],
    uint8_t pub[SIGNING_KEY_LEN], uint8_t key[TICKET_SECRET_LEN]);

#endif
