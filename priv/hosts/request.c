/* One request to wesher-hosts. A compromised wesher-policy could change the table
 * at any moment, so the rows are copied once and checked in the copy. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "priv/hosts/hosts.h"

static bool
is_allowed(const struct hosts_setup *s, const struct hosts_row *r)
{
	struct ipaddr plain;

	return IS_STRING(r->name) && ipnet_contains(&s->overlay, &r->addr) &&
	       ipaddr_from_bytes(r->addr.b, r->addr.len, &plain) == 0 &&
	       ipaddr_eq(&plain, &r->addr) &&
	       hostname_error(
		   r->name, strlen(r->name), s->own_name, s->domains) == NULL;
}

static int
write_rows(struct hosts *h, const struct hosts_setup *s, struct hosts_row *rows,
    struct hosts_entry *e, size_t n)
{
	size_t i;

	for (i = 0; i < n; i++) {
		if (!is_allowed(s, &rows[i]))
			return -EBADMSG;
		e[i] = (struct hosts_entry){
		    rows[i].addr, rows[i].name, &rows[i].omission};
	}
	return n == 0 ? hosts_clear(h) : hosts_write(h, e, n);
}

struct hosts_answer
hosts_serve(struct hosts *h, const struct hosts_setup *s, int table, uint32_t n)
{
	const size_t size = n * sizeof(struct hosts_row);
	struct hosts_row *rows;
	struct hosts_entry *e;
	int result = -ENOMEM;

	if (n > MAX_PEERS)
		return (struct hosts_answer){.result = -EBADMSG};
	h->former_uid = h->former_gid = 0;
	rows = calloc(n + 1, sizeof(*rows));
	e = calloc(n + 1, sizeof(*e));
	if (rows != NULL && e != NULL)
		result = pread(table, rows, size, 0) == (ssize_t)size
			     ? write_rows(h, s, rows, e, n)
			     : -EBADMSG;
	if (result >= 0)
		(void)!pwrite(table, rows, size, 0);
	free(rows);
	free(e);
	return (struct hosts_answer){result, h->former_uid, h->former_gid};
}
