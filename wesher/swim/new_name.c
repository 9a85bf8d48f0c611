/*
 * Names that are new to the table, in the gossip process. The caller of swim/ decides
 * whether a different spelling has taken them: wesher-protocol(7), Letter case.
 */
#include <string.h>

#include "common/check.h"
#include "wesher/swim/swim_int.h"

/* All spellings of a name share one chain of the hash table, which must stay short. */
#define SPELLINGS_MAX 8

void
swim_judge_names(struct swim *s,
    enum swim_name (*judge)(void *arg, const struct swim_new_name *n),
    void *arg)
{
	s->judge_name = judge;
	s->judge_arg = arg;
}

enum swim_name
new_name_judge(struct swim *s, const struct slice *name,
    const struct ipport *at, const struct slice *meta, bool is_vouched)
{
	char text[NAME_MAX_LEN + 1] = "";
	const struct swim_new_name n = {
	    text, *at, meta->p, meta->len, is_vouched};
	const struct member *m = NULL;
	unsigned spellings = 0;

	memcpy(text, name->p, name->len);
	while ((m = member_next_spelling(&s->t, text, m)) != NULL)
		if (++spellings == SPELLINGS_MAX)
			return SWIM_NAME_TAKEN;
	return s->judge_name == NULL ? SWIM_NAME_FREE
				     : s->judge_name(s->judge_arg, &n);
}

/* A newcomer lists only itself. */
bool
new_name_refuses_join(struct swim *s, const uint8_t *body, size_t len)
{
	struct msg_pushpull head;
	struct msg_node n;
	struct ipport at;
	struct mp_in in;

	mp_in_init(&in, body, len);
	if (msg_get_pushpull(&in, &head) == -1 || !head.join ||
	    head.nodes != 1 || msg_get_node(&in, &n) != 0 ||
	    !check_name((const char *)n.name.p, n.name.len) ||
	    ipaddr_from_bytes(n.addr.p, n.addr.len, &at.ip) == -1 ||
	    member_find(&s->t, (const char *)n.name.p, n.name.len) != NULL)
		return false;
	at.port = swim_port(s, n.port);
	return new_name_judge(s, &n.name, &at, &n.meta, false) ==
	       SWIM_NAME_TAKEN;
}
