/*
 * The answers to the administrator's commands, in the gossip process. A member takes a
 * cluster key only if it knows the expulsions that its maker knew. So a member that
 * announces the new key has confirmed both.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "wesher/lib/lib.h"
#include "wesher/trust/trust_int.h"

#define RESEND_INTERVAL (500 * US_PER_MS)
#define ANSWER_MAX	1800

/* The other living members. */
struct tally {
	unsigned confirmed;
	struct name_list lacking;
	struct name_list lenient; /* with --admission warn */
	struct name_list open; /* without admission, so they never confirm */
};

static void __attribute__((format(printf, 2, 3)))
say(char text[ANSWER_MAX], const char *fmt, ...)
{
	const size_t len = strlen(text);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text + len, ANSWER_MAX - len, fmt, ap);
	va_end(ap);
}

bool
publish_removes(const struct record *r)
{
	return r->sig.kind != RECORD_ADMISSION && r->sig.kind != RECORD_TICKET;
}

/* With resend, each member that lacks the key gets it directly and is asked to confirm:
 * in a large mesh gossip would take longer than the command waits. */
static void
count_members(struct trust *trust, struct tally *y, bool resend)
{
	const struct member_table *t = swim_members(trust->self->swim);
	const bool exposed = key_rotation_is_exposed(trust);
	struct meta meta;
	unsigned i;

	memset(y, 0, sizeof(*y));
	if (trust->conf->admission != ADMISSION_REQUIRE)
		name_list_add(&y->lenient, trust->self->name);
	for (i = 0; i < t->n; i++) {
		const struct member *mb = t->list[i];

		if (!is_other_online_member(mb))
			continue;
		(void)meta_decode(member_meta(mb), mb->metalen, &meta);
		if (!(meta.caps & META_ADMITS)) {
			name_list_add(&y->open, mb->name);
			continue;
		}
		if ((meta.caps & META_RECORDS) && !(meta.caps & META_REQUIRES))
			name_list_add(&y->lenient, mb->name);
		if (!exposed && !key_rotation_lacks(trust, mb)) {
			y->confirmed++;
			continue;
		}
		name_list_add(&y->lacking, mb->name);
		if (!resend)
			continue;
		key_rotation_send(trust, mb);
		spread_to(trust, mb, true);
	}
}

static void
say_ways_back(struct trust *trust, const struct waiting *w,
    const struct tally *y, char text[ANSWER_MAX])
{
	const struct record *ticket = record_set_ticket(
	    &trust->mesh->records, w->ticket);
	char id[TICKET_ID_TEXT];

	if (w->was_known || ticket != NULL)
		name_list_append(text, ANSWER_MAX,
		    "it can return under a different name at the members with "
		    "--admission warn",
		    &y->lenient);
	if (ticket != NULL && ticket->sig.kind == RECORD_TICKET)
		say(text,
		    "; it can return under a different name with its ticket, "
		    "which `wesher expel --ticket %s --keep` ends",
		    ticket_id_str(w->ticket, id));
}

static void
say_done(const struct record *r, char text[ANSWER_MAX])
{
	char id[TICKET_ID_TEXT];

	switch (r->sig.kind) {
	case RECORD_TICKET:
	case RECORD_TICKET_END:
		say(text, "the ticket %s for %s is %s",
		    ticket_id_str(ticket_id(r->subject.signing), id), r->name,
		    r->sig.kind == RECORD_TICKET ? "valid" : "ended");
		break;
	case RECORD_SUCCESSION:
		say(text, "the administrator's key is replaced");
		break;
	case RECORD_UPGRADE:
		say(text, "the old format is ended");
		break;
	default:
		say(text, "%s is %s", r->name,
		    r->sig.kind == RECORD_ADMISSION ? "admitted" : "expelled");
	}
}

/* A member may have had a later admission, which this host did not know. */
static bool
is_outdone(const struct trust *trust, const struct record *r)
{
	const struct record *now = record_set_name(
	    &trust->mesh->records, r->name);

	if (r->sig.kind == RECORD_EXPULSION)
		return now == NULL || now->sig.kind != RECORD_EXPULSION;
	return r->sig.kind == RECORD_ADMISSION &&
	       (now == NULL || now->sig.kind != RECORD_ADMISSION ||
		   memcmp(&now->subject, &r->subject, sizeof(r->subject)) != 0);
}

