#ifndef WESHER_RULES_RULES_INT_H
#define WESHER_RULES_RULES_INT_H

#include "wesher/rules/rules.h"

/* words.c */

/* Store the message in w->error and return false. The parsers below report errors the
 * same way. */
bool words_fail(struct words *w, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

bool word_is_name(const char *word);
/* Parse "any", a name, a name with * at its end, or a WireGuard key. */
bool parse_member_word(struct words *w, const char *word, struct rule *x);
bool parse_protocol_word(struct words *w, const char *word, uint8_t *proto);
bool
parse_ports_word(struct words *w, const char *word, struct port_range *out);

/* ruleset.c */

/* Check a document, and pass it to wesher-priv. Returns NULL, or why it is refused. */
const char *ruleset_submit(struct ruleset *rs, const uint8_t *b, size_t len);
/* Might a document with that stamp replace this host's document? */
bool ruleset_wants(const struct ruleset *rs, const struct rules_stamp *s);
/* Get the stamp that a member announces. Returns false if it ignores signed rules. */
bool member_rules_stamp(const struct member *mb, struct rules_stamp *s);

/* fetch.c */

/* Start notifying members at short intervals, since this host has new rules. */
void rules_fetch_begin(struct ruleset *rs);
/* As rules_fetch_begin(), but wait until the rate limit allows the next request. */
void rules_fetch_soon(struct ruleset *rs);
void rules_fetch_round(struct ruleset *rs);
/* Tell a member which rules this host has. With `asks`, the member replies with its
 * announcement. */
void rules_notify(struct ruleset *rs, const struct member *mb, bool asks);

/* load.c */

/* wesher-priv has refused the document. */
void rules_load_failed(struct ruleset *rs, const char *why);
/* Answer the waiting command if the members have confirmed, or if its time is up. */
void rules_load_check_confirmed(struct ruleset *rs);

#endif
