/*
 * Admission, in the gossip process. A host without it is no member here: nothing
 * that it announces counts, and nobody can announce a name that is another's.
 * wesher-priv checks the same signature before it sets a tunnel.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/log.h"
#include "wesher/lib/event.h"
#include "wesher/mesh/mesh_int.h"
#include "wesher/proto/message.h"

static bool
is_signed(const struct mesh *m, const char *name, size_t namelen,
    const uint8_t *meta, size_t len)
{
	struct meta x;

	return meta_decode(meta, len, &x) == 0 && x.has_pubkey &&
	       x.admission.time >
		   expelled_at(&m->state.expelled, name, namelen) &&
	       admission_valid(
		   &m->conf->admins, &x.admission, x.pubkey, name, namelen);
}

bool
admitted_member(const struct mesh *m, const struct member *mb)
{
	return m->conf->admins.n == 0 || is_signed(m, mb->name, mb->namelen,
					     member_meta(mb), mb->metalen);
}

bool
admitted_host(
    void *arg, const struct slice *name, const uint8_t *meta, size_t len)
{
	struct event_news news = {.kind = EVENT_REFUSED,
	    .level = LOG_L_WARN,
	    .why = "the administrator has not signed its name and WireGuard "
		   "key"};
	const struct mesh *m = arg;
	char text[NAME_MAX_LEN + 1];

	if (m->conf->admission == ADMISSION_OFF ||
	    is_signed(m, (const char *)name->p, name->len, meta, len))
		return true;
	snprintf(text, sizeof(text), "%.*s", (int)name->len, name->p);
	news.member = text;
	if (m->conf->admission == ADMISSION_REQUIRE)
		event_sayf(&news, "%s refused: %s", text, news.why);
	else
		log_warnx("%s is a member, although %s (--admission warn)"
			  "\tevent=unadmitted member=%s",
		    text, news.why, text);
	return m->conf->admission == ADMISSION_WARN;
}

bool
admitted_is_self(const struct mesh *m)
{
	return m->conf->admins.n == 0 ||
	       admission_valid(&m->conf->admins, &m->state.admission, m->pubkey,
		   m->name, strlen(m->name));
}

void
admitted_self(const struct mesh *m)
{
	if (!admitted_is_self(m) && !m->conf->invitation.is_set)
		log_warnx("this host is not admitted, so members with "
			  "--admission require ignore it: pass the line of "
			  "`wesher request` to `wesher admit`"
			  "\tevent=unadmitted member=%s",
		    m->name);
}

const char *
admission_read(const char *text, struct admission *a)
{
	char *end;
	unsigned long t = strtoul(text, &end, 10);

	a->time = (uint32_t)t;
	if (t == 0 || t > UINT32_MAX || *end != ' ' ||
	    (text = base64_take(a->sig, sizeof(a->sig), end + 1)) == NULL)
		return NULL;
	return *text == ' ' ? text + 1 : text;
}

/* KEY TIME SIGNATURE, as `wesher admit` printed them. */
static bool
read_own(const char *text, uint8_t key[WG_KEY_LEN], struct admission *a)
{
	return (text = base64_take(key, WG_KEY_LEN, text)) != NULL &&
	       *text == ' ' && (text = admission_read(text + 1, a)) != NULL &&
	       *text == '\0';
}

/* NULL, or why this host does not take that admission. */
static const char *
refuses(const struct mesh *m, const char *text, struct admission *a)
{
	uint8_t key[WG_KEY_LEN];

	if (!read_own(text, key, a))
		return "expected a line of `wesher admit`";
	if (memcmp(key, m->pubkey, WG_KEY_LEN) != 0)
		return "this host has another WireGuard key: begin again with "
		       "`wesher request`";
	if (m->conf->admins.n > 0 && !admission_valid(&m->conf->admins, a, key,
					 m->name, strlen(m->name)))
		return "no key of --admin-key has signed it";
	return NULL;
}

void
admitted_take(struct mesh *m, int64_t now, const struct admission *a)
{
	m->state.admission = *a;
	save_now(m, now);
	own_meta_announce(m, now);
	/* Those that it joined before have ignored it. */
	seeds_again(m->seeds, now, swim_members(m->swim)->n < 2);
	log_info("this host is admitted\tevent=admitted member=%s", m->name);
}

bool
mesh_admitted(
    struct mesh *m, int64_t now, const char *text, char *words, size_t len)
{
	const char *why = mesh_not_now(m);
	struct admission a;

	m->now = now;
	if (why == NULL)
		why = refuses(m, text, &a);
	if (why != NULL) {
		strlcpy(words, why, len);
		return false;
	}
	admitted_take(m, now, &a);
	snprintf(words, len, "%s is admitted", m->name);
	return true;
}
