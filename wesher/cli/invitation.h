#ifndef WESHER_CLI_INVITATION_H
#define WESHER_CLI_INVITATION_H

#include <stddef.h>

#include "common/conf.h"

/*
 * An invitation as text: "wesher-invitation-1 " and JSON in base64, with all that a
 * new host needs. It fills the conf of a host that starts with it.
 */
#define INVITATION_MAX 8192

/* From c: the first key, join, admins, and invitation. Returns its length, or 0: too
 * long. */
size_t invitation_write(const struct conf *c, char text[INVITATION_MAX]);
/* Its addresses are added to those of --join. 0, or -1: it is none, or they do not
 * fit. Wipes the text. */
int invitation_read(char *text, struct conf *c);

#endif
