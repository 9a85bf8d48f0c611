#ifndef WESHER_REPORT_REPORT_H
#define WESHER_REPORT_REPORT_H

#include <stddef.h>
#include <stdint.h>

struct mesh;

/* The reports for the operator. Each function returns a malloc'ed text, or NULL
 * when out of memory. */

/* The JSON of `wesher status` and of its --graph (gossip/control.h). */
char *report_status(struct mesh *m, int64_t now);
char *report_graph(struct mesh *m, int64_t now);
/* The candidates for the tunnel of one member. */
char *report_candidates(struct mesh *m, const char *name);
/* The page for Prometheus. */
char *report_metrics(struct mesh *m, size_t *len);

/* Call each() with the number of refused packets, streams and messages for
 * every reason. */
void report_refusals(const struct mesh *m,
    void (*each)(void *arg, const char *reason, uint64_t n), void *arg);
/* The answers to `members` and `records [NAME]`, likewise. */
char *report_members(struct mesh *m, int64_t now);
char *report_records(struct mesh *m, const char *name);
#define REPORT_STARTING \
	"{\"error\": \"this host is starting: try again in a second\"}"
/* The object "admission" of the status. */
struct json_t *report_admission(const struct mesh *m);
/* Its lists "routes" and "devices". */
struct json_t *report_routes(struct mesh *m);
struct json_t *report_devices(const struct mesh *m);

#endif
