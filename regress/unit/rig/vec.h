#ifndef REGRESS_UNIT_VEC_H
#define REGRESS_UNIT_VEC_H

/*
 * For unit tests: the JSON files of regress/vectors, hex, and copies of exact
 * size, so that a sanitizer sees a read one byte too far. Every helper ends the
 * program on an error, because a test without its data must fail.
 * Buffers are malloc'ed, never NULL.
 */
#include <err.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

struct vec {
	uint8_t *p;
	size_t len;
};

/* The directory of the vectors. */
const char *vec_dir(void);

/* Load a file of that directory, e.g. "lzw.json"; json_decref() it. */
json_t *vec_load(const char *file);

/* A copy of exactly len bytes. */
struct vec vec_copy(const void *p, size_t len);

int vec_nibble(char c);

/* Decode hex; blanks between bytes are skipped. */
struct vec vec_hex(const char *s);

/* A member that the object must have. */
json_t *vec_get(json_t *o, const char *key);

/* A string member (NUL-terminated). */
const char *vec_str(json_t *o, const char *key);

/* An integer member. */
long long vec_int(json_t *o, const char *key);

/* A string member of hex digits, decoded; free(v.p). */
struct vec vec_hexof(json_t *o, const char *key);

/* Call fn for each record of both memberlists. Returns their number. */
size_t vec_memberlist(void (*fn)(json_t *rec));

#endif
