/*
 * wesher: the operator's command. It checks options and environment, and then
 * runs a subcommand, or becomes wesher-priv to start the daemon (exec_priv.c).
 * wesher-priv runs the same file with --gossip, as the unprivileged half of the
 * daemon (gossip.c).
 */
#include <sys/mman.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/log.h"
#include "wesher/cli/cli.h"
#include "wesher/gossip/gossip.h"
#include "wesher/cli/exec_priv.h"
#include "wesher/cli/options.h"
#include "wesher/cli/saved_admins.h"
#include "wesher/cli/service.h"
#include "wesher/cli/this_host.h"
#include "common/runas.h"

/* Static: one call locks it in memory, one wipes it. */
static struct conf conf;

/* No file that is opened later may become standard output. */
static int
standard_fds(void)
{
	int fd;

	do {
		fd = open("/dev/null", O_RDWR);
	} while (fd != -1 && fd <= STDERR_FILENO);
	if (fd == -1)
		return -1;
	close(fd);
	return 0;
}

int
need_root(const char *command)
{
	if (geteuid() == 0)
		return 0;
	log_errorx("this command requires root; try sudo wesher%s%s",
	    command[0] == '\0' ? "" : " ", command);
	return -1;
}

static int
version(void)
{
	printf("wesher " WESHER_VERSION
#ifdef SANDBOX_NO
	       " SANDBOX=no"
#endif
	       "\n");
	return fflush(stdout) == EOF;
}

static int
help(void)
{
	options_usage(stdout);
	return fflush(stdout) == EOF;
}

/* Start the daemon; returns only when that failed. */
static int
agent(const struct options *o, char **envp)
{
	struct runas as;
	char err[OPT_LINE + 512];
	struct service_place at;
	unsigned i;

	if (need_root("") == -1)
		return 1;
	if (runas_find(conf.user, &as, err, sizeof(err)) == -1) {
		log_errorx("%s", err);
		return 1;
	}
	saved_admins(&conf, o);
	log_level_set((enum log_level)conf.log_level);
	for (i = 0; i < o->nwarn; i++)
		log_warnx("%s", o->warn[i]);
	if (service_is_unit(envp))
		options_file_check("/etc/default/wesher", envp);
	if (service_check(&conf, &as, envp, err, sizeof(err)) == -1) {
		log_errorx("%s", err);
		return 1;
	}
	if (conf.invitation.is_set && this_host_prove(&conf, o, envp) == -1)
		return 1;
	service_place(&at);
	conf.foreground = conf.debug || service_foreground(envp, &at);
	conf.show_key = isatty(STDOUT_FILENO) == 1;
	exec_priv(EXEC_START, &conf, o, envp, err, sizeof(err));
	log_errorx("%s", err);
	return 1;
}

static int
dispatch(const struct options *o, char **envp)
{
	switch (o->command) {
	case CMD_STATUS:
		return status_main(&conf, o);
	case CMD_MONITOR:
		return monitor_main(&conf, o);
	case CMD_CHECK:
		return check_main(&conf, o);
	case CMD_FORGET:
		return control_main(&conf, o, "forget");
	case CMD_JOIN:
		return control_main(&conf, o, "join");
	case CMD_LOG_LEVEL:
		return control_main(&conf, o, "log-level");
	case CMD_ADMIN:
		return admin_main(o);
	case CMD_REQUEST:
		return request_main(&conf, o);
	case CMD_ADMIT:
		return admit_main(o);
	case CMD_INVITE:
		return invite_main(&conf, o);
	case CMD_EXPEL:
		return expel_main(&conf, o);
	case CMD_ADMITTED:
		return admitted_main(&conf, o);
	case CMD_KEY:
		return key_main(&conf, o, envp);
	case CMD_LEAVE:
		return leave_main(&conf, o, envp);
	case CMD_HELP:
		return help();
	case CMD_VERSION:
		return version();
	default:
		return agent(o, envp);
	}
}

int
main(int argc, char **argv)
{
	struct options o;
	char err[OPT_LINE];
	int ret;

	if (argc >= 2 && strcmp(argv[1], "--gossip") == 0) {
		setproctitle_init(argc, argv, environ);
		return gossip_main();
	}
	log_init(LOG_D_PLAIN, LOG_L_WARN, "wesher", -1);
	if (standard_fds() == -1)
		return 1;
	if (runas_elevated())
		fatalx("refusing to run set-user-ID or with file capabilities: "
		       "remove them from the file and use sudo");
	if (sodium_init() == -1)
		fatalx("cannot initialize libsodium: is there a /dev/urandom?");
	/* It may fail: there is a limit on locked memory. */
	mlock(&conf, sizeof(conf));
	ret = options_parse(argc, argv, environ, &conf, &o, err, sizeof(err));
	options_wipe(argc, argv, environ);
	if (ret == -1)
		log_errorx("%s", err);
	ret = ret == -1 ? 1 : dispatch(&o, environ);
	sodium_memzero(&conf, sizeof(conf));
	return ret;
}