/* These two return false while the command must wait. */
static bool
answer_removal(struct trust *trust, int64_t now, const struct waiting *w)
{
	const bool is_host = w->about.sig.kind == RECORD_EXPULSION ||
			     w->about.sig.kind == RECORD_V1_EXPULSION;
	char text[ANSWER_MAX] = "";
	struct tally y;
	bool alone;

	count_members(trust, &y, now >= w->resend_at);
	if ((y.lacking.n > 0 || trust->rotation.unsaved) && now < w->until)
		return false;
	alone = y.confirmed == 0 && y.lacking.n + y.open.n > 0;
	say_done(&w->about, text);
	if (alone)
		say(text, " only on this host, since no other member has "
			  "confirmed it");
	if (trust->rotation.unsaved)
		say(text, "; this host cannot save that: see its log");
	if (is_host && !w->was_known)
		say(text, "; no member has that name");
	name_list_append(text, ANSWER_MAX,
	    "still without that or the new cluster key", &y.lacking);
	name_list_append(text, ANSWER_MAX,
	    "these run without admission and ignore that", &y.open);
	if (!alone && y.confirmed == 0)
		say(text, "; no other member is alive: each learns it when it "
			  "reaches this host");
	if (is_host)
		say_ways_back(trust, w, &y, text);
	if (w->expulsions > (unsigned)is_host)
		say(text, "; further names that are expelled: %u",
		    w->expulsions - is_host);
	self_command_done(
	    trust->self, w->id, !alone && !trust->rotation.unsaved, text);
	return true;
}

/* A host that was invited confirms its admission by becoming a member. A device of this
 * gateway has nothing to confirm. */
static bool
answer_admission(struct trust *trust, int64_t now, const struct waiting *w)
{
	const struct record *r = &w->about;
	const struct member *mb = member_find(
	    swim_members(trust->self->swim), r->name, strlen(r->name));
	char text[ANSWER_MAX] = "";
	struct record claim = {0};
	bool has_come;

	if (mb != NULL && mb->state <= MEMBER_SUSPECT)
		claim_of_member(mb, &claim);
	has_come = r->sig.kind == RECORD_TICKET ||
		   (mb != NULL && mb->is_self) ||
		   memcmp(r->subject.signing, trust->self->id.wireguard,
		       WG_KEY_LEN) == 0 ||
		   memcmp(&claim.subject, &r->subject, sizeof(r->subject)) == 0;
	if (!has_come && now < w->until)
		return false;
	if (mb != NULL && mb->is_self &&
	    trust->admit.refused == HOST_OF_OTHER_MESH) {
		self_command_done(trust->self, w->id, false,
		    "the members refuse this host, since it has the records of "
		    "a different mesh: start it with --init and begin again, "
		    "or invite it");
		return true;
	}
	say_done(r, text);
	if (!has_come)
		say(text,
		    ", but has not joined yet: see `wesher status` there");
	self_command_done(trust->self, w->id, true, text);
	return true;
}

static bool
answer(struct trust *trust, int64_t now, const struct waiting *w)
{
	char text[ANSWER_MAX] = "";

	if (!is_outdone(trust, &w->about))
		return publish_removes(&w->about)
			   ? answer_removal(trust, now, w)
			   : answer_admission(trust, now, w);
	say(text,
	    "the mesh has a later signature for %s, so this one has no effect: "
	    "run the command again",
	    w->about.name);
	self_command_done(trust->self, w->id, false, text);
	return true;
}

void
publish_follow_up(struct trust *trust, int64_t now)
{
	struct publish *p = &trust->publish;
	unsigned i = 0;

	while (i < p->nwaiting) {
		struct waiting *w = &p->waiting[i];

		if (answer(trust, now, w)) {
			*w = p->waiting[--p->nwaiting];
			continue;
		}
		if (now >= w->resend_at)
			w->resend_at = now + RESEND_INTERVAL;
		i++;
	}
}

int64_t
publish_deadline(const struct publish *p)
{
	int64_t d = NEVER;
	unsigned i;

	for (i = 0; i < p->nwaiting; i++)
		d = earlier(
		    d, earlier(p->waiting[i].until, p->waiting[i].resend_at));
	return d;
}
