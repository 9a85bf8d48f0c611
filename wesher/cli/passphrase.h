#ifndef WESHER_CLI_PASSPHRASE_H
#define WESHER_CLI_PASSPHRASE_H

#include <stddef.h>

/* The passphrase of the administrator's key, from the terminal or from a file. */
#define PASS_MAX   1024 /* with its NUL */
#define PASS_MIN   8
#define PASS_FORMS 3

/*
 * What a text may mean, the likeliest first. A new key gets the first form. The others
 * open a key that an older release has made of the same file.
 */
struct passphrase {
	unsigned n;
	char form[PASS_FORMS][PASS_MAX];
};

/* Find the forms in the bytes of a file. Returns NULL, or why a new key cannot have
 * the first. */
const char *
passphrase_parse(const char *bytes, size_t len, struct passphrase *p);

/* Read the file that the option names, or ask if it is NULL. 0, or -1: logged. The
 * caller wipes p. */
int passphrase_get(const char *option, const char *file, struct passphrase *p);
/* The same for a new key: ask twice, and refuse a short one. */
int
passphrase_get_new(const char *option, const char *file, struct passphrase *p);

#endif
