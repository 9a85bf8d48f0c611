/*
 * wesher doctor runs the daemon's probes side by side with its own tests, and prints one
 * list of problems. It opens all sockets first, and drops root before it reads an answer.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "wesher/command/cli/cli_int.h"
#include "wesher/command/launch/launch.h"
#include "wesher/shared/formats/formats.h"
#include "wesher/command/show/show.h"

/* These count from the start, so that the command ends within ten seconds. */
#define FIRST_STATUS_DEADLINE (4 * US_PER_S)
#define CONNECT_DEADLINE      (5500 * US_PER_MS)
#define LOOKUP_DEADLINE	      (7 * US_PER_S)
#define PING_DEADLINE	      (8 * US_PER_S)
#define PROBE_DEADLINE	      (8500 * US_PER_MS)
#define FINAL_DEADLINE	      (9500 * US_PER_MS)

#define LOSS_REPORTED 20 /* percent */

/* Each request needs a connection of its own. Only a trace makes the last one. */
enum purpose { FIRST_STATUS, PROBE, FINDINGS, LAST_STATUS, QUESTION, PURPOSES };

struct run {
	struct checkup checkup;
	int64_t started;
	int fd[PURPOSES];
	struct icmp_echo echo;
	struct attempt attempt;
};

/* Returns NULL if the daemon refuses, or gives no valid answer in time. */
static json_t *
ask(const struct run *r, enum purpose which, const char *line, int64_t deadline)
{
	char err[CELL_SIZE], *answer;
	json_t *doc;
	size_t len;

	if (client_ask_until(r->fd[which], line, CONTROL_ANSWER_MAX,
		r->started + deadline, &answer, &len) == -1)
		return NULL;
	doc = reply_load(answer, len, err, sizeof(err));
	free(answer);
	return doc;
}

static json_t *
ask_status(const struct run *r, enum purpose which, int64_t deadline)
{
	json_t *status = ask(r, which, "status", deadline);

	if (json_is_array(json_object_get(status, "members")))
		return status;
	json_decref(status);
	log_errorx("no answer from the daemon: it hangs or is too busy; try "
		   "again, or restart it");
	return NULL;
}

static void
probe(const void *arg, int parent)
{
	const struct run *r = arg;

	task_send(parent,
	    probes_run(r->fd[PROBE],
		r->attempt.via != NULL ? reply_raw(r->attempt.via, "name")
				       : NULL,
		&r->echo, r->started + PING_DEADLINE));
}

static void
try_target(struct run *r)
{
	struct attempt *a = &r->attempt;
	char line[CONTROL_LINE_MAX], addr[IPADDR_STRLEN];

	attempt_connect(a, &r->echo, r->started + CONNECT_DEADLINE);
	if (a->via == NULL || a->outcome == OUTCOME_ANSWERED)
		return;
	snprintf(line, sizeof(line), "doctor-ask %s %s %s %u",
	    reply_raw(a->via, "name"), a->to.port != 0 ? "tcp" : "icmp",
	    ipaddr_str(&a->to.ip, addr), a->to.port);
	a->answer = ask(r, QUESTION, line, PROBE_DEADLINE);
}

/* The daemon has judged all members but the older ones, which the command has pinged. */
static void
judge_pings(const json_t *probes, json_t *found, json_t *notes)
{
	const json_t *members = json_object_get(probes, "members"), *m;
	size_t i;

	for (i = 0; (m = json_array_get(members, i)) != NULL; i++)
		if (reply_number(m, "loss") >= LOSS_REPORTED)
			json_array_append_new(notes,
			    finding_new(NOTE_PACKET_LOSS, reply_raw(m, "name"),
				"%lld %% of the pings through its tunnel get "
				"no answer",
				reply_number(m, "loss")));
		else if (reply_is(m, "ping", "limited"))
			json_array_append_new(found,
			    finding_new(PROBLEM_MTU, reply_raw(m, "name"),
				"only packets of up to %lld bytes pass its "
				"tunnel",
				reply_number(m, "mtu")));
		else if (reply_is(m, "ping", "silent") &&
			 reply_is(m, "tunnel", "older"))
			json_array_append_new(
			    notes, finding_new(PROBLEM_OLDER_RELEASE,
				       reply_raw(m, "name"),
				       "it does not answer ping, and its "
				       "release cannot say why"));
}

static bool
answers_ping(const json_t *member)
{
	return reply_has_text(member, "ping") &&
	       reply_number(member, "mtu") > 0;
}

/* A firewall filters on purpose if it lets ping pass. A host cannot ping itself from outside,
 * so its own firewall shows the purpose by a rule for the interface. */
