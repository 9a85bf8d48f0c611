/* Strings of other hosts, which may be any bytes, in JSON. */
#include <string.h>

#include "common/log.h"
#include "wesher/lib/json_text.h"

json_t *
json_text(const char *s)
{
	char buf[1024];
	json_t *j = json_string(s);

	return j != NULL ? j
			 : json_string(log_vis(buf, sizeof(buf), s, strlen(s)));
}

json_t *
json_text_or_null(const char *s)
{
	return s == NULL ? json_null() : json_text(s);
}

bool
json_text_write(FILE *out, const char *s)
{
	const char *p = s;
	json_t *j;
	bool ok;

	if (s == NULL)
		return fputs_unlocked("null", out) != EOF;
	while (*p >= ' ' && *p <= '~' && *p != '"' && *p != '\\')
		p++;
	if (*p == '\0') /* nothing to escape */
		return fputc_unlocked('"', out) != EOF &&
		       fputs_unlocked(s, out) != EOF &&
		       fputc_unlocked('"', out) != EOF;
	j = json_text(s);
	ok = json_dumpf(j, out, JSON_ENCODE_ANY) == 0;
	json_decref(j);
	return ok;
}
