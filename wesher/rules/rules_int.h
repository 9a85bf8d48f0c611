#ifndef WESHER_RULES_RULES_INT_H
#define WESHER_RULES_RULES_INT_H

#include "wesher/rules/rules.h"

/* words.c */

/* Write the error, and return false. So do the other functions after a wrong word. */
bool words_fail(struct words *w, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

bool word_is_name(const char *word);
/* any, a name, a prefix or a key. */
bool word_member(struct words *w, const char *word, struct rule *x);
bool word_protocol(struct words *w, const char *word, uint8_t *proto);
bool word_ports(struct words *w, const char *word, struct port_range *out);

/* ruleset.c */

/* Check a document, and pass it to wesher-priv. Returns NULL, or why not. */
const char *ruleset_offer(struct ruleset *rs, const uint8_t *b, size_t len);
/* Might a document with that stamp replace the own one? */
bool ruleset_wants(const struct ruleset *rs, const struct rules_stamp *s);
/* What a member announces. False: it takes no signed rules. */
bool rules_of_member(const struct member *mb, struct rules_stamp *s);

/* fetch.c */
void rules_fetch_begin(struct ruleset *rs);

/* wesher-priv has refused the document. */
void rules_load_failed(struct ruleset *rs, const char *why);
void rules_load_follow_up(struct ruleset *rs);

#endif
