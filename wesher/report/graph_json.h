#ifndef WESHER_REPORT_GRAPH_JSON_H
#define WESHER_REPORT_GRAPH_JSON_H

#include <stdint.h>

#include "wesher/swim/swim.h"

/* Which members are alive for which other members, by their last push/pull. */
struct mesh;

#define GRAPH_REPORTS 64

struct graph_report {
	const struct member *from; /* NULL: a free entry */
	int64_t at;
	uint8_t alive[MEMBER_IDS / 8]; /* a bit for each id */
};

/* As the callback reported of struct swim_config. */
void graph_report(
    void *arg, const struct member *from, const uint8_t alive[MEMBER_IDS / 8]);
/* The member is about to be freed. */
void graph_forget(struct mesh *m, const struct member *mb);

#endif
