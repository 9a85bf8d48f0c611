#ifndef WESHER_CLI_REQUEST_H
#define WESHER_CLI_REQUEST_H

#include <stdio.h>

#include "wesher/cli/roster.h"

/*
 * The lines that `wesher request` prints and `wesher admit` reads: wesher-protocol(7),
 * Requests. A request is a line with identity and name, and then a roster.
 */
#define RECORD_LINE_HEAD "wesher-record-1 "
/* A whole roster of the largest mesh has about 12 MB. */
#define REQUESTS_MAX ((size_t)16 << 20)

struct request {
	bool has_host; /* false: it has only a roster */
	struct identity id;
	char name[NAME_MAX_LEN + 1];
	struct roster *roster; /* the caller's */
};

/* whole: also print the settings and all hosts. */
void request_write(const struct request *r, bool whole, FILE *out);
/* Read the next request of a text, which is changed, and move *text behind it. Returns
 * 1, 0 at the end, or -1 at a line of a different kind. */
int request_read(char **text, struct request *r);

/* Returns the next line without blanks around it, or NULL. Empty lines and comments are
 * skipped. */
char *request_next_line(char **text);
/* Read standard input. Returns the text for free(3), or NULL: logged. */
char *request_input(void);

#endif
