/* no_netlink sock_diag|netfilter COMMAND...: run it as on a kernel that lacks this part. */
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <linux/filter.h>
#include <linux/netlink.h>
#include <linux/seccomp.h>

#include <err.h>
#include <errno.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#define LOW_WORD (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0)

int
main(int argc, char **argv)
{
	const unsigned bus = argc > 1 && strcmp(argv[1], "netfilter") == 0
				 ? NETLINK_NETFILTER
				 : NETLINK_SOCK_DIAG;
	struct sock_filter code[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
					 offsetof(struct seccomp_data, nr)),
	    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
	    BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
		offsetof(struct seccomp_data, args[2]) + LOW_WORD),
	    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, bus, 0, 1),
	    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPROTONOSUPPORT),
	    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
	const struct sock_fprog program = {
	    sizeof(code) / sizeof(code[0]), code};

	if (argc < 3 ||
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == -1)
		errx(2, "usage: no_netlink PART COMMAND..., as root");
	execvp(argv[2], argv + 2);
	err(1, "%s", argv[2]);
}
