#ifndef WESHER_DOCTOR_DOCTOR_H
#define WESHER_DOCTOR_DOCTOR_H

/*
 * The daemon's part of `wesher doctor`, in the gossip process: questions to the other end of
 * a tunnel, and the probes that use them. See wesher-protocol(7), QUESTIONS.
 */

#include "wesher/routes/routes.h"

/* question.c */

enum question_way {
	ASK_IN_TUNNEL,
	/* Directly, and also through a third member if that may be necessary. */
	ASK_OUTSIDE,
	ASK_VIA_HELPER
};

struct question_result {
	const struct member *member;
	unsigned tag; /* as given to question_ask() */
	enum question_way way; /* how the answer came */
	int64_t rtt; /* us */
	struct doctor_answer answer;
};

/* It may ask further questions, but must not cancel any. */
typedef void question_fn(void *arg, const struct question_result *r);

struct questions {
	struct self *self;
	struct routes *routes;
	const struct problems *problems;
	TAILQ_HEAD(, open_question) open; /* the oldest first */
	unsigned nopen;
	unsigned next_helper; /* round-robin index into the members */
	struct responder *responder; /* allocated for the first question */
	/* Signature checks for packets from tunnels, and for all others. */
	struct bucket tunnel_limit, outside_limit;
};

void questions_init(struct questions *qs, struct routes *routes,
    const struct problems *problems);
void questions_free(struct questions *qs);
/* Does the member's release answer questions? */
bool question_is_understood(const struct member *mb);
/* Do both hosts also send and accept gossip in tunnels? */
bool
question_can_use_tunnel(const struct questions *qs, const struct member *mb);
/*
 * Send a question once. fn gets the answer once for each way by which it comes within six
 * seconds. Returns false if nothing was sent.
 */
bool question_ask(struct questions *qs, const struct member *mb,
    enum question_way way, const struct doctor_question *q, question_fn *fn,
    void *arg, unsigned tag);
/* Forget the open questions with this arg, before it is freed. */
void questions_cancel(struct questions *qs, const void *arg);
void questions_recv(struct questions *qs, const struct ipport *from,
    const struct question_message *m);
void questions_tick(struct questions *qs, int64_t now);

/* answer.c */

bool answer_has_problem(const struct doctor_answer *a, enum problem_code code);
int64_t questions_deadline(const struct questions *qs);

/* ask_command.c */

#define ASK_COMMANDS_MAX 8

struct ask_commands {
	struct ask_command {
		uint32_t id; /* 0: the entry is free */
		struct questions *questions;
		char member[NAME_MAX_LEN + 64]; /* at first the whole operand */
		struct doctor_question question;
		unsigned tries;
		int64_t ask_at;
	} v[ASK_COMMANDS_MAX];
};

/* This implements mesh_doctor_ask(). */
uint32_t ask_command_start(struct ask_commands *all, struct questions *qs,
    const char *text, char *reply, size_t len);
void ask_commands_tick(struct ask_commands *all, int64_t now);
int64_t ask_commands_deadline(const struct ask_commands *all);

#endif
