/* A nameserver's reply for a name of --join. The input also serves as such a name. */
#include "regress/fuzz/fuzz.h"
#include "wesher/gossip/net/net_int.h"
#include "wesher/subprocesses/resolver/resolver_int.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *name = fz_string(data, size);
	struct resolver_answer a = {0};
	struct direct_query q;

	must(!direct_query_make(&q, name, 4) || q.len <= 12 + 255 + 4);
	free(name);
	must(direct_query_make(&q, "h", 4));
	must(direct_reply_parse(&q, data, size, &a) || a.n == 0);
	must(a.n <= RESOLVER_ADDRS_MAX);
	while (a.n-- > 0)
		must(a.addrs[a.n].len == 4 &&
		     memmem(data, size, a.addrs[a.n].b, 4) != NULL);
	return 0;
}
