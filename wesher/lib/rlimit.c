/* Resource limits that respect a lower limit set by the supervisor. */
#include "wesher/lib/lib.h"

int
rlimit_set(int what, rlim_t max)
{
	struct rlimit l;

	if (getrlimit(what, &l) == -1)
		return -1;
	if (l.rlim_max > max)
		l.rlim_max = max;
	l.rlim_cur = l.rlim_max;
	return setrlimit(what, &l);
}
