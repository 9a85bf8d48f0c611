#ifndef WESHER_TRUST_EXPEL_H
#define WESHER_TRUST_EXPEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/admission.h"

/*
 * Members pass the administrator's expulsions on to members whose list differs:
 * wesher-protocol(7), ADMISSION. state/expelled_list.h has the list.
 */
struct trust;
struct member;

struct expel {
	int64_t since; /* since when a member's list differs */
	int64_t send_at; /* when to send expulsions next; or NEVER */
};

void expel_start(struct trust *trust);
/* An expulsion has arrived. Its signature counts, not its sender. */
void expel_recv(struct trust *trust, int64_t now, const char *name,
    const struct admission *by);
void expel_members_changed(struct trust *trust, int64_t now);
void expel_tick(struct trust *trust, int64_t now);
/* Send some expulsions to this member if its list differs. */
void expel_send_missing(struct trust *trust, const struct member *mb);
/* As mesh_expel(). */
bool expel_command(struct trust *trust, int64_t now, const char *text,
    char *reply, size_t len);

#endif
