/*
 * Which cluster key seals a message, in the gossip process: the newest that the
 * receiver has, and for an answer that of the question.
 */
#include "wesher/mesh/mesh_int.h"

uint32_t
key_choice_id(const struct mesh *m, unsigned i)
{
	return seal_key_id(i == 0 ? m->state.key : m->state.old.k[i - 1].key);
}

bool
key_choice_has(const struct meta *meta, uint32_t id)
{
	unsigned i;

	for (i = 0; i < meta->nkeys; i++)
		if (meta->key_id[i] == id)
			return true;
	return false;
}

bool
key_choice_read(const struct member *mb, struct meta *meta)
{
	return meta_decode(member_meta(mb), mb->metalen, meta) == 0 &&
	       meta->nkeys > 0;
}

/* The newest key that is announced there, too; 0: none. */
static uint32_t
common_key(const struct mesh *m, const struct meta *meta)
{
	unsigned i;

	for (i = 0; i <= m->state.old.n; i++)
		if (key_choice_has(meta, key_choice_id(m, i)))
			return key_choice_id(m, i);
	return 0;
}

/* A host that is no member, perhaps one of the last run. */
static uint32_t
key_of_other(const struct mesh *m, const struct ipport *to)
{
	const struct state_node *n = m->state.nodes;
	struct meta meta;
	size_t i;

	if (m->key_choice.failed) /* it may have been away for long */
		return key_choice_id(
		    m, m->key_choice.guess % (m->state.old.n + 1));
	for (i = 0; i < m->state.nnodes; i++, n++)
		if (ipaddr_eq(&n->addr.ip, &to->ip) &&
		    meta_decode(n->meta, n->metalen, &meta) == 0)
			return common_key(m, &meta);
	return 0;
}

uint32_t
mesh_key_for(const struct mesh *m, const struct ipport *to)
{
	const struct key_choice *r = &m->key_choice;
	const struct member *mb;
	struct meta meta;

	if (m->state.old.n == 0)
		return 0;
	if (ipport_cmp(&r->asker, to) == 0)
		return r->asked_with;
	mb = tunnel_addr_member(m, to);
	if (mb != NULL)
		return key_choice_read(mb, &meta) ? common_key(m, &meta)
						  : mb->key;
	return ipaddr_eq(&r->asker.ip, &to->ip) ? r->asked_with
						: key_of_other(m, to);
}

void
key_choice_heard(struct mesh *m, const struct ipport *from)
{
	struct ipport at = *from;
	struct member *mb;

	if (m->state.old.n == 0 || m->ops.opened_by == NULL)
		return;
	m->key_choice.asker = *from;
	m->key_choice.asked_with = m->ops.opened_by();
	tunnel_addr_from(m, &at);
	mb = member_find_addr(swim_members(m->swim), &at);
	if (mb != NULL)
		mb->key = m->key_choice.asked_with;
	if (m->key_choice.asked_with != key_choice_id(m, 0))
		m->key_choice.late = (struct ipport){
		    from->ip, m->conf->cluster_port};
}

/* A host that was expelled, or stole the key, may still have an old one. */
bool
key_choice_confides(void *arg, const struct ipport *to)
{
	const struct mesh *m = arg;
	const uint32_t key = mesh_key_for(m, to);

	return m->conf->admission != ADMISSION_REQUIRE || key == 0 ||
	       key == key_choice_id(m, 0);
}

void
key_choice_stream_done(struct mesh *m, bool ok)
{
	m->key_choice.failed = !ok;
	if (!ok && m->state.old.n > 0)
		m->key_choice.guess = mesh_random(NULL);
}
