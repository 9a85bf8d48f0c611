#ifndef WESHER_REPORT_REPORT_H
#define WESHER_REPORT_REPORT_H

#include <stddef.h>
#include <stdint.h>

/* What the mesh tells its operator. Each text is malloc'ed; NULL: no memory. */
struct mesh;

/* The documents of `wesher status` and `wesher status --graph` (control.h). */
char *report_status(struct mesh *m, int64_t now);
char *report_graph(struct mesh *m, int64_t now);
/* The page for Prometheus. */
char *report_metrics(struct mesh *m, size_t *len);

/* The number of refused packets, streams and messages for each reason. */
void report_refusals(const struct mesh *m,
    void (*each)(void *arg, const char *reason, uint64_t n), void *arg);

#endif