static json_t *
judge_firewall(const struct checkup *k, const json_t *m, json_t *notes)
{
	const bool needs_ping = reply_has_text(m, "firewall");
	const char *host = reply_raw(
	    needs_ping ? m : k->status, needs_ping ? "firewall" : "name");

	if (needs_ping ? !answers_ping(m) : !k->has_allow_list)
		return finding_new(
		    PROBLEM_HOST_FIREWALL, host, "%s", reply_raw(m, "cause"));
	finding_merge(
	    notes, finding_new(PROBLEM_HOST_FIREWALL, host, FIREWALL_FILTERS));
	/* Without a cause, it turns the daemon's problem into a note. */
	return finding_new(PROBLEM_HOST_FIREWALL, host, "%s", "");
}

static void
judge_firewalls(
    const struct checkup *k, const json_t *probes, json_t *found, json_t *notes)
{
	const json_t *members = json_object_get(probes, "members"), *m;
	size_t i;

	for (i = 0; (m = json_array_get(members, i)) != NULL; i++)
		if (finding_code(m) == PROBLEM_HOST_FIREWALL)
			finding_merge(found, judge_firewall(k, m, notes));
		else if (reply_is_true(m, "gossip_blocked") ||
			 (answers_ping(m) && reply_is(m, "tunnel", "absent")))
			json_array_append_new(
			    notes, finding_new(NOTE_GOSSIP_BLOCKED,
				       reply_raw(m, "name"),
				       "its tunnel works, but gossip to %s "
				       "gets no answer over UDP",
				       reply_raw(m, "addr")));
}

static bool
is_excused(const json_t *problem, const json_t *found)
{
	const json_t *f;
	size_t i;

	for (i = 0; (f = json_array_get(found, i)) != NULL; i++)
		if (finding_code(f) == PROBLEM_HOST_FIREWALL &&
		    reply_is(f, "cause", "") &&
		    reply_is(f, "subject", reply_raw(problem, "subject")))
			return finding_code(problem) == PROBLEM_HOST_FIREWALL;
	return false;
}

/* Give the daemon as many findings as fit a line. It accepts them only from root. */
static bool
hand_over(const struct run *r, const json_t *found)
{
	char line[CONTROL_LINE_MAX - 1] = "doctor-found ";
	const size_t used = strlen(line), room = sizeof(line) - used - 1;
	json_t *list = json_array(), *answer;
	const json_t *f;
	bool is_accepted;
	size_t i;

	for (i = 0; (f = json_array_get(found, i)) != NULL; i++) {
		json_array_append_new(
		    list, json_pack("[sss]", reply_raw(f, "code"),
			      reply_raw(f, "subject"), reply_raw(f, "cause")));
		if (json_dumpb(list, NULL, 0, JSON_COMPACT) > room)
			json_array_remove(list, json_array_size(list) - 1);
	}
	(void)json_dumpb(list, line + used, room, JSON_COMPACT);
	answer = ask(r, FINDINGS, line, FINAL_DEADLINE);
	is_accepted = answer != NULL;
	json_decref(answer);
	json_decref(list);
	return is_accepted;
}

/* Add the daemon's lists and this run's findings to the report. Returns 0 or -1. */
static int
collect(const struct run *r, const json_t *found, json_t *report)
{
	const bool has_old_findings = r->checkup.is_trace ||
				      !hand_over(r, found);
	json_t *status = ask_status(r, LAST_STATUS, FINAL_DEADLINE), *p;
	json_t *problems = json_object_get(report, "problems");
	size_t i;

	if (status == NULL)
		return -1;
	for (i = 0; i < PROBLEM_CODES * PROBLEMS_PER_CODE_MAX &&
		    (p = json_array_get(
			 json_object_get(status, "problems"), i)) != NULL;
	     i++)
		if (!is_excused(p, found) &&
		    (!has_old_findings ||
			(finding_code(p) != PROBLEM_ROUTE_CONFLICT &&
			    finding_code(p) != PROBLEM_NAME_LOOKUP)))
			json_array_append(problems, p);
	for (i = 0; (p = json_array_get(found, i)) != NULL; i++)
		if (!reply_is(p, "cause", ""))
			finding_merge(problems, json_incref(p));
	for (i = 0;
	     (p = json_array_get(json_object_get(status, "notes"), i)) != NULL;
	     i++)
		if (!is_excused(p, found))
			json_array_append(json_object_get(report, "notes"), p);
	json_array_extend(
	    json_object_get(report, "drops"), json_object_get(status, "drops"));
	json_decref(status);
	return 0;
}

static json_t *
test_host(const struct run *r)
{
	json_t *found = host_test_routes(&r->checkup);
	json_t *names = task_finish(
	    task_start(host_test_names, r->checkup.status),
	    r->started + LOOKUP_DEADLINE);

	json_array_extend(found, names);
	json_decref(names);
	return found;
}

