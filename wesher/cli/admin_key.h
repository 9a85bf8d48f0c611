#ifndef WESHER_CLI_ADMIN_KEY_H
#define WESHER_CLI_ADMIN_KEY_H

#include <stdbool.h>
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

/* False if a key of the identity is zeros: a signature over zeros is an expulsion. */
bool admin_may_admit(const struct identity *id);

/* Sign an admission or an expulsion. The text is TIME SIGNATURE. admin_admit() signs
 * nothing, and returns false, unless admin_may_admit(). */
#define ADMIN_SIGNED 100 /* 10 digits, a blank, 88 characters, NUL */
bool admin_admit(const uint8_t secret[ADMIN_SECRET_LEN],
    const struct identity *id, const char *name, char text[ADMIN_SIGNED]);
void admin_expel(const uint8_t secret[ADMIN_SECRET_LEN], const char *name,
    char text[ADMIN_SIGNED]);

#endif
