/* Reads the host's nameservers, in the monitor process. */
#include <stdio.h>

#include "wesher/subprocesses/dns/dns_int.h"

void
dns_servers_add_line(struct dns_servers *s, const char *line, bool only_public)
{
	char addr[64], zone[IFNAMSIZ] = "";
	struct dns_server new = {0};
	unsigned i;

	if (s->n == DNS_SERVERS_MAX ||
	    sscanf(line, "nameserver%*[ \t]%63[0-9a-fA-F.:]%%%15s", addr,
		zone) < 1 ||
	    ipaddr_parse(addr, &new.addr) == -1 || dns_is_service(&new))
		return;
	if (only_public &&
	    (in_private_nets(&new.addr) ||
		!check_endpoint(&(struct ipport){new.addr, DNS_PORT})))
		return;
	for (i = 0; i < s->n; i++)
		if (ipaddr_eq(&s->v[i].addr, &new.addr))
			return;
	if (zone[0] != '\0' && !check_number(zone, 1, INT32_MAX, &new.scope))
		new.scope = if_nametoindex(zone);
	s->v[s->n++] = new;
}

static void
add_file(struct dns_servers *s, const char *path, bool only_public)
{
	FILE *in = fopen(path, "re");
	char line[1024];

	if (in == NULL)
		return;
	while (fgets(line, sizeof(line), in) != NULL)
		dns_servers_add_line(s, line, only_public);
	(void)fclose(in);
}

void
dns_servers_read(struct dns_servers *s, bool only_public)
{
	memset(s, 0, sizeof(*s));
	add_file(s, "/etc/resolv.conf", only_public);
	if (only_public) {
		add_file(s, "/run/systemd/resolve/resolv.conf", true);
		add_file(s, "/run/NetworkManager/no-stub-resolv.conf", true);
	} else if (s->n == 0) /* This is the default of resolv.conf(5). */
		dns_servers_add_line(s, "nameserver 127.0.0.1", false);
}
