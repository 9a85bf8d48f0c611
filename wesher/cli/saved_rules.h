#ifndef WESHER_CLI_SAVED_RULES_H
#define WESHER_CLI_SAVED_RULES_H

#include "common/rules.h"
#include "wesher/cli/options.h"
#include "wesher/launch/launch.h"

/* Root's files of access rules. The documents stay valid until the next call. */
struct saved_rules {
	struct rules signed_rules;
	struct rules local; /* of the last start */
	uint32_t required; /* the least version, by an invitation */
	bool free_slot, is_damaged;
};

void saved_rules_read(const char *interface, struct saved_rules *s);
/* Before a start, behind saved_admins(): complete c, and fill a. Ends the process after
 * an error. */
void saved_rules_start(
    struct conf *c, const struct options *o, struct launch_access *a);
/* Read and compile a file. Returns as rules_compile(), and logs errors. */
uint8_t *rules_file_compile(const char *file, struct rules *r);

#endif
