#ifndef WESHER_STATE_DEVICE_LIST_H
#define WESHER_STATE_DEVICE_LIST_H

#include <jansson.h>

#include "wesher/proto/offer.h"

/* The devices that `wesher device add` has given to this gateway. */
struct device_list {
	struct offered_device *v; /* malloc'ed */
	size_t n;
	bool unsaved; /* it has changed since the state was last written */
};

void device_list_free(struct device_list *l);
/* Returns false if the list is full, or memory is short. */
bool device_list_add(struct device_list *l, const struct offered_device *d);
/* Returns false if no device has that name. */
bool device_list_remove(struct device_list *l, const char *name);
bool
device_list_has_key(const struct device_list *l, const uint8_t key[WG_KEY_LEN]);

/* Read the list "Devices" of the state file, which may be NULL. */
void device_list_get(const json_t *j, struct device_list *l);
/* Returns that list, or NULL if it is empty. */
json_t *device_list_put(const struct device_list *l);

#endif
