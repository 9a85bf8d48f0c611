/*
 * wesher device adds or removes a plain WireGuard client. It generates the device's
 * key and keeps no copy.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/cli/cli_int.h"
#include "wesher/client/client.h"
#include "wesher/gossip/gossip.h"
#include "wesher/lib/lib.h"
#include "wesher/net/net.h"
#include "wesher/sign/sign.h"

/* Choose the first public address at which members reach this host, or else the first
 * private address. */
static int
find_endpoint(const struct session *s, struct new_device *d)
{
	struct ipaddr best = {0}, a;
	size_t i;

	if (s->o->endpoint != NULL)
		return !host_port_parse(
		    s->o->endpoint, d->host, sizeof(d->host), &d->port);
	for (i = 0; i < s->host.nown_addrs && i < REPORT_ADDRS_MAX; i++)
		if (priv_ip_from(&a, &s->host.join[i].ip) && a.len != 0 &&
		    (best.len == 0 ||
			(ipaddr_is_private(&best) && !ipaddr_is_private(&a))))
			best = a;
	if (best.len == 0) {
		log_errorx(
		    "this host is behind NAT, so a device cannot reach it: "
		    "forward its ports, or use a different gateway, or "
		    "give --endpoint HOST:PORT");
		return 1;
	}
	(void)ipaddr_str(&best, d->host);
	if (ipaddr_is_private(&best))
		log_warnx("the device reaches %s only from the local network; "
			  "for a different address give --endpoint",
		    d->host);
	return 0;
}

static int
sign_admission(struct session *s, const struct new_device *d)
{
	int ret;

	if (!s->host.admitted && s->host.is_alone &&
	    (ret = session_admit_self(s)) != 0)
		return ret;
	if ((ret = session_load_snapshot(s, s->o->name)) != 0)
		return ret;
	if (plan_admit(&s->plan, s->o->name, &d->id) == -1)
		return 1;
	plan_show(&s->plan, stderr);
	return session_publish(s, NULL);
}

/* If the configuration cannot be printed, nobody has the key, so the device is removed
 * again. */
static int
deliver_configuration(const struct session *s, const struct new_device *d)
{
	const struct options *o = s->o;
	char line[CONTROL_LINE_MAX];

	(void)signal(SIGPIPE, SIG_IGN);
	if (!device_config_print(d, stdout)) {
		log_error("cannot write to standard output");
		snprintf(line, sizeof(line), "device-remove %s", o->name);
		(void)proxy_command(&s->proxy, line, stderr);
		return 1;
	}
	if (s->host.nown_addrs == 0)
		log_warnx(
		    "this host is behind NAT, so WireGuard may listen at a "
		    "different port than the device calls: forward the ports, "
		    "and restart wesher");
	if (o->full_tunnel && d->report.dns.ip.len == 0)
		log_warnx(
		    "the device may not reach its nameserver through the "
		    "tunnel: add a line DNS, or start the gateway with --dns");
	if (device_config_routes_endpoint(d))
		log_warnx(
		    "AllowedIPs contains the endpoint %s, so wg-quick would "
		    "send the tunnel into itself: narrow that line",
		    d->host);
	if (isatty(STDOUT_FILENO) == 1 && !device_config_show_qr(d))
		log_warnx("cannot show the QR code: install qrencode");
	return 0;
}

static int
add_device(struct session *s, struct new_device *d, bool signs)
{
	const struct options *o = s->o;
	char line[CONTROL_LINE_MAX], key[BASE64_SIZE(WG_KEY_LEN)];
	int ret;

	snprintf(line, sizeof(line), "device-check %s %s",
	    o->full_tunnel ? "full" : "split", o->name);
	if ((ret = proxy_command(&s->proxy, line, NULL)) != 0 ||
	    (ret = find_endpoint(s, d)) != 0)
		return ret;
	if (this_host_key(s->proxy.interface, d->id.signing) == -1)
		return 1;
	randombytes_buf(d->secret, WG_KEY_LEN);
	/* Clamp the key, as wg-genkey(8) does. */
	d->secret[0] &= 248;
	d->secret[WG_KEY_LEN - 1] = (d->secret[WG_KEY_LEN - 1] & 127) | 64;
	(void)crypto_scalarmult_base(d->id.wireguard, d->secret);
	if (signs && ((ret = session_check_key(s)) != 0 ||
			 (ret = sign_admission(s, d)) != 0))
		return ret;
	snprintf(line, sizeof(line), "device-add %s %s",
	    sodium_bin2base64(
		key, sizeof(key), d->id.wireguard, WG_KEY_LEN, BASE64),
	    o->name);
	ret = proxy_device(&s->proxy, line, &d->report);
	return ret != 0 ? ret : deliver_configuration(s, d);
}

int
device_main(struct conf *c, const struct options *o)
{
	struct new_device d = {.full_tunnel = o->full_tunnel};
	struct session s = {.o = o, .proxy.fd = -1};
	char line[CONTROL_LINE_MAX], interface[IFNAMSIZ];
	bool signs;
	int ret;

	if (strcmp(o->operand, "remove") == 0) {
		snprintf(line, sizeof(line), "device-remove %s", o->name);
		return daemon_command(c, o, line);
	}
	if (daemon_interface(c, o, interface) == -1)
		return 2;
	if ((signs = saved_admins_exist(interface)))
		ret = session_start(&s, c, o);
	else if (proxy_start(&s.proxy, c, o, true) == -1)
		ret = 2;
	else
		ret = proxy_host(&s.proxy, &s.host);
	if (ret == 0)
		ret = add_device(&s, &d, signs);
	session_end(&s);
	sodium_memzero(&d, sizeof(d));
	return ret;
}
