/* The daemon's list of problems, as `wesher status` and `wesher up` print it. */
#include "wesher/client/client.h"
#include "wesher/show/show_int.h"

void
show_problem(FILE *out, const char *prefix, const json_t *problem)
{
	char buf[CELL_SIZE];

	fprintf(out, "%s%s: ", prefix,
	    reply_text(problem, "subject", buf, sizeof(buf)));
	fputs(reply_text(problem, "cause", buf, sizeof(buf)), out);
	fprintf(out, " (%s)\n", reply_text(problem, "code", buf, sizeof(buf)));
	fprintf(out, "  %s\n", reply_text(problem, "remedy", buf, sizeof(buf)));
}

static bool
is_about_admission(const json_t *problem)
{
	return reply_is(problem, "code", "not_admitted") ||
	       reply_is(problem, "code", "invitation_ended");
}

/* summary.c has warnings of its own for these, which also serve older daemons. */
static bool
has_own_warning(const json_t *doc, const json_t *problem)
{
	if (is_about_admission(problem))
		return !reply_is_true(
		    json_object_get(doc, "admission"), "admitted");
	return reply_is(problem, "code", "no_network") ||
	       reply_is(problem, "code", "name_conflict");
}

bool
warn_problems(FILE *out, const json_t *doc)
{
	const json_t *list = json_object_get(doc, "problems"), *problem;
	bool lacks_contact = false;
	size_t i;

	for (i = 0; (problem = json_array_get(list, i)) != NULL; i++) {
		if (!has_own_warning(doc, problem))
			show_problem(out, "warning: ", problem);
		lacks_contact |= reply_is(problem, "code", "join_no_answer") ||
				 reply_is(problem, "code", "join_refused") ||
				 reply_is(problem, "code", "join_unresolved");
	}
	return lacks_contact;
}

bool
would_lose_admission(const json_t *doc)
{
	const json_t *list = json_object_get(doc, "problems");
	size_t i;

	for (i = 0; i < json_array_size(list); i++)
		if (reply_is(json_array_get(list, i), "code", "renamed"))
			return !reply_is(
			    json_object_get(doc, "admission"), "mode", "off");
	return false;
}
