#ifndef REGRESS_OTHER_LIBC_H
#define REGRESS_OTHER_LIBC_H

/*
 * The system calls by which other C libraries implement functions that both
 * sandboxed processes call. Each attempt returns -1 if one of them fails.
 */
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <unistd.h>

/* pwrite(3) of musl 1.2.6, with its fallback for kernels before 6.9. */
long musl_pwrite(int dir);

/* musl checks the descriptor after fstat(2), fchmod(2) or fchown(2) has failed. */
long musl_check_fd(void);

/* musl's stdio writes with writev(2). */
long musl_stdio(void);

/*
 * getrandom(3) of glibc 2.41 blocks signals while it maps memory for the vDSO.
 * Kernels before 6.11 do not know MAP_DROPPABLE.
 */
long glibc_getrandom(void);

/* A library looks for files, which exist. Each attempt must fail. */
long library_probes_files(void);

/* A library asks about its process and its descriptors. EBADF shows that a call has passed
 * the filter. */
long library_probes_process(void);

/* No library needs this. */
long try_open_for_writing(void);

#endif
