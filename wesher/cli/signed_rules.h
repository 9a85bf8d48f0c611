#ifndef WESHER_CLI_SIGNED_RULES_H
#define WESHER_CLI_SIGNED_RULES_H

#include <stdio.h>

#include "common/rules.h"
#include "wesher/cli/plan.h"
#include "wesher/cli/proxy.h"

/* Signed access rules on their way between the operator's commands and the daemon. */
#define SIGNED_RULES_HEAD "wesher-rules-1:"
#define SIGNED_RULES_END  '.'

/* Print a document as text, with the prefix before each line. */
void signed_rules_print(const struct rules *r, const char *prefix, FILE *out);
/* Find such a text among other lines; its prefix may be "# ". r is valid until the next
 * call, and has zeros if there is none. Returns 0, or -1 if it is damaged: logged. */
int signed_rules_find(const char *text, struct rules *r);
/* Give a document to the daemon, whose answer goes to out, and check that root has saved
 * it. Returns an exit status. */
int signed_rules_give(
    const struct proxy *p, const uint8_t *b, size_t len, FILE *out);

/* The access rules that the successor of the administrator's key signs again. */
struct renewal {
	uint8_t *b; /* for free(3); NULL: there is nothing to sign */
	struct rules rules;
};

/*
 * Choose the later of the rules that root has saved for the interface and those of a
 * request; either may be NULL. Show them, if the plan of plan_upgrade() retires their signer. Rules that
 * cannot be signed again get a warning.
 */
void renewal_plan(struct renewal *n, const struct plan *p,
    const uint8_t successor[ADMIN_KEY_LEN], const char *interface,
    const struct rules *requested);
/* Load the rules that the successor has signed, unless this host has a later version.
 * The key is replaced by then, so a failure only gets a warning. */
void renewal_load(const struct proxy *p, const struct rules *r);

#endif
