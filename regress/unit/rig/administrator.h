#ifndef REGRESS_UNIT_RIG_ADMINISTRATOR_H
#define REGRESS_UNIT_RIG_ADMINISTRATOR_H

/* What the administrator signs for the mesh of replies.h: admissions and access rules. */
#include "wesher/command/compiler/compiler.h"
#include "regress/unit/rig/replies.h"

#include "regress/unit/rig/records.h"

/* The bytes that name the keys, as in records.h. */
enum { ADMIN = 1, NEXT_ADMIN, STRANGER };

struct signed_text {
	_Alignas(struct rules_head) uint8_t b[sizeof(played.rules)];
	size_t len;
	struct rules_stamp stamp;
};

/* As mesh.h derives it, with the secret that signs the host's announcements. */
struct identity played_identity(uint8_t k, uint8_t secret[SIGNING_SECRET_LEN]);

void admit(const struct node *n);

/* Call this before up(). This host is admitted. */
void use_admission(enum conf_admission mode);

void learn(struct record r);
struct signed_text
signed_for(const uint8_t mesh[MESH_ID_LEN], uint8_t signer, const char *text);
struct signed_text signed_rules(uint8_t signer, const char *text);

/* As `wesher rules load`. Returns false if the daemon refuses the rules at once. */
bool give_rules(const struct signed_text *s);

struct signed_text apply_rules(const char *text);

#endif
