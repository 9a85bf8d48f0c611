#ifndef WESHER_RULES_RULES_INT_H
#define WESHER_RULES_RULES_INT_H

#include "wesher/rules/rules.h"

/* words.c */

/* Write the error, and return false. So do the other functions after a wrong word. */
bool words_fail(struct words *w, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

bool word_is_name(const char *word);
/* Parse "any", a name, a name with * at its end, or a WireGuard key. */
bool word_member(struct words *w, const char *word, struct rule *x);
bool word_protocol(struct words *w, const char *word, uint8_t *proto);
bool word_ports(struct words *w, const char *word, struct port_range *out);

/* ruleset.c */

/* Check a document, and pass it to wesher-priv. Returns NULL, or why it is refused. */
const char *ruleset_offer(struct ruleset *rs, const uint8_t *b, size_t len);
/* Might a document with that stamp replace this host's document? */
bool ruleset_wants(const struct ruleset *rs, const struct rules_stamp *s);
/* Get the stamp that a member announces. Returns false if it ignores signed rules. */
bool rules_of_member(const struct member *mb, struct rules_stamp *s);

/* fetch.c */

/* Begin quick rounds, since this host has a new document. */
void rules_fetch_begin(struct ruleset *rs);
/* Begin quick rounds as soon as a request is allowed. */
void rules_fetch_soon(struct ruleset *rs);
void rules_fetch_round(struct ruleset *rs);
/* Tell a member this host's stamp. With `asks`, the member announces itself in reply. */
void rules_notify(struct ruleset *rs, const struct member *mb, bool asks);

/* load.c */

/* wesher-priv has refused the document. */
void rules_load_failed(struct ruleset *rs, const char *why);
/* Answer the waiting command if the members have confirmed, or if its time is up. */
void rules_load_follow_up(struct ruleset *rs);

#endif
