/*
 * Formats a line of the log, as log_int.h describes it, and escapes hostile
 * text in the manner of vis(3). printf(3) makes the sentence. A second pass
 * over the arguments finds the subject and quotes the values of the pairs.
 */
#include <stdio.h>
#include <string.h>
#define LIBBSD_NETBSD_VIS /* silences a warning about strnvis(3), unused */
#include <vis.h>

#include "common/log_int.h"

#define FORMAT_MAX 512 /* bytes of the format of a sentence */

/* Length of a valid UTF-8 sequence beyond ASCII at p, or 0. RFC 3629. */
static size_t
utf8_len(const unsigned char *p, size_t n)
{
	static const uint32_t min[] = {0, 0, 0x80, 0x800, 0x10000};
	uint32_t c;
	size_t len, i;

	if (p[0] >= 0xc2 && p[0] <= 0xdf)
		len = 2, c = p[0] & 0x1f;
	else if ((p[0] & 0xf0) == 0xe0)
		len = 3, c = p[0] & 0x0f;
	else if (p[0] >= 0xf0 && p[0] <= 0xf4)
		len = 4, c = p[0] & 0x07;
	else
		return 0;
	if (n < len)
		return 0;
	for (i = 1; i < len; i++) {
		if ((p[i] & 0xc0) != 0x80)
			return 0;
		c = c << 6 | (p[i] & 0x3f);
	}
	/* Escape C1 controls, surrogates, bidi controls and other invisible
	 * ones. */
	if (c < min[len] || c > 0x10ffff || c < 0xa0 ||
	    (c >= 0xd800 && c <= 0xdfff) || (c >= 0x200b && c <= 0x200f) ||
	    (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x206f) ||
	    c == 0xfeff || c == 0x61c)
		return 0;
	return len;
}

size_t
log_vis_char(
    char out[LOG_VIS_CHAR_MAX], const void *src, size_t n, size_t *consumed)
{
	const int style = VIS_CSTYLE | VIS_OCTAL | VIS_NL | VIS_TAB |
			  VIS_NOSLASH;
	const unsigned char *p = src;

	/* Avoid vis(3) for printable text, because it allocates memory for each
	 * byte. */
	*consumed = p[0] >= ' ' && p[0] <= '~' ? 1 : utf8_len(p, n);
	if (*consumed != 0) {
		memcpy(out, p, *consumed);
		return *consumed;
	}
	*consumed = 1;
	return (size_t)(vis(out, p[0], style, 0) - out);
}

const char *
log_vis(char *dst, size_t dstlen, const void *src, size_t n)
{
	const char *p = src;
	char tmp[LOG_VIS_CHAR_MAX];
	size_t i, consumed, put, out = 0;

	for (; out < n && out + 1 < dstlen && p[out] >= ' ' && p[out] <= '~';
	     out++)
		dst[out] = p[out];
	for (i = out; i < n; i += consumed) {
		put = log_vis_char(tmp, p + i, n - i, &consumed);
		if (out + put >= dstlen)
			break;
		memcpy(dst + out, tmp, put);
		out += put;
	}
	if (dstlen > 0)
		dst[out] = '\0';
	return dst;
}

struct conversion {
	char kind; /* 's', 'd', 'u', 'x', ...; 0: the format ends */
	int longs; /* 1: long; 2: long long */
	bool has_star; /* the precision is an argument */
};

/* Parse the conversion that follows a '%', and return its end. */
static const char *
parse_conversion(const char *p, struct conversion *c)
{
	memset(c, 0, sizeof(*c));
	for (; *p != '\0' && strchr("-+ #0123456789.*", *p) != NULL; p++)
		c->has_star |= *p == '*';
	for (; *p != '\0' && strchr("hlzjt", *p) != NULL; p++)
		if (*p != 'h')
			c->longs += *p == 'j' && sizeof(intmax_t) > sizeof(long)
					? 2
					: 1;
	if (*p != '\0')
		c->kind = *p++;
	return p;
}

/* A va_list in a struct, so that it can be passed by pointer. */
struct args {
	va_list ap;
};

/* Consume the next argument and return it as text; NULL for an unsupported
 * conversion. */
static const char *
next_argument(
    struct args *a, const struct conversion *c, char buf[32], int *len)
{
	*len = -1;
	if (c->has_star)
		*len = va_arg(a->ap, int);
	switch (c->kind) {
	case 's':
		return va_arg(a->ap, const char *);
	case 'd':
	case 'i':
	case 'c':
		snprintf(buf, 32, "%lld",
		    c->longs == 0   ? (long long)va_arg(a->ap, int)
		    : c->longs == 1 ? (long long)va_arg(a->ap, long)
				    : va_arg(a->ap, long long));
		return buf;
	case 'u':
	case 'x':
	case 'o':
		snprintf(buf, 32, "%llu",
		    c->longs == 0 ? (unsigned long long)va_arg(a->ap, unsigned)
		    : c->longs == 1
			? (unsigned long long)va_arg(a->ap, unsigned long)
			: va_arg(a->ap, unsigned long long));
		return buf;
	case 'f':
	case 'g':
		snprintf(buf, 32, "%.3f", va_arg(a->ap, double));
		return buf;
	}
	return NULL;
}

static void
append_dedup_key(struct logline *l, const char *s, int max)
{
	size_t room = sizeof(l->subject) - l->nsubject;
	size_t n = strnlen(s, max < 0 ? room : (size_t)max);

	if (n >= room)
		n = room - 1;
	memcpy(l->subject + l->nsubject, s, n);
	l->nsubject += n;
	if (n + 1 < room)
		l->subject[l->nsubject++] = '\0';
}

