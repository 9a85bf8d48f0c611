/* How soon the daemon notices that a tunnel with a finding works again. */
#include "regress/unit/rig/offers.h"

#define MTU 1420

static uint32_t token; /* of the last question; 0: none is unanswered */
static unsigned nprobes;

static void
record_token(const struct ipport *to, const uint8_t *plain, size_t len)
{
	struct question_message m;

	if (user_type(plain, len) == USER_QUESTION &&
	    question_message_get(plain, len, &m))
		token = m.question.token;
	on_send(to, plain, len);
}

static int
route_into_tunnel(const struct ipport *to, struct ipaddr *source, unsigned *mtu)
{
	(void)to;
	*source = *peers_self_addr(w.mesh->self.peers);
	*mtu = MTU;
	return 0;
}

static int
count_probe(const struct ipport *to, const uint8_t *plain, size_t len,
    unsigned size)
{
	(void)to;
	(void)plain;
	(void)len;
	(void)size;
	nprobes++;
	return 0;
}

/* Send the full-size probe back, and the acks of the outside ping and the largest one. */
static void
answer_probes(const struct member *mb)
{
	static const unsigned offsets[] = {1, 2, MTU};
	const struct ipport from = {peers_tunnel(mb).addr, mb->at.port};
	uint8_t packet[64];
	ssize_t len;
	unsigned i;

	for (i = 0; token != 0 && i < 3; i++) {
		len = msg_put_ack(packet, sizeof(packet),
		    &(struct msg_ack){.seqno = token + offsets[i]});
		probe_runs_packet(&w.mesh->probes, &from, packet, (size_t)len);
	}
	token = 0;
}

/* Only the probes run, so that the silent member does not fail. */
static void
run_probes(const struct member *mb, unsigned seconds, bool is_cured)
{
	unsigned i;

	for (i = 0; i < 10 * seconds; i++) {
		w.mesh->self.now = w.now += 100 * US_PER_MS;
		if (i % (10 * REVIEW_INTERVAL_S) == 0)
			probe_runs_watch(&w.mesh->probes);
		(void)probe_runs_tick(&w.mesh->probes, false);
		if (is_cured)
			answer_probes(mb);
	}
}

static void
a_cure_is_noticed_within_three_looks(void **state)
{
	const struct tunnel_verdict fault = {.health = TUNNEL_SILENT,
	    .has_code = true,
	    .code = PROBLEM_HOST_FIREWALL};
	struct probe_runs *all;
	const struct member *mb;

	(void)state;
	w.caps[a.k] = META_QUESTIONS | META_PATHS;
	up(0);
	alive(&a);
	settle();
	w.mesh->self.ops.send = record_token;
	w.mesh->self.ops.route = route_into_tunnel;
	w.mesh->self.ops.probe = count_probe;
	all = &w.mesh->probes;
	mb = member_find(swim_members(w.mesh->self.swim), "a", 1);
	findings_set(&all->findings, &w.mesh->self, mb, &fault);
	all->automatic_at = w.now + 240 * US_PER_S;

	run_probes(mb, 5 * REVIEW_INTERVAL_S, false);
	assert_true(findings_have(&all->findings, mb));
	assert_in_range(nprobes, 1, 2 * 2 * SIZE_ROUND_MAX);
	run_probes(mb, 3 * REVIEW_INTERVAL_S, true);
	assert_false(findings_have(&all->findings, mb));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    T(a_cure_is_noticed_within_three_looks)};

	return cmocka_run_group_tests_name("findings", tests, NULL, NULL);
}
