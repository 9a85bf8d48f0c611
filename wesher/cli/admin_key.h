#ifndef WESHER_CLI_ADMIN_KEY_H
#define WESHER_CLI_ADMIN_KEY_H

#include <stddef.h>
#include <stdint.h>

#include "common/admission.h"

/* The administrator's key, in a file with a passphrase. No daemon reads it. */
#define ADMIN_SECRET_LEN 64

/* Make a key and write it to a new file. 0, or -1 with a line in err. */
int admin_key_new(const char *file, const char *passphrase,
    uint8_t pub[ADMIN_KEY_LEN], char *err, size_t errlen);
/* Read it. The caller wipes the secret. */
int admin_key_open(const char *file, const char *passphrase,
    uint8_t secret[ADMIN_SECRET_LEN], char *err, size_t errlen);

/* Sign a name with its identity, or its expulsion with identity_none. The
 * text is TIME SIGNATURE. */
#define ADMIN_SIGNED 100 /* 10 digits, a blank, 88 characters, NUL */
void admin_sign(const uint8_t secret[ADMIN_SECRET_LEN],
    const struct identity *id, const char *name, char text[ADMIN_SIGNED]);

#endif
