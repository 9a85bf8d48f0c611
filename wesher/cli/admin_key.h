#ifndef WESHER_CLI_ADMIN_KEY_H
#define WESHER_CLI_ADMIN_KEY_H

#include <sodium.h>

#include "common/admission.h"
#include "wesher/cli/passphrase.h"

/* The administrator's key, in a file with a passphrase. No daemon reads it. */
#define ADMIN_SECRET_LEN 64

/* The caller wipes it. */
struct admin_key {
	const char *file;
	uint8_t pub[ADMIN_KEY_LEN];
	struct admin_sealed {
		uint8_t salt[crypto_pwhash_SALTBYTES];
		uint8_t nonce[crypto_secretbox_NONCEBYTES];
		uint8_t box[crypto_secretbox_MACBYTES + ADMIN_SECRET_LEN];
	} sealed;
	bool is_open;
	uint8_t secret[ADMIN_SECRET_LEN];
};

/* Find the key in the text of its file, which is changed. */
bool admin_key_parse(char *text, struct admin_key *k);

/* These return 0, or -1: logged. */

/* Make a key and write it to a new file. */
int
admin_key_new(struct admin_key *k, const char *file, const char *passphrase);
/* Read the file, which gives the public key. */
int admin_key_read(struct admin_key *k, const char *file);
/* Get the secret key. */
int admin_key_open(struct admin_key *k, const struct passphrase *p);
/* The same unless it is open, with the passphrase from the terminal or that file. */
int admin_key_unlock(
    struct admin_key *k, const char *option, const char *pass_file);
/* Replace the file of an open key by one with this passphrase. */
int admin_key_protect(struct admin_key *k, const char *passphrase);

#endif
