#ifndef COMMON_FILTER_H
#define COMMON_FILTER_H

#include <stddef.h>
#include <stdint.h>

#include <seccomp.h>

/*
 * A filter for system calls. Those newer than libseccomp fail with ENOSYS. Errors
 * are kept until filter_make() or filter_pfc() returns them.
 */
struct filter;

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
struct filter_program;
int filter_make(struct filter_program **out,
    struct filter *(*rules)(uint32_t arch, const void *arg), const void *arg);
/* Load the filter into this process, for good. no_new_privs must be set. 0, or
 * -errno and there is no filter. */
int filter_load(struct filter_program *p);
/* Copy the instructions for a different program to load, and free p. Returns their
 * number, or -E2BIG. */
struct sock_filter;
int filter_take(struct filter_program *p, struct sock_filter *out, size_t max);
/* Write the filter to fd in libseccomp's readable form. 0 or -errno. */
int filter_pfc(struct filter *f, int fd);

#endif
