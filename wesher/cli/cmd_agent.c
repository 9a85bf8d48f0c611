/*
 * The operator's command: wesher without a command, or wesher agent. It checks the
 * host and then becomes wesher-priv (exec_priv.c), so it returns only on failure.
 */
#include <unistd.h>

#include "common/log.h"
#include "common/runas.h"
#include "wesher/cli/cli.h"
#include "wesher/cli/exec_priv.h"
#include "wesher/cli/saved_admins.h"
#include "wesher/cli/saved_invitation.h"
#include "wesher/cli/saved_ports.h"
#include "wesher/cli/saved_rules.h"
#include "wesher/cli/service.h"
#include "wesher/cli/this_host.h"

int
agent_main(struct conf *c, const struct options *o)
{
	struct runas as;
	char err[OPT_LINE + 512];
	struct service_place at;
	struct launch_access access;
	struct options with_access = *o;
	unsigned i;

	if (runas_find(c->user, &as, err, sizeof(err)) == -1) {
		log_errorx("%s", err);
		return 1;
	}
	if (c->invitation.is_set && this_host_check_invited(c) == -1)
		return 1;
	saved_admins(c, o);
	log_level_set((enum log_level)c->log_level);
	for (i = 0; i < o->nwarn; i++)
		log_warnx("%s", o->warn[i]);
	if (service_is_unit(environ))
		options_file_check("/etc/default/wesher", environ);
	if (service_check(c, &as, environ, err, sizeof(err)) == -1) {
		log_errorx("%s", err);
		return 1;
	}
	if (c->invitation.is_set && this_host_prove(c, o, environ) == -1)
		return 1;
	saved_rules_start(c, o, &access);
	with_access.access = &access;
	saved_invitation(c, o);
	saved_ports(c);
	service_place(&at);
	c->foreground = c->debug || service_foreground(environ, &at);
	c->show_key = isatty(STDOUT_FILENO) == 1;
	exec_priv(EXEC_START, c, &with_access, environ, err, sizeof(err));
	log_errorx("%s", err);
	return 1;
}
