/*
 * The administrator's key, an Ed25519 key that Argon2id and a passphrase protect.
 * Its file is a line of text:
 *
 *	wesher-admin-key-1 PUBLIC SEALED
 *
 * both in base64. SEALED is the salt, the nonce, and the secret key in a secretbox.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <sodium.h>

#include "common/base64.h"
#include "common/fileio.h"
#include "wesher/cli/admin_key.h"

#define HEAD "wesher-admin-key-1 "

/* Of version 1. */
#define OPS    3
#define MEMORY (64u << 20)

struct sealed {
	uint8_t salt[crypto_pwhash_SALTBYTES];
	uint8_t nonce[crypto_secretbox_NONCEBYTES];
	uint8_t box[crypto_secretbox_MACBYTES + ADMIN_SECRET_LEN];
};

#define PUB_TEXT    BASE64_SIZE(ADMIN_KEY_LEN)
#define SEALED_TEXT BASE64_SIZE(sizeof(struct sealed))
#define FILE_MAX    4096

static int
derive(const char *passphrase, const struct sealed *s,
    uint8_t key[crypto_secretbox_KEYBYTES], char *err, size_t errlen)
{
	if (crypto_pwhash(key, crypto_secretbox_KEYBYTES, passphrase,
		strlen(passphrase), s->salt, OPS, MEMORY,
		crypto_pwhash_ALG_ARGON2ID13) == 0)
		return 0;
	snprintf(err, errlen, "out of memory: the passphrase takes 64 MB");
	return -1;
}

int
admin_key_new(const char *file, const char *passphrase,
    uint8_t pub[ADMIN_KEY_LEN], char *err, size_t errlen)
{
	uint8_t secret[ADMIN_SECRET_LEN], key[crypto_secretbox_KEYBYTES];
	char line[sizeof(HEAD) + PUB_TEXT + SEALED_TEXT + 2], text[PUB_TEXT],
	    sealed[SEALED_TEXT];
	struct sealed s;
	int len, fd, r;

	crypto_sign_keypair(pub, secret);
	randombytes_buf(&s, sizeof(s));
	if (derive(passphrase, &s, key, err, errlen) == -1)
		return -1;
	crypto_secretbox_easy(s.box, secret, sizeof(secret), s.nonce, key);
	sodium_memzero(secret, sizeof(secret));
	sodium_memzero(key, sizeof(key));
	sodium_bin2base64(text, sizeof(text), pub, ADMIN_KEY_LEN, BASE64);
	sodium_bin2base64(
	    sealed, sizeof(sealed), (uint8_t *)&s, sizeof(s), BASE64);
	len = snprintf(line, sizeof(line), HEAD "%s %s\n", text, sealed);
	fd = open(file, FILE_O_NEW, 0600);
	r = fd == -1 ? -errno : file_overwrite(fd, line, (size_t)len);
	if (fd != -1)
		close(fd);
	if (r == 0)
		return 0;
	snprintf(err, errlen, "%s: %s%s", file, strerror(-r),
	    r == -EEXIST ? "; it may be the only copy of a key: move it away"
			 : "");
	return -1;
}

/* The fields of the line. */
static int
parse(const char *text, uint8_t pub[ADMIN_KEY_LEN], struct sealed *s)
{
	if (strncmp(text, HEAD, strlen(HEAD)) != 0 ||
	    (text = base64_take(pub, ADMIN_KEY_LEN, text + strlen(HEAD))) ==
		NULL ||
	    *text++ != ' ' || (text = base64_take(s, sizeof(*s), text)) == NULL)
		return -1;
	return text[strspn(text, " \r\n")] == '\0' ? 0 : -1;
}

int
admin_key_open(const char *file, const char *passphrase,
    uint8_t secret[ADMIN_SECRET_LEN], char *err, size_t errlen)
{
	uint8_t pub[ADMIN_KEY_LEN], key[crypto_secretbox_KEYBYTES];
	struct sealed s;
	struct stat st;
	size_t len;
	char *text = file_read(AT_FDCWD, file, FILE_MAX, &len, &st);
	int r;

	if (text == NULL) {
		snprintf(err, errlen, "%s: %s%s", file, strerror(errno),
		    errno == ENOENT ? "; `wesher admin new` makes a key" : "");
		return -1;
	}
	text[len] = '\0'; /* there is room for it */
	r = parse(text, pub, &s);
	free(text);
	if (r == -1) {
		snprintf(
		    err, errlen, "%s: not a key of `wesher admin new`", file);
		return -1;
	}
	if (derive(passphrase, &s, key, err, errlen) == -1)
		return -1;
	r = crypto_secretbox_open_easy(
	    secret, s.box, sizeof(s.box), s.nonce, key);
	sodium_memzero(key, sizeof(key));
	if (r != 0)
		snprintf(err, errlen, "%s: wrong passphrase", file);
	return r;
}

static void
sign(const uint8_t secret[ADMIN_SECRET_LEN], const struct identity *id,
    const char *name, char text[ADMIN_SIGNED])
{
	uint8_t what[ADMISSION_TEXT], sig[ADMIN_SIG_LEN];
	char sig64[BASE64_SIZE(ADMIN_SIG_LEN)];
	uint32_t now = (uint32_t)time(NULL);

	crypto_sign_detached(sig, NULL, what,
	    admission_text(what, now, id, name, strlen(name)), secret);
	sodium_bin2base64(sig64, sizeof(sig64), sig, sizeof(sig), BASE64);
	snprintf(text, ADMIN_SIGNED, "%u %s", now, sig64);
}

bool
admin_may_admit(const struct identity *id)
{
	return !check_is_zero(id->wireguard, sizeof(id->wireguard)) &&
	       !check_is_zero(id->signing, sizeof(id->signing));
}

bool
admin_admit(const uint8_t secret[ADMIN_SECRET_LEN], const struct identity *id,
    const char *name, char text[ADMIN_SIGNED])
{
	if (!admin_may_admit(id))
		return false;
	sign(secret, id, name, text);
	return true;
}

void
admin_expel(const uint8_t secret[ADMIN_SECRET_LEN], const char *name,
    char text[ADMIN_SIGNED])
{
	sign(secret, &identity_none, name, text);
}
