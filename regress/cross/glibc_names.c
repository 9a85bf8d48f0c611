/*
 * Debian's libraries are built for glibc. These are the functions that they call and musl
 * lacks, so that musl.t can link them with musl. The checks of _FORTIFY_SOURCE are left out.
 */
#include <sys/random.h>
#include <sys/select.h>

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#pragma GCC diagnostic ignored "-Wmissing-prototypes"
#pragma GCC diagnostic ignored "-Wunused-parameter"

void
__explicit_bzero_chk(void *p, size_t len, size_t room)
{
	explicit_bzero(p, len);
}

void *
__memcpy_chk(void *to, const void *from, size_t len, size_t room)
{
	return memcpy(to, from, len);
}

char *
__strncpy_chk(char *to, const char *from, size_t len, size_t room)
{
	return strncpy(to, from, len);
}

long
__fdelt_chk(long fd)
{
	return fd / (long)(8 * sizeof(long));
}

int
__vsnprintf_chk(
    char *s, size_t size, int flag, size_t room, const char *fmt, va_list ap)
{
	return vsnprintf(s, size, fmt, ap);
}

int
__snprintf_chk(
    char *s, size_t size, int flag, size_t room, const char *fmt, ...)
{
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(s, size, fmt, ap);
	va_end(ap);
	return n;
}

int
__fprintf_chk(FILE *f, int flag, const char *fmt, ...)
{
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vfprintf(f, fmt, ap);
	va_end(ap);
	return n;
}

/* glibc 2.38 gave these new names. */
long long
__isoc23_strtoll(const char *s, char **end, int base)
{
	return strtoll(s, end, base);
}

long
__isoc23_strtol(const char *s, char **end, int base)
{
	return strtol(s, end, base);
}

unsigned long
__isoc23_strtoul(const char *s, char **end, int base)
{
	return strtoul(s, end, base);
}

int
__isoc23_sscanf(const char *s, const char *fmt, ...)
{
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsscanf(s, fmt, ap);
	va_end(ap);
	return n;
}

intmax_t
__isoc23_strtoimax(const char *s, char **end, int base)
{
	return strtoll(s, end, base);
}

void
arc4random_buf(void *p, size_t len)
{
	if (getrandom(p, len, 0) != (ssize_t)len)
		abort();
}

uint32_t
arc4random(void)
{
	uint32_t n;

	arc4random_buf(&n, sizeof(n));
	return n;
}
