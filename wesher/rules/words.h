#ifndef WESHER_RULES_WORDS_H
#define WESHER_RULES_WORDS_H

#include "common/rules.h"

/* The words of a line of access rules: wesher-rules(7). */
struct words {
	char *rest; /* of the line, which is changed */
	unsigned line; /* from 1 on; 0: the error is about the whole file */
	char error[240];
};

/* One end of a packet. */
struct party {
	const char *name; /* NULL: not known */
	bool has_key;
	uint8_t key[WG_KEY_LEN];
	struct ipaddr addr; /* of a machine that is no member; else len 0 */
};

/* Would this packet pass? */
struct query {
	struct party from, to;
	struct party router; /* of an address; without a name: any */
	uint8_t proto;
	uint16_t port;
};

/* Write the error, and return false. So do the other functions after a wrong word. */
bool words_fail(struct words *w, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* The next word, or "" at the end. Blanks separate words, and in a list commas do, too. */
char *words_next(struct words *w, bool in_list);
bool word_is(const char *word, const char *keyword);
bool words_unexpected(struct words *w, const char *word, const char *expected);
bool words_expect(struct words *w, const char *keyword);
bool words_end(struct words *w);

bool word_is_name(const char *word);
/* any, a name, a prefix or a key. */
bool word_member(struct words *w, const char *word, struct rule *x);
bool word_protocol(struct words *w, const char *word, uint8_t *proto);
bool word_ports(struct words *w, const char *word, struct port_range *out);
/* Read "from A to B tcp|udp PORT" up to the end. The names point into the line. */
bool words_query(struct words *w, struct query *q);

#endif
