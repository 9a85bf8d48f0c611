#ifndef PRIV_HOSTS_TEXT_H
#define PRIV_HOSTS_TEXT_H

#include <stddef.h>

#include "common/hostsmsg.h"

struct hosts_entry {
	struct ipaddr addr;
	const char *name; /* accepted by hostname_error() */
	uint8_t
	    *omission; /* NULL, or hosts_render() sets an enum hosts_omission */
};

/*
 * Compose the new text of a hosts file from the old one. The n entries, sorted
 * by address, become the managed lines of this interface, in the place of the
 * old ones or at the end. Lines of Go wesher before 0.3 are removed.
 *
 * A name that another line defines is left out. If two entries have one name,
 * ignoring case, the one in the old text stays, else that with the lower
 * address. The result is from malloc(3), or NULL.
 */
char *hosts_render(const char *old, size_t oldlen, const char *interface,
    const struct hosts_entry *e, size_t n, size_t *newlen);

#endif
