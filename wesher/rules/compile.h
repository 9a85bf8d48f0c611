#ifndef WESHER_RULES_COMPILE_H
#define WESHER_RULES_COMPILE_H

#include "wesher/rules/words.h"

/*
 * Compile a text of access rules, and run its tests. Returns the malloc'ed document that r
 * describes, without mesh, signer and signature. NULL: w has the line and the error.
 */
uint8_t *rules_compile(const char *text, struct rules *r, struct words *w);
/* Sign the document b, which r describes, with an Ed25519 secret key. */
void rules_sign(uint8_t *b, const struct rules *r,
    const uint8_t mesh[MESH_ID_LEN], const uint8_t *secret);

#endif
