#ifndef COMMON_SANDBOX_SANDBOX_H
#define COMMON_SANDBOX_SANDBOX_H

#include <sys/auxv.h>
#include <sys/types.h>

#include <linux/capability.h>
#include <linux/filter.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <seccomp.h>

struct filter;
struct filter_program;
struct sock_filter;

/* caps.c */

/* Capabilities of this process, as sets of CAP_BIT(). Functions return 0, or -1
 * (errno). */
#define CAP_BIT(cap) (1ull << (cap))

/* The permitted capabilities. */
int caps_get(uint64_t *permitted);
/* Make caps the permitted, effective and inheritable capabilities. */
int caps_set(uint64_t caps);
/* Keep the present capabilities, and make those in passed ambient: the next program gets
 * them. */
int caps_pass_on(uint64_t present, uint64_t passed);
/* Remove all but keep from the bounding set, and all ambient capabilities. 1:
 * without CAP_SETPCAP the bounding set stays as it is. */
int caps_bound(uint64_t keep);
/* Lock the securebits, so that uid 0 gives no capabilities on exec or a change
 * of ids. 1: not done without CAP_SETPCAP. */
int caps_lock(void);
/* Remove all ambient capabilities. */
int caps_no_ambient(void);

/* confine.c */

/* The sandbox that the command has compiled for wesher-priv or wesher-hosts. */
#define CONFINE_FILTER_MAX 512 /* instructions */
struct confinement {
	uint32_t caps; /* those that stay, as bits */
	uint8_t landlock; /* the ABI of the ruleset; 0: the kernel has none */
	uint16_t nfilter; /* 0: a build without sandboxes */
	struct sock_filter filter[CONFINE_FILTER_MAX];
};

/* Enter it for good, and close ruleset, which is Landlock's. Returns NULL, or the step
 * that failed (errno); then the process must end. */
const char *confine(struct confinement *c, int ruleset);

/* filter.c */

/*
 * A filter for system calls. Those newer than libseccomp fail with ENOSYS. Errors
 * are kept until filter_make() or filter_pfc() returns them.
 */

/* A filter for an architecture (SCMP_ARCH_*; 0: this machine). other (SCMP_ACT_*)
 * is done with calls without a rule. The caller frees it. NULL: out of memory, or
 * an unknown architecture. */
struct filter *filter_new(uint32_t arch, uint32_t other);
void filter_free(struct filter *f);

/* Allow these calls. Those that the architecture does not have are skipped.
 * names ends with NULL. */
void filter_allow(struct filter *f, const char *const *names);
/* Let these calls fail with an errno. */
void filter_refuse(struct filter *f, const char *const *names, int error);
/* The low 32 bits of argument i equal v, or equal it under a mask. */
#define FILTER_EQ(i, v)                                             \
	{                                                           \
		(i), SCMP_CMP_MASKED_EQ, 0xffffffffu, (uint32_t)(v) \
	}
#define FILTER_MASKED(i, mask, v)                                        \
	{                                                                \
		(i), SCMP_CMP_MASKED_EQ, (uint32_t)(mask), (uint32_t)(v) \
	}
/* Allow the call (error 0), or let it fail with error, if all n arguments
 * match. A call may have several rules; if none matches, it is as without a rule. */
void filter_if(struct filter *f, const char *name, int error, unsigned n,
    const struct scmp_arg_cmp *args);
/* The same with the conditions as arguments. */
#define FILTER_IF(f, name, error, ...)                                        \
	do {                                                                  \
		const struct scmp_arg_cmp if_[] = {__VA_ARGS__};              \
                                                                              \
		filter_if(f, name, error, sizeof(if_) / sizeof(if_[0]), if_); \
	} while (0)
/*
 * The flags of open(2) on the architecture of f, without O_LARGEFILE; and
 * O_LARGEFILE, which some libcs always add. O_NOFOLLOW is the only flag with
 * different bits that flags may have.
 */
