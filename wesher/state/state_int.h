#ifndef WESHER_STATE_STATE_INT_H
#define WESHER_STATE_STATE_INT_H

#include "wesher/state/state.h"

/* device_list.c */

void device_list_free(struct device_list *l);

/* Read the list "Devices" of the state file, which may be NULL. */
void device_list_get(const json_t *j, struct device_list *l);
/* Returns that list, or NULL if it is empty. */
json_t *device_list_put(const struct device_list *l);

/* old_keys.c */

/*
 * How many messages the members sealed under the cluster key. AES-GCM with
 * random nonces allows 2^32 for one key. Each member counts its own messages
 * and assumes that every other member sealed as many.
 */
#define KEY_USAGE_MAX (UINT64_C(1) << 32)

/* record_set.c */

void record_set_free(struct record_set *s);

/* membership.c */

void membership_free(struct membership *m);

/* Read the object "Mesh" of the state file, which may be NULL. */
void membership_get(const json_t *j, struct membership *m);
/* Returns that object, or NULL if there is nothing to save. */
json_t *membership_put(const struct membership *m);

/* old_keys.c */

/*
 * Apply the n keys of the options at a start; they replace the saved keys.
 * Returns false and changes nothing if the members have already replaced the
 * first of them.
 */
bool old_keys_apply_options(
    struct state *s, const uint8_t (*keys)[CLUSTER_KEY_LEN], unsigned n);

/* Has this host used the key, now or before? */
bool old_keys_know(const struct state *s, const uint8_t key[CLUSTER_KEY_LEN]);

/* unreachable_list.c */

/*
 * Overlay addresses of members that no tunnel leads to. wesher-priv makes them
 * unreachable; the list is saved, so that it does so after a reboot too. A reboot
 * ends all tunnels, so the list also has those that no saved member stands for.
 */
#define UNREACHABLE_MAX MAX_PEERS /* the oldest are dropped first */

void unreachable_free(struct unreachable *u);

/* state.c */

/* The size of a buffer for the reason of an error. */
#define STATE_WHY_SIZE 160

/*
 * Parse the text. Unusable nodes are skipped, and unusable details of a node
 * are left out; at most MAX_PEERS nodes are read, then those that failed.
 * Returns 0; or STATE_BAD; or STATE_IO with ENOMEM. On an error *s is empty and
 * why holds the reason.
 */
int state_parse(
    const char *text, size_t len, struct state *s, char *why, size_t whylen);
/*
 * Returns the text, malloc'ed and terminated, or NULL when out of memory. Wipe
 * it before freeing it: it holds the key. Names that are not UTF-8 are left
 * out.
 */
char *state_format(const struct state *s, size_t *len);

/* Read a file in the directory dirfd. Returns an enum state_error; on an error,
 * why holds the reason. */
int state_load(
    int dirfd, const char *name, struct state *s, char *why, size_t whylen);
/* Rename a file that is STATE_BAD to NAME.bad, so that the next start does not
 * read it again. Appends the result to why. */
void state_put_aside(int dirfd, const char *name, char *why, size_t whylen);

/* start_state.c */

/* A step of that: make st the state of the mesh that conf names. key is the first one of
 * the options, or NULL. Returns true if this host waits for a cluster key from a member. */
bool start_state_choose_mesh(
    const struct conf *conf, const uint8_t *key, struct state *st);

/* state.c */

/* What the reader (state.c) and the writer (state_write.c) have in common. */

/* An allocation failed. jansson does not always report it, and a state that
 * lacks something must not replace a complete one. */
extern bool state_alloc_failed;
/* Returns p, and sets state_alloc_failed if it is NULL. */
void *state_check_alloc(void *p);
void state_wipe_free(void *p);
/* Make jansson wipe what it frees, and clear state_alloc_failed. */
void state_set_allocator(void);

/* Decode the base64 of exactly len bytes. Returns false, with zeros in out, for any
 * other value. */
bool
state_get_exactly(const json_t *o, const char *key, uint8_t *out, size_t len);
json_t *state_put_bytes(const uint8_t *p, size_t len);

#endif
