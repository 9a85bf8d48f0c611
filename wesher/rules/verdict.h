#ifndef WESHER_RULES_VERDICT_H
#define WESHER_RULES_VERDICT_H

#include "wesher/rules/words.h"

/* The first line of the text that lets the packet pass; 0: there is none. */
unsigned rules_verdict(const struct rules *r, const struct query *q);

/* The text of a document. It has no NUL. */
const char *rules_text(const struct rules *r, size_t *len);
/* The length of the line at the start of a text, and where the next one begins. */
size_t rules_line(const char *text, size_t len, size_t *next);

#endif
