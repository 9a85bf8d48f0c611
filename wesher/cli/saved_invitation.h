#ifndef WESHER_CLI_SAVED_INVITATION_H
#define WESHER_CLI_SAVED_INVITATION_H

#include "wesher/cli/options.h"

/*
 * The settings of an invitation, for this start and for later ones: wesher(8),
 * --invitation-file. An option that is given counts in their place.
 */

/* Read o->invitation_file, if there is one, or else what an earlier start has saved. 0,
 * or -1 with a line in err that holds nothing of the file. */
int invitation_option(struct conf *c, struct options *o, char *const *envp,
    char *err, size_t errlen);
/* Keep the settings of an invitation, or drop the saved ones with --init. */
void saved_invitation(const struct conf *c, const struct options *o);

#endif