uint32_t filter_open_flags(const struct filter *f, int flags);
uint32_t filter_open_large(const struct filter *f);
#define FILTER_OPEN(f, i, flags) \
	FILTER_MASKED(i, ~filter_open_large(f), filter_open_flags(f, flags))
/* Allow mmap(2) with at least these flags, and not executable. On s390x its
 * arguments are in memory, so it is allowed as a whole. */
void filter_map(struct filter *f, int flags);
/* Allow fcntl(2) to read the flags of a descriptor. musl does that in pwrite(3),
 * and when some other calls fail. */
void filter_fd_flags(struct filter *f);

/*
 * Make the filter that rules(0, arg) returns. This runs in a child, because
 * libseccomp needs ten times the memory of the daemon. filter_load() frees
 * *out. 0 or -errno.
 */
int filter_make(struct filter_program **out,
    struct filter *(*rules)(uint32_t arch, const void *arg), const void *arg);
/* Load the filter into this process, for good. no_new_privs must be set. 0, or
 * -errno and there is no filter. */
int filter_load(struct filter_program *p);
/* Copy the instructions for a different program to load, and free p. Returns their
 * number, or -E2BIG. */
int filter_take(struct filter_program *p, struct sock_filter *out, size_t max);
/* Write the filter to fd in libseccomp's readable form. 0 or -errno. */
int filter_pfc(struct filter *f, int fd);

/* landlock.c */

/* What is allowed beneath a directory. Elsewhere nothing is. */
#define LANDLOCK_READ	0x1u /* open files and directories for reading */
#define LANDLOCK_WRITE	0x2u /* write and truncate files */
#define LANDLOCK_MAKE	0x4u /* create regular files, or rename them into it */
#define LANDLOCK_REMOVE 0x8u /* remove files, or rename them out of it */
#define LANDLOCK_DIRS	0x10u /* create, remove and rename directories */
#define LANDLOCK_READ_FILE \
	0x20u /* open files for reading, but no directories */

struct landlock_dir {
	int fd; /* the directory; or a file, with READ_FILE or WRITE */
	unsigned may; /* LANDLOCK_* */
};

struct landlock_rules {
	const struct landlock_dir *dirs;
	size_t ndirs;
	/* Since ABI 4: TCP ports that may be connected to. */
	const uint16_t *ports;
	size_t nports;
	bool any_port; /* do not restrict them */
	bool bind_any_port; /* bind(2) to port 0 */
	uint16_t bind_port; /* if it is not 0: to this port instead */
	/*
	 * Since ABI 6: no signals and abstract sockets outside of the sandbox.
	 */
	bool scope_signals, scope_sockets;
};

/* The Landlock ABI of the kernel; 0 if it has none or does not use it. */
int landlock_abi(void);
/* Make the rules without applying them; abi > 0. A descriptor, or -errno. */
int landlock_ruleset(int abi, const struct landlock_rules *b);
/* Restrict this process for good, as far as the ABI can; 0 does nothing.
 * no_new_privs must be set. Open descriptors are not affected. 0 or -errno. */
int landlock_enter(int abi, const struct landlock_rules *b);

/* runas.c */

/* The unprivileged user. */
struct runas {
	uid_t uid;
	gid_t gid;
};

/*
 * Find a user by name or number, before any sandbox. A number without an entry
 * is its own group. 0, or -1 with a message in err: there is no such user, or
 * it is root or has root's group.
 */
int runas_find(const char *user, struct runas *out, char *err, size_t errlen);

/* Set the ids and drop all groups, for good. 0, or -1 (errno). */
int runas_ids(const struct runas *as);

/* Is this process set-user-ID, or has its file capabilities? Then any user
 * could have chosen the options. */
static inline int
runas_elevated(void)
{
	return getauxval(AT_SECURE) != 0 || getuid() != geteuid() ||
	       getgid() != getegid();
}

#endif
