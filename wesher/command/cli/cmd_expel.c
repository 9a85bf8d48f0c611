/* wesher expel revokes the admission of a member, or a ticket. */
#include "wesher/command/cli/cli_int.h"
#include "wesher/command/sign/sign.h"

static int
expel(struct session *s)
{
	const struct options *o = s->o;
	int ret;

	/* The first host of a mesh must admit itself before it can expel a name. */
	if (!s->host.admitted && s->host.is_alone && s->host.has_records &&
	    (ret = session_admit_self(s)) != 0)
		return ret;
	if ((ret = session_load_snapshot(s, o->operand)) != 0)
		return ret;
	if ((o->operand != NULL
		    ? plan_expel(&s->plan, o->operand)
		    : plan_end_ticket(&s->plan, o->ticket, o->keep)) == -1)
		return 1;
	if (o->operand == NULL)
		plan_show(&s->plan, stderr);
	return session_publish(s, stdout);
}

int
expel_main(struct conf *c, const struct options *o)
{
	struct session s;
	int ret;

	if ((ret = session_start(&s, c, o)) == 0 &&
	    (ret = session_check_key(&s)) == 0)
		ret = expel(&s);
	session_end(&s);
	return ret;
}
