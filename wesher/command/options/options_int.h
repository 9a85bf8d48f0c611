#ifndef WESHER_COMMAND_OPTIONS_OPTIONS_INT_H
#define WESHER_COMMAND_OPTIONS_OPTIONS_INT_H

#include "common/sys/sys.h"
#include "wesher/command/options/options.h"

/* option_value.c */

extern const char *const admission_names[ADMISSION_REQUIRE + 1];

/* Return the next item of a comma-separated list without surrounding blanks, and advance
 * *s past it. Empty items are skipped. Returns NULL at the end of the list. */
const char *value_next_item(const char **s, size_t *len);

/* public_names.c */

/* Drop the saved names except for this host's own, which does not depend on the mesh. */
void public_names_forget_mesh(const char *interface);

/* root_file.c */

/*
 * root_file_replace() during a start. On failure a warning
 * names the option that the next start will need. Nothing is written while a daemon holds
 * its lock: this start is going to fail, and must not change that daemon's files.
 */
void root_file_store(const char *interface, const char *suffix,
    const char *text, const char *option);
/* Returns what ledger_open() returns. After an error the ledger is empty. */
int root_ledger_open(struct ledger *l, const char *interface, bool writable);

/* For a write during a start that does not go through root_file_store(). */
void root_file_note_failure(void);

/* saved_invitation.c */

/*
 * Put the invitation of this start into c, if there is one. Its settings, or else those of an
 * earlier one, go to o->sources.saved. Returns NULL, or a message that reveals nothing of
 * the invitation.
 */
const char *
invitation_apply(struct conf *c, struct options *o, char *const *envp);

/* saved_key_file.c */

/* Is o->key_file gone after an earlier start has read it? Then this queues a warning. */
bool
saved_key_file_replaces(struct conf *c, struct options *o, char *const *envp);

/* saved_signers.c */

/* What root's files say about the keys whose signatures count. */
struct signers {
	const char *interface;
	const struct ledger *ledger; /* empty if it is unreadable */
	struct admins at_last_start, present;
};

/* Is the key an administrator, or a former one whose successor is? */
bool signers_have(const struct signers *s, const uint8_t key[ADMIN_KEY_LEN]);
/*
 * Replace each retired key in the settings by its successor. If the ledger does not lead
 * from such a key to a present administrator, the present ones replace all given keys.
 */
void signers_replace_retired(const struct signers *s, struct admins *given);
/*
 * List the former administrators. A start does so before it saves the present ones. If it
 * keeps all administrators, the list also keeps the keys that the ledger lacks.
 */
void signers_save(const struct signers *s, bool keeps_admins);

/* saved_admins.c */

/* Add the mode and the keys of the last start to o->sources.saved. */
void saved_admins_to_source(const char *interface, struct options *o);
/* The ledger in the result is valid until the next call of saved_ledger(). */
struct signers saved_admins_signers(const char *interface);

/* service.c */

/* May this process listen at the port? */
bool service_may_bind(uint16_t port);
/* Does this process run in a unit that hides the file from it? */
bool service_hides(const char *path, char *const *envp);
/* Explain why opening a file failed with that errno, and what to do about it. */
const char *service_file_error(const char *path, int error, char *const *envp);

/* text_file.c */

/* Strip blanks, quotes (typographic ones too), commas and semicolons from both ends. */
char *pasted_text_strip(char *s);

#endif
