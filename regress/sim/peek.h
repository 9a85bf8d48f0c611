#ifndef REGRESS_SIM_PEEK_H
#define REGRESS_SIM_PEEK_H

/* A look into a daemon. Its own headers have names that the simulator uses, too. */
struct mesh;

struct state *peek_state(struct mesh *m);
const struct admins *peek_admins(const struct mesh *m);
const struct identity *peek_identity(const struct mesh *m);

#endif
