#ifndef REGRESS_SIM_PEEK_H
#define REGRESS_SIM_PEEK_H

#include <stdint.h>

/* A look into a daemon. Its own headers have names that the simulator uses, too. */
struct ipport;
struct mesh;

struct state *peek_state(struct mesh *m);
const struct admins *peek_admins(const struct mesh *m);
const struct identity *peek_identity(const struct mesh *m);
/* Announce access rules of that version without having any; 0 ends the lie. */
void peek_claim_rules(struct mesh *m, uint32_t version);
/* The stream of an exchange of records with that address; 0 if none is under way. */
uint32_t peek_knock(struct mesh *m, const struct ipport *to);

#endif
