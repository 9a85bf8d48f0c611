#ifndef COMMON_ADMISSION_H
#define COMMON_ADMISSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/check.h"

/*
 * The administrator signs admissions, by name and identity, and expulsions, by
 * name. Both programs check them, with the public keys of
 * --admin-key (wesher-protocol(7), ADMISSION).
 */
#define ADMIN_KEYS    4
#define ADMIN_KEY_LEN 32
#define ADMIN_SIG_LEN 64

struct admins {
	uint32_t n; /* 0: nobody has to be admitted */
	uint8_t key[ADMIN_KEYS][ADMIN_KEY_LEN];
};

struct admission {
	uint32_t time; /* s since 1970; 0: none */
	uint8_t sig[ADMIN_SIG_LEN];
};

/* The public keys of a member. */
#define SIGNING_KEY_LEN 32
struct identity {
	uint8_t wireguard[WG_KEY_LEN];
	uint8_t signing[SIGNING_KEY_LEN]; /* Ed25519, for its announcements */
};

/* Of an expulsion, which ends all admissions of that name up to its time. */
extern const struct identity identity_none;

/* What is signed. */
#define ADMISSION_TEXT (16 + 4 + sizeof(struct identity) + NAME_MAX_LEN)
size_t admission_text(uint8_t text[ADMISSION_TEXT], uint32_t time,
    const struct identity *id, const char *name, size_t len);

/* Has one of them signed this name with this identity? */
bool admission_valid(const struct admins *by, const struct admission *a,
    const struct identity *id, const char *name, size_t len);

/* KEY[,KEY] in base64. */
#define ADMINS_TEXT (ADMIN_KEYS * 45)
bool admins_parse(const char *text, struct admins *out);

#endif
