#ifndef PRIV_EXPELLED_H
#define PRIV_EXPELLED_H

#include <stddef.h>
#include <stdint.h>

/*
 * Names that the administrator has expelled, in a file of constant size: neither a
 * restart nor a full disk brings one back.
 */
#define EXPELLED_MAX 1024

struct expelled {
	int fd; /* open if there is an --admin-key */
	struct expelled_name {
		uint32_t time; /* s since 1970; 0: free */
		uint8_t hash[12];
	} name[EXPELLED_MAX];
};

/* Read the open file, and give a new one its size. 0, or -errno. */
int expelled_load(struct expelled *x, int fd);
/* When it was expelled; 0: never. */
uint32_t expelled_since(struct expelled *x, const char *name, size_t len);
/* 0, or -errno: EEXIST if it was, at that time or later. */
int
expelled_add(struct expelled *x, const char *name, size_t len, uint32_t time);

#endif
