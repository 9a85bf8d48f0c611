/*
 * Whose signature on saved access rules counts: that of an administrator, or of a former
 * administrator whose successor is one. The ledger cannot tell who was an administrator,
 * because wesher-policy writes it, and any key can sign that an administrator succeeds it. So
 * each start lists the retired keys in a file that only root writes.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "wesher/shared/lib/lib.h"
#include "wesher/command/options/options_int.h"

#define RETIRED_SUFFIX ".retired"
#define RETIRED_HEAD   "# former administrators\n"
#define RETIRED_SIZE   (sizeof(RETIRED_HEAD) + SUCCESSIONS_MAX * KEY_STRLEN)

/* Releases before 1.2 kept no list, so their ledger is believed until the first start. */
static bool
is_listed(const char *interface, const uint8_t key[ADMIN_KEY_LEN])
{
	char *list = root_file_load(interface, RETIRED_SUFFIX, RETIRED_SIZE);
	char text[KEY_STRLEN];
	bool is_found;

	if (list == NULL)
		return errno == ENOENT;
	is_found = strstr(list, key_str(key, text)) != NULL;
	free(list);
	return is_found;
}

static bool
was_retired_since_start(
    const struct signers *s, const uint8_t key[ADMIN_KEY_LEN])
{
	const struct ledger_head *h = &s->ledger->head;
	struct admins a = s->at_last_start;
	unsigned i;

	for (i = 0; i < h->nretired; i++)
		if (admins_replace(
			&a, h->retired[i].key, h->retired[i].successor) &&
		    memcmp(h->retired[i].key, key, ADMIN_KEY_LEN) == 0)
			return true;
	return false;
}

bool
signers_have(const struct signers *s, const uint8_t key[ADMIN_KEY_LEN])
{
	struct admins heir = {.n = 1};

	if (admins_have(&s->present, key))
		return true;
	memcpy(heir.key[0], key, ADMIN_KEY_LEN);
	ledger_update_admins(s->ledger, &heir);
	return admins_have(&s->present, heir.key[0]) &&
	       (was_retired_since_start(s, key) ||
		   is_listed(s->interface, key));
}

void
signers_save(const struct signers *s)
{
	const struct ledger_head *h = &s->ledger->head;
	char *saved = root_file_load(
	    s->interface, RETIRED_SUFFIX, RETIRED_SIZE);
	char list[RETIRED_SIZE] = RETIRED_HEAD, text[KEY_STRLEN];
	unsigned i;
	int err = 0;

	for (i = 0; i < h->nretired; i++)
		if (signers_have(s, h->retired[i].key)) {
			strlcat(list, key_str(h->retired[i].key, text),
			    sizeof(list));
			strlcat(list, "\n", sizeof(list));
		}
	if (saved == NULL || strcmp(saved, list) != 0)
		err = root_file_replace(s->interface, RETIRED_SUFFIX, list);
	if (err != 0)
		log_warnx("cannot write " PRIV_DIR "/%s" RETIRED_SUFFIX
			  ": %s; check the disk",
		    s->interface, strerror(-err));
	free(saved);
}
