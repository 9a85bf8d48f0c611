#ifndef WESHER_LIB_NAME_LIST_H
#define WESHER_LIB_NAME_LIST_H

#include <stddef.h>

/* Names for a sentence: the first few, and the number of all. */
struct name_list {
	unsigned n;
	char text[400];
};

void name_list_add(struct name_list *list, const char *name);
/* Append "; WHAT: NAMES" to a text, unless the list is empty. */
void name_list_append(
    char *text, size_t size, const char *what, const struct name_list *list);

#endif
