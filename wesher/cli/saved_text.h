#ifndef WESHER_CLI_SAVED_TEXT_H
#define WESHER_CLI_SAVED_TEXT_H

#include <sys/types.h>

#include <stdbool.h>
#include <stddef.h>

/*
 * Keys, invitations and passphrases as people save and paste them: wesher(8), FILES.
 * The buffer for at most max bytes of a file has SAVED_TEXT_SIZE(max) bytes, since
 * UTF-16 may grow. The caller wipes it.
 */
#define SAVED_TEXT_SIZE(max) (2 * (max) + 2)

/* Read up to the end, or up to max bytes. Returns their number, or -1 with errno. On a
 * terminal the text ends with a pause after a line, unless is_cut() says that more must
 * come. is_cut may be NULL. */
ssize_t saved_bytes_read(
    int fd, char *buf, size_t max, bool (*is_cut)(const char *text));
/* Make a UTF-8 string of those bytes. Returns false if they are no text. */
bool saved_text_decode(char *buf, size_t len, size_t max);
/* Both for a file, or for standard input if it is "-". Returns 0, or -1 with errno:
 * EFBIG from max bytes on, and EILSEQ if it is no text. */
int saved_text_read(
    const char *file, char *buf, size_t max, bool (*is_cut)(const char *text));
/* That errno as a clause. */
const char *saved_text_error(int error);

/* Cut blanks and quotes, those of word processors too, and what ends a value. */
char *saved_text_strip(char *s);
/* Remove comment lines and all that wrapping and quoting in a mail add. Returns what
 * follows head in the result, or NULL if it is not there. */
char *saved_text_after(char *text, const char *head);

#endif
