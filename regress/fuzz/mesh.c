/*
 * Messages that wesher adds to memberlist's, from a member to a whole mesh: keys,
 * expulsions, invitations, relays. The input is a byte for the mode, then messages
 * with a byte for their length. The fuzzer cannot sign, so nobody may be expelled,
 * and with admission the cluster key has to stay.
 */
#include "regress/fuzz/fuzz.h"
#include "regress/unit/rig/mesh.h"

static void
on_new_key(const struct state *s)
{
	must(s->old.n > 0 && w.conf.admission != ADMISSION_REQUIRE);
}

static void
start(bool require)
{
	(void)setup(NULL);
	ops.use_keys = on_new_key;
	w.wall = 1790000000;
	w.st.has_key = w.conf.invitation.is_set = true;
	w.st.signing_seed[0] = 1;
	w.st.admission.time = w.admissions[2].time = w.keys[2] = 1;
	w.conf.admins.n = 1;
	w.conf.relay = (struct conf_relay){.first = 51900, .last = 51901};
	up(0);
	alive(&two[0]);
	alive(&two[1]);
	answer(0);
	w.conf.admission = require ? ADMISSION_REQUIRE : ADMISSION_WARN;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct ipport from = {{.len = 4, .b = {192, 0, 2, 2}}, 7946};
	uint8_t b[2 + 2 * UINT8_MAX + 1] = {MSG_USER, 'w'}, *copy;
	struct fz f = {data, size};
	const uint8_t how = fz_u8(&f), *p;
	size_t len;

	start(how & 1);
	while (f.len > 0) {
		len = fz_u8(&f) + (how & 2 ? 256 : 0);
		p = fz_take(&f, len, &len);
		memcpy(b + 2, p, len);
		copy = fz_copy(b, 2 + len);
		(void)mesh_packet(w.mesh, w.now, &from, copy, 2 + len);
		free(copy);
	}
	run_for(US_PER_S, true);
	free(mesh_invited(w.mesh));
	must(members() == 3 && count(PRIV_EXPEL) == 0);
	return teardown(NULL);
}
