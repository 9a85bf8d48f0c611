/*
 * Offers in virtual time: how they are fetched, which router is chosen, and what the
 * routers and gateways that the test plays cannot take.
 */
#include "regress/unit/rig/mesh.h"

#include "wesher/mesh/mesh_int.h"

static struct node a = {"a", 2, 1, 1, MSG_S_ALIVE},
		   b = {"b", 3, 1, 1, MSG_S_ALIVE};
static struct {
	uint8_t b[OFFER_BYTES_MAX];
	size_t len;
} offer;

static struct ipnet
prefix(const char *text)
{
	struct ipnet n;

	assert_int_equal(ipnet_parse(text, &n), 0);
	return n;
}

static void
accept_range(const char *from, const char *text)
{
	struct range *g = &w.conf.ranges.v[w.conf.ranges.n++];

	g->net = prefix(text);
	strlcpy(g->from, from, sizeof(g->from));
}

static void
add_net(struct ipnet n)
{
	offer.len = (size_t)(offer_put_net(offer.b + offer.len, &n) - offer.b);
}

static void
add_device(const char *name, uint8_t key)
{
	struct offered_device d = {0};

	strlcpy(d.name, name, sizeof(d.name));
	memset(d.key, key, WG_KEY_LEN);
	offer.len =
	    (size_t)(offer_put_device(offer.b + offer.len, &d) - offer.b);
}

static void
announce(struct node *n)
{
	offer_digest(offer.b, offer.len, w.offers[n->k]);
	n->inc++;
	alive(n);
	run_for(100 * US_PER_MS, true);
}

static void
send_parts(const struct node *n)
{
	struct offer_message m = {
	    .type = USER_OFFER_REPLY, .total = (uint16_t)offer.len};
	uint8_t packet[OFFER_MESSAGE_MAX];
	size_t at;

	memcpy(m.digest, w.offers[n->k], OFFER_DIGEST_LEN);
	for (at = 0; at < offer.len; at += m.part.len) {
		m.offset = (uint16_t)at;
		m.part = (struct slice){offer.b + at,
		    offer.len - at < OFFER_PART_MAX ? offer.len - at
						    : OFFER_PART_MAX};
		hear((uint8_t[]){192, 0, 2, n->k}, packet,
		    (ssize_t)offer_message_put(&m, packet));
	}
	run_for(100 * US_PER_MS, true);
}

static void
offers(struct node *n)
{
	announce(n);
	send_parts(n);
	offer.len = 0;
}

static void
offers_net(struct node *n, const char *text)
{
	add_net(prefix(text));
	offers(n);
}

/* The name of its router; "": it has none; NULL: it is not known. */
static const char *
router_of(const char *text)
{
	const struct ipnet n = prefix(text);
	struct route *rt = choice_first(&w.mesh->routes.choice);

	while (rt != NULL && ipnet_cmp(&rt->net, &n) != 0)
		rt = choice_next(rt);
	return rt == NULL ? NULL : rt->router ? rt->router->member->name : "";
}

static void
test_ranges(void **state)
{
	(void)state;
	accept_range("", "172.16.0.0/12");
	accept_range("b", "172.17.9.0/24");
	accept_range("a", "192.168.1.7/32");
	up(0);
	add_net(prefix("172.17.0.0/16"));
	add_net(prefix("192.168.1.0/24"));
	add_net(prefix("0.0.0.0/0"));
	offers(&a);
	add_net(prefix("172.17.8.0/24"));
	add_net(prefix("172.17.9.0/24"));
	add_net(prefix("172.16.0.0/15"));
	offers(&b);
	assert_string_equal(router_of("172.17.0.0/16"), "a");
	assert_string_equal(router_of("192.168.1.7/32"), "a");
	assert_null(router_of("0.0.0.0/0"));
	assert_string_equal(router_of("172.17.8.0/24"), "");
	assert_string_equal(router_of("172.16.0.0/15"), "");
	assert_string_equal(router_of("172.17.9.0/24"), "b");
	assert_int_equal(count(PRIV_ROUTE), 3);
	offers_net(&a, "192.168.1.0/24");
	assert_string_equal(router_of("172.16.0.0/15"), "b");
}

static void
test_forged_part(void **state)
{
	unsigned asked;

	(void)state;
	accept_range("a", "172.16.0.0/12");
	up(0);
	offers_net(&a, "172.16.1.0/24");
	add_net(prefix("172.16.2.0/24"));
	announce(&a);
	offer.b[offer.len - 2] ^= 1;
	send_parts(&a);
	assert_null(router_of("172.16.3.0/24"));
	assert_string_equal(router_of("172.16.1.0/24"), "a");
	asked = w.nusers;
	run_for(US_PER_S, true);
	assert_true(w.nusers > asked);
	offer.b[offer.len - 2] ^= 1;
	send_parts(&a);
	assert_string_equal(router_of("172.16.2.0/24"), "a");
	assert_null(router_of("172.16.1.0/24"));
}

