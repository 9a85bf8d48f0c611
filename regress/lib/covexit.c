/*
 * Linked into everything that `make cov` builds: coverage is written where a
 * program ends without exit(3), and before it becomes another one. Not with
 * COVEXIT_NO in the environment: a process that is confined would be killed for
 * opening the file.
 */
#include <sys/syscall.h>

#include <stdlib.h>
#include <unistd.h>

void __gcov_dump(void);

_Noreturn void
_exit(int status)
{
	if (getenv("COVEXIT_NO") == NULL)
		__gcov_dump();
	for (;;)
		(void)syscall(SYS_exit_group, status);
}

int
execv(const char *path, char *const argv[])
{
	__gcov_dump();
	return execve(path, argv, __environ);
}

int
execveat(int dirfd, const char *path, char *const argv[], char *const envp[],
    int flags)
{
	__gcov_dump();
	return (int)syscall(SYS_execveat, dirfd, path, argv, envp, flags);
}
