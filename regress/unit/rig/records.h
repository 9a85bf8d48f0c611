#ifndef REGRESS_UNIT_RIG_RECORDS_H
#define REGRESS_UNIT_RIG_RECORDS_H

/* Keys and signed records for tests. Each is named by a byte. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "wesher/command/sign/sign_int.h"

#define EXPULSION(n) ((uint64_t)(n) << 32)

struct admin_key key_of(uint8_t k);
struct admins admins_of(uint8_t k);
struct identity host_of(uint8_t k);
struct record signed_by(uint8_t k, struct record r);
struct record with_bad_signature(struct record r);
struct record for_other_mesh(uint8_t k, struct record r);

/* For mesh 1. A ticket or a succession has only the subject's signing key. */
struct record record_by(uint8_t k, enum record_kind kind, const char *name,
    uint8_t subject, uint64_t number);

#endif