static void
add_nets(unsigned first, unsigned n)
{
	for (; n > 0; n--, first++)
		add_net((struct ipnet){
		    {4, {172, (uint8_t)(16 + first / 256), (uint8_t)first}},
		    24});
}

static void
test_one_change(void **state)
{
	(void)state;
	accept_range("a", "172.16.0.0/12");
	up(0);
	add_nets(0, ADVERTISED_MAX);
	offers(&a);
	assert_int_equal(count(PRIV_ROUTE), ADVERTISED_MAX);
	add_nets(1, ADVERTISED_MAX - 1);
	offers(&a);
	assert_int_equal(count(PRIV_ROUTE), ADVERTISED_MAX + 1);
}

/* The standby's offer comes first after a restart. */
static void
test_kept_router(void **state)
{
	struct priv_route kept = {.bits = 24};
	const struct ipnet n = prefix("172.16.1.0/24");

	(void)state;
	accept_range("", "172.16.0.0/12");
	up(1);
	priv_ip_to(&kept.addr, &n.ip);
	memset(kept.key, b.k, WG_KEY_LEN);
	mesh_adopt_route(w.mesh, &kept);
	offers_net(&a, "172.16.1.0/24");
	assert_int_equal(count(PRIV_ROUTE), 0);
	offers_net(&b, "172.16.1.0/24");
	assert_string_equal(router_of("172.16.1.0/24"), "b");
}

static bool
is_reached(const char *name)
{
	const struct device *d = devices_find(&w.mesh->routes, name);

	assert_non_null(d);
	return d->request.is_granted;
}

static void
test_devices_give_way(void **state)
{
	struct node late = {"phone", 4, 1, 1, MSG_S_ALIVE};

	(void)state;
	up(0);
	alive(&b);
	add_device("b", 100);
	add_device("stolen", b.k);
	add_device("phone", 101);
	add_device("twin", 101);
	add_device("bad name", 102);
	offers(&a);
	assert_true(is_reached("phone"));
	assert_false(
	    is_reached("b") || is_reached("stolen") || is_reached("twin"));
	assert_null(devices_find(&w.mesh->routes, "bad name"));
	alive(&late);
	run_for(US_PER_S, true);
	assert_false(is_reached("phone"));
	assert_int_equal(count(PRIV_PEER_DEL), 1);
}

static void
test_devices_take_no_name_in_other_case(void **state)
{
	const struct node phone = {"PHONE", 4, 1, 1, MSG_S_ALIVE};

	(void)state;
	up(0);
	alive(&b);
	add_device("B", 100);
	add_device("SELF", 101);
	add_device("phone", 102);
	offers(&a);
	assert_false(is_reached("B") || is_reached("SELF"));
	alive(&phone);
	run_for(US_PER_S, true);
	assert_true(is_reached("phone"));
	assert_int_equal(members(), 3);
	leaves(&b);
	run_for(10 * US_PER_S, true);
	assert_false(is_reached("B"));
}

static void
test_new_member_moves(void **state)
{
	struct mesh_view v;
	struct ipaddr first;
	char name[16];

	(void)state;
	ipnet_parse("10.0.0.0/24", &w.conf.overlay);
	up(0);
	mesh_view(w.mesh, &v);
	first = v.overlay;
	taker("d", 0, name);
	add_device(name, 100);
	offers(&a);
	run_for(US_PER_S, true);
	mesh_view(w.mesh, &v);
	assert_false(ipaddr_eq(&v.overlay, &first));
	assert_true(is_reached(name));
}

static char reply[768];
static unsigned refusals;

static void
count_refusal(uint32_t id, const char *doc)
{
	(void)id;
	refusals += strstr(doc, "\"error\"") != NULL;
}

static uint32_t
add_phone(void)
{
	return mesh_device_add(w.mesh, w.now,
	    "ZGRkZGRkZGRkZGRkZGRkZGRkZGRkZGRkZGRkZGRkZGQ= phone", reply,
	    sizeof(reply));
}

static void
test_device_removed_while_added(void **state)
{
	(void)state;
	w.conf.ranges.is_gateway = true;
	up(0);
	w.mesh->self.ops.command_done = count_refusal;
	assert_int_not_equal(add_phone(), 0);
	assert_true(
	    mesh_device_remove(w.mesh, w.now, "phone", reply, sizeof(reply)));
	run_for(US_PER_S, true);
	assert_int_equal(refusals, 1);
	assert_int_not_equal(add_phone(), 0);
	run_for(US_PER_S, true);
	assert_true(is_reached("phone"));
	assert_int_equal(refusals, 1);
}

#define T(f) cmocka_unit_test_setup_teardown(f, begin_test, teardown)

static int
begin_test(void **state)
{
	offer.len = 0;
	return setup(state);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {T(test_ranges), T(test_forged_part),
	    T(test_one_change), T(test_kept_router), T(test_devices_give_way),
	    T(test_devices_take_no_name_in_other_case),
	    T(test_new_member_moves), T(test_device_removed_while_added)};

	return cmocka_run_group_tests_name("offers", tests, NULL, NULL);
}