/* Consume the arguments of the sentence, and collect its strings as the
 * subject. */
static void
build_dedup_key(struct logline *l, const char *fmt, struct args *a)
{
	struct conversion c;
	char number[32];
	const char *s;
	int len;

	while ((fmt = strchr(fmt, '%')) != NULL) {
		if (fmt[1] == '%') {
			fmt += 2;
			continue;
		}
		fmt = parse_conversion(fmt + 1, &c);
		s = next_argument(a, &c, number, &len);
		if (s != NULL && c.kind == 's')
			append_dedup_key(l, s, len);
	}
}

/* Escape "=", which would look like a pair. */
static void
escape_equals(char *text, size_t size)
{
	char *p = text;

	while ((p = strchr(p, '=')) != NULL) {
		size_t rest = strlen(p + 1);

		if ((size_t)(p - text) + 4 >= size) {
			*p = '\0';
			return;
		}
		if ((size_t)(p - text) + 4 + rest >= size)
			rest = size - 5 - (size_t)(p - text);
		memmove(p + 4, p + 1, rest);
		memcpy(p, "\\075", 4);
		p += 4;
		p[rest] = '\0';
	}
}

static bool
needs_no_quotes(const char *s)
{
	for (; *s != '\0'; s++)
		if (*s <= ' ' || *s > '~' || strchr("\"=\\;", *s) != NULL)
			return false;
	return true;
}

/* Quote a value. Returns its length, or 0 if it does not fit. */
static size_t
quote_value(char *to, size_t size, const char *s)
{
	size_t n = strlen(s), i, consumed, put, out = 0;
	char one[LOG_VIS_CHAR_MAX];

	if (size < 3)
		return 0;
	to[out++] = '"';
	for (i = 0; i < n; i += consumed) {
		put = log_vis_char(one, s + i, n - i, &consumed);
		if (s[i] == '=')
			put = (size_t)snprintf(one, sizeof(one), "\\075");
		else if (s[i] == '"' || s[i] == '\\')
			put = (size_t)snprintf(one, sizeof(one), "\\%c", s[i]);
		if (out + put + 2 > size)
			return 0;
		memcpy(to + out, one, put);
		out += put;
	}
	to[out++] = '"';
	to[out] = '\0';
	return out;
}

/* Append a pair. Returns 0, or -1 if it does not fit. */
static int
put_pair(struct logline *l, const char *key, size_t keylen, const char *value)
{
	size_t at = strlen(l->text), room = sizeof(l->text) - at, n;
	char *to = l->text + at;

	n = (size_t)snprintf(to, room,
	    "%s%.*s=", at == l->sentence ? "; " : " ", (int)keylen, key);
	if (n < room && needs_no_quotes(value)) {
		if (strlcpy(to + n, value, room - n) < room - n)
			return 0;
	} else if (n < room && quote_value(to + n, room - n, value) != 0) {
		return 0;
	}
	*to = '\0';
	return -1;
}

/* Append the pairs of a format such as "key=%s key=%u key=word". */
static void
put_pairs(struct logline *l, const char *fmt, struct args *a)
{
	while (*fmt != '\0') {
		size_t keylen = strcspn(fmt, "=");
		const char *key = fmt, *value, *end;
		struct conversion c;
		char word[32];
		int len;

		fmt += keylen;
		if (*fmt == '=')
			fmt++;
		if (*fmt == '%') {
			end = parse_conversion(fmt + 1, &c);
			value = next_argument(a, &c, word, &len);
		} else {
			end = fmt + strcspn(fmt, " ");
			snprintf(
			    word, sizeof(word), "%.*s", (int)(end - fmt), fmt);
			value = word;
		}
		fmt = end + strspn(end, " ");
		if (value != NULL && value[0] != '\0' &&
		    put_pair(l, key, keylen, value) == -1)
			return;
	}
}

void
logline_make(
    struct logline *l, int err, bool keep_equals, const char *fmt, va_list ap)
{
	char raw[LOG_LINE_MAX], sentence[FORMAT_MAX];
	const char *tab = strchr(fmt, '\t');
	struct args a;
	size_t n, size = tab == NULL ? sizeof(l->text) : LOG_SENTENCE_MAX;

	if (tab != NULL) {
		n = (size_t)(tab - fmt);
		if (n >= sizeof(sentence))
			n = sizeof(sentence) - 1;
		memcpy(sentence, fmt, n);
		sentence[n] = '\0';
	}
	va_copy(a.ap, ap);
	if (vsnprintf(raw, sizeof(raw), tab == NULL ? fmt : sentence, ap) < 0)
		raw[0] = '\0';
	n = strlen(raw);
	if (err != LOGLINE_NO_ERRNO)
		snprintf(raw + n, sizeof(raw) - n, ": %s", strerror(err));
	log_vis(l->text, size, raw, strlen(raw));
	l->nsubject = 0;
	build_dedup_key(l, tab == NULL ? fmt : sentence, &a);
	if (err != LOGLINE_NO_ERRNO)
		append_dedup_key(l, strerror(err), -1);
	if (tab != NULL || !keep_equals)
		escape_equals(l->text, size);
	l->sentence = strlen(l->text);
	if (tab != NULL)
		put_pairs(l, tab + 1, &a);
	va_end(a.ap);
}
