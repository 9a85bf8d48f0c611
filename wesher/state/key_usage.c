/*
 * Warn the operator before random nonces are likely to repeat, in the gossip
 * process. A malicious member can raise the number of members; the warning then
 * comes early, which is harmless.
 */
#include "common/log.h"
#include "wesher/state/key_usage.h"

void
key_usage_add(struct key_usage *u, uint64_t n, unsigned members)
{
	unsigned level;

	if (members == 0)
		members = 1;
	u->own = n > UINT64_MAX - u->own ? UINT64_MAX : u->own + n;
	u->all = n > (UINT64_MAX - u->all) / members ? UINT64_MAX
						     : u->all + n * members;
	level = (u->all >= KEY_USAGE_MAX / 2) + (u->all >= KEY_USAGE_MAX);
	if (level <= u->warned)
		return;
	u->warned = level;
	log_warnx("the cluster key has sealed about %llu of at most 2^32 "
		  "messages (%llu of this host): replace it with `wesher key "
		  "--rotate`\tevent=key-worn",
	    (unsigned long long)u->all, (unsigned long long)u->own);
}
