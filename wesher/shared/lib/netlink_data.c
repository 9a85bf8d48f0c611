/* Reads netlink messages and their attributes, which may be missing or cut short. */
#include <string.h>

#include "wesher/shared/lib/lib.h"

#include <linux/netlink.h>

static void
skip(struct netlink_data *d, size_t len)
{
	len = NLMSG_ALIGN(len) < d->len ? NLMSG_ALIGN(len) : d->len;
	d->p += len;
	d->len -= len;
}

bool
netlink_take(struct netlink_data *d, void *out, size_t len)
{
	if (d->len < len)
		return false;
	memcpy(out, d->p, len);
	skip(d, len);
	return true;
}

static bool
take_body(struct netlink_data *d, size_t len, struct netlink_data *body)
{
	if (d->len < len)
		return false;
	*body = (struct netlink_data){d->p, len};
	skip(d, len);
	return true;
}

int
netlink_take_message(struct netlink_data *d, struct netlink_data *body)
{
	struct nlmsghdr h;

	if (!netlink_take(d, &h, sizeof(h)) ||
	    !take_body(d, h.nlmsg_len - sizeof(h), body))
		return -1;
	return h.nlmsg_type;
}

int
netlink_take_attr(struct netlink_data *d, struct netlink_data *body)
{
	struct nlattr a;

	if (!netlink_take(d, &a, sizeof(a)) ||
	    !take_body(d, a.nla_len - sizeof(a), body))
		return -1;
	return a.nla_type & NLA_TYPE_MASK;
}

struct netlink_data
netlink_find(struct netlink_data d, uint16_t type)
{
	struct netlink_data body = {0};
	int found;

	while ((found = netlink_take_attr(&d, &body)) != -1)
		if (found == type)
			return body;
	return (struct netlink_data){d.p, 0};
}

void
netlink_get(struct netlink_data d, uint16_t type, void *out, size_t len)
{
	d = netlink_find(d, type);
	if (!netlink_take(&d, out, len))
		memset(out, 0, len);
}