/* Without the probes, or without a packet to the target, an empty list proves nothing. */
static bool
is_conclusive(const struct run *r, const json_t *probes)
{
	const struct attempt *a = &r->attempt;

	if (r->checkup.is_trace && a->outcome == OUTCOME_UNTRIED &&
	    a->host != r->checkup.status &&
	    (a->host != a->via || a->via == NULL ||
		!reply_is(a->probe, "tunnel", "ok")))
		log_errorx("cannot ping %s through the mesh; add a TCP port to "
			   "the target",
		    a->name);
	else if (!r->checkup.is_trace && probes == NULL)
		log_errorx("the tunnels were not tested; try again, or restart "
			   "the daemon");
	else
		return true;
	return false;
}

/* Fill the report. Returns 0, or -1 after logging the error. */
static int
examine(struct run *r, json_t *report)
{
	json_t *found, *probes;
	struct task prober;
	int ret;

	if (r->checkup.is_trace)
		attempt_locate(&r->attempt, &r->checkup);
	prober = task_start(probe, r);
	if (r->checkup.is_trace)
		try_target(r);
	found = r->checkup.is_trace ? json_array() : test_host(r);
	probes = task_finish(prober, r->started + PROBE_DEADLINE);
	judge_pings(probes, found, json_object_get(report, "notes"));
	judge_firewalls(
	    &r->checkup, probes, found, json_object_get(report, "notes"));
	json_array_append_new(json_object_get(report, "notes"),
	    host_test_connectivity_check(&r->checkup));
	if (!r->checkup.is_trace && reply_number(probes, "skipped") > 0)
		json_array_append_new(json_object_get(report, "notes"),
		    finding_new(NOTE_NOT_PROBED,
			reply_raw(r->checkup.status, "name"),
			"%lld of its tunnels were not probed",
			reply_number(probes, "skipped")));
	ret = collect(r, found, report);
	host_test_uplink(
	    &r->checkup, probes, json_object_get(report, "problems"));
	if (ret == 0 && r->checkup.is_trace) {
		r->attempt.probe = json_array_get(
		    json_object_get(probes, "members"), 0);
		trace_judge(&r->attempt, r->checkup.status, report);
	}
	if (ret == 0 &&
	    json_array_size(json_object_get(report, "problems")) == 0 &&
	    !is_conclusive(r, probes))
		ret = -1;
	json_decref(r->attempt.answer);
	json_decref(probes);
	json_decref(found);
	return ret;
}

static int
examine_daemon(const struct conf *c, const struct options *o, json_t *report)
{
	struct run r = {.started = clock_now(),
	    .checkup.uid = geteuid(),
	    .checkup.is_trace = o->operand != NULL};
	int i, ret;

	if (daemon_interface(c, o, r.checkup.interface) == -1)
		return -1;
	if (r.checkup.is_trace)
		attempt_prepare(&r.attempt, o->operand);
	for (i = 0; i < (r.checkup.is_trace ? PURPOSES : QUESTION); i++)
		if ((r.fd[i] = daemon_connect_as_root(c, o)) == -1)
			return -1;
	icmp_echo_open(&r.echo, r.checkup.interface);
	r.checkup.has_allow_list = kernel_has_allow_list(r.checkup.interface);
	if ((geteuid() == 0 && become_user(c->user) == -1) ||
	    (r.checkup.status = ask_status(
		 &r, FIRST_STATUS, FIRST_STATUS_DEADLINE)) == NULL)
		return -1;
	ret = examine(&r, report);
	json_decref(r.checkup.status);
	return ret;
}

int
doctor_main(struct conf *c, const struct options *o)
{
	json_t *report = json_pack(
	    "{s[] s[] s[]}", "problems", "notes", "drops");
	json_t *stopped = host_find_stopped(c, o);
	int ret = DOCTOR_CANNOT_LOOK;

	if (o->operand != NULL)
		json_object_set_new(report, "steps", json_array());
	if (stopped != NULL)
		json_array_append_new(
		    json_object_get(report, "problems"), stopped);
	if (report != NULL &&
	    (stopped != NULL || examine_daemon(c, o, report) == 0)) {
		(o->json ? show_json : show_diagnosis)(stdout, report);
		ret = json_array_size(json_object_get(report, "problems")) > 0
			  ? DOCTOR_FOUND_PROBLEM
			  : DOCTOR_FOUND_NOTHING;
	}
	json_decref(report);
	if (fflush(stdout) != EOF)
		return ret;
	log_error("cannot write to standard output");
	return DOCTOR_CANNOT_LOOK;
}
