/*
 * wesher agent, or wesher without a command, starts the daemon. It checks the host and
 * then executes wesher-priv (launch/exec_priv.c), so it returns only on failure.
 */
#include <unistd.h>

#include "common/log.h"
#include "common/sandbox/sandbox.h"
#include "wesher/cli/cli_int.h"
#include "wesher/launch/launch.h"
#include "wesher/sign/sign.h"

static bool
ends_admission(const struct conf *c)
{
	return c->admission == ADMISSION_OFF &&
	       saved_admins_exist(c->interface);
}

static void
on_ready(const struct conf *c)
{
	start_undo_commit();
	if (ends_admission(c))
		saved_admins_remove(c->interface);
}

int
agent_main(struct conf *c, const struct options *o)
{
	struct runas as;
	char err[OPT_LINE + 512];
	struct service_place at;
	struct launch_access access;
	struct exec_params params = {.priv = o->priv, .access = &access};
	unsigned i;

	if (runas_find(c->user, &as, err, sizeof(err)) == -1) {
		log_errorx("%s", err);
		return 1;
	}
	if (c->invitation.is_set && this_host_check_invited_name(c) == -1)
		return 1;
	start_undo_begin(c->interface);
	saved_admins_update(c, o);
	log_level_set((enum log_level)c->log_level);
	for (i = 0; i < o->nwarn; i++)
		log_warnx("%s", o->warn[i]);
	if (service_is_unit(environ))
		service_check_env_file("/etc/default/wesher", environ);
	if (service_check_capabilities(c, &as, environ, err, sizeof(err)) ==
	    -1) {
		log_errorx("%s", err);
		return 1;
	}
	if (c->invitation.is_set && this_host_prove_invitation(c, o) == -1)
		return 1;
	saved_rules_start(c, o, &access);
	saved_invitation_update(c, o);
	saved_ports_update(c);
	/* Most starts discard nothing, and can commit at once. With --init the key is
	 * replaced later. */
	if (c->init || ends_admission(c) || start_undo_is_needed())
		params.on_ready = on_ready;
	else
		start_undo_commit();
	service_place(&at);
	c->foreground = c->debug || service_needs_foreground(environ, &at);
	c->show_key = isatty(STDOUT_FILENO) == 1;
	exec_priv(EXEC_START, c, &params, environ, err, sizeof(err));
	log_errorx("%s", err);
	return 1;
}
