#include "regress/unit/rig/vec.h"

const char *
vec_dir(void)
{
	const char *d = getenv("WESHER_VECTORS");

	return d != NULL && *d != '\0' ? d : "regress/vectors";
}

json_t *
vec_load(const char *file)
{
	char path[4096];
	json_error_t e;
	json_t *j;

	snprintf(path, sizeof(path), "%s/%s", vec_dir(), file);
	if ((j = json_load_file(path, JSON_ALLOW_NUL, &e)) == NULL)
		errx(1, "%s:%d: %s", path, e.line, e.text);
	return j;
}

struct vec
vec_copy(const void *p, size_t len)
{
	struct vec v = {malloc(len), len};

	if (v.p == NULL && (len != 0 || (v.p = malloc(1)) == NULL))
		err(1, "malloc");
	if (len != 0)
		memcpy(v.p, p, len);
	return v;
}

int
vec_nibble(char c)
{
	const char *digits = "0123456789abcdef", *d;

	if (c == '\0' || (d = strchr(digits, c | 0x20)) == NULL)
		errx(1, "not hex: %c", c);
	return (int)(d - digits);
}

struct vec
vec_hex(const char *s)
{
	struct vec v = vec_copy("", 0), exact;

	free(v.p);
	if ((v.p = malloc(strlen(s) / 2 + 1)) == NULL)
		err(1, "malloc");
	for (; *s != '\0'; s++) {
		if (*s == ' ')
			continue;
		v.p[v.len++] =
		    (uint8_t)(vec_nibble(s[0]) << 4 | vec_nibble(s[1]));
		s++;
	}
	exact = vec_copy(v.p, v.len);
	free(v.p);
	return exact;
}

json_t *
vec_get(json_t *o, const char *key)
{
	json_t *j = json_object_get(o, key);

	if (j == NULL)
		errx(1, "vector has no \"%s\"", key);
	return j;
}

const char *
vec_str(json_t *o, const char *key)
{
	const char *s = json_string_value(vec_get(o, key));

	if (s == NULL)
		errx(1, "\"%s\" is no string", key);
	return s;
}

long long
vec_int(json_t *o, const char *key)
{
	json_t *j = vec_get(o, key);

	if (!json_is_integer(j))
		errx(1, "\"%s\" is no integer", key);
	return json_integer_value(j);
}

struct vec
vec_hexof(json_t *o, const char *key)
{
	return vec_hex(vec_str(o, key));
}

size_t
vec_memberlist(void (*fn)(json_t *rec))
{
	static const char *folders[] = {"memberlist-0.2.2", "memberlist-0.6"};
	static const char *files[] = {"ackResp_tcp", "ackResp_udp", "alive",
	    "compound", "compress", "dead_failed", "dead_left", "err", "hasCrc",
	    "indirectPing", "nackResp", "ping_tcp", "ping_udp",
	    "pushPull_joinfalse_request", "pushPull_joinfalse_response",
	    "pushPull_jointrue_request", "pushPull_jointrue_response",
	    "suspect", "user_tcp", "user_udp"};
	char path[128];
	json_t *file, *rec;
	size_t i, k, n = 0, nfiles = sizeof(files) / sizeof(files[0]);

	for (i = 0; i < 2 * nfiles; i++) {
		snprintf(path, sizeof(path), "%s/%s.json", folders[i / nfiles],
		    files[i % nfiles]);
		file = vec_load(path);
		if (json_array_size(file) == 0)
			errx(1, "%s is empty", path);
		json_array_foreach (file, k, rec) {
			fn(rec);
			n++;
		}
		json_decref(file);
	}
	return n;
}
