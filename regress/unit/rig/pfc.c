#include "regress/unit/rig/pfc.h"

#define PFC_LINE_MAX  256
#define PFC_LINES_MAX 512
#define PFC_DEPTH_MAX 32

struct pfc_lines {
	size_t n;
	char line[PFC_LINES_MAX][PFC_LINE_MAX];
};

static void
pfc_append(char *line, const char *text)
{
	if (strlcat(line, text, PFC_LINE_MAX) >= PFC_LINE_MAX)
		abort();
}

/* Add a line that begins with text, and return it. */
static char *
pfc_add(struct pfc_lines *l, const char *text)
{
	if (l->n == PFC_LINES_MAX)
		abort();
	l->line[l->n][0] = '\0';
	pfc_append(l->line[l->n], text);
	return l->line[l->n++];
}

/* Shorten a test of an argument, so that it reads alike on machines of 32 and 64
 * bits. A test of no bits becomes empty. */
static void
pfc_condition(char *out, char *text)
{
	static const char *const noise[] = {
	    "if ($", ")", ".lo32", " & 0xffffffff"};
	char *at;

	out[0] = '\0';
	if (strstr(text, " & 0x00000000 == 0)") != NULL)
		return;
	for (size_t i = 0; i < sizeof(noise) / sizeof(noise[0]); i++) {
		if ((at = strstr(text, noise[i])) != NULL) {
			const char *rest = at + strlen(noise[i]);

			memmove(at, rest, strlen(rest) + 1);
		}
	}
	pfc_append(out, text);
	pfc_append(out, ", ");
}

/* Turn libseccomp's readable form (PFC), which is an indented tree of tests, into
 * one line for each action. A comment in front of each branch names its call. */
static void
pfc_flatten(FILE *pfc, struct pfc_lines *rules)
{
	char text[PFC_LINE_MAX], call[64] = "";
	char conditions[PFC_DEPTH_MAX][PFC_LINE_MAX] = {""};
	size_t call_depth = 0;

	while (fgets(text, sizeof(text), pfc) != NULL) {
		const size_t depth = strspn(text, " ") / 2;
		char *word = text + 2 * depth, *rule;

		if (depth >= PFC_DEPTH_MAX)
			abort();
		word[strcspn(word, ";\n")] = '\0';
		if (sscanf(word, "# filter for syscall \"%63[^\"]", call) ==
		    1) {
			call_depth = depth;
		} else if (strcmp(word, "# default action") == 0) {
			strlcpy(call, "(other calls)", sizeof(call));
		} else if (strcmp(word, "# invalid architecture action") == 0) {
			strlcpy(call, "(other architectures)", sizeof(call));
		} else if (strncmp(word, "action ", 7) == 0) {
			rule = pfc_add(rules, call);
			pfc_append(rule, ": ");
			for (size_t i = call_depth + 1; i < depth; i++)
				pfc_append(rule, conditions[i]);
			pfc_append(rule, word + 7);
		} else if (word[0] != '#') {
			pfc_condition(conditions[depth], word);
		}
	}
}

static int
pfc_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Add to out the lines of a that b lacks, each behind the mark. */
static void
pfc_subtract(struct pfc_lines *out, const char *mark, const struct pfc_lines *a,
    const struct pfc_lines *b)
{
	for (size_t i = 0; i < a->n; i++) {
		size_t k = 0;

		while (k < b->n && strcmp(a->line[i], b->line[k]) != 0)
			k++;
		if (k == b->n)
			pfc_append(pfc_add(out, mark), a->line[i]);
	}
}

static FILE *
pfc_open(const char *name, const char *mode)
{
	const char *dir = getenv("WESHER_VECTORS");
	char path[512];
	FILE *file;

	snprintf(path, sizeof(path), "%s/filters/%s",
	    dir != NULL && *dir != '\0' ? dir : "regress/vectors", name);
	if ((file = fopen(path, mode)) == NULL) {
		perror(path);
		abort();
	}
	return file;
}

static void
pfc_read(const char *name, struct pfc_lines *l)
{
	FILE *file = pfc_open(name, "r");
	char text[PFC_LINE_MAX];

	l->n = 0;
	while (fgets(text, sizeof(text), file) != NULL) {
		text[strcspn(text, "\n")] = '\0';
		pfc_add(l, text);
	}
	fclose(file);
}

static void
pfc_write(const char *name, const struct pfc_lines *l)
{
	FILE *file = pfc_open(name, "w");

	for (size_t i = 0; i < l->n; i++)
		fprintf(file, "%s\n", l->line[i]);
	fclose(file);
}

/* The sorted rules of f, which is freed. */
static void
pfc_rules(struct filter *f, struct pfc_lines *rules)
{
	FILE *pfc = tmpfile();

	if (f == NULL || pfc == NULL || filter_print(f, fileno(pfc)) != 0)
		abort();
	filter_free(f);
	rewind(pfc);
	rules->n = 0;
	pfc_flatten(pfc, rules);
	fclose(pfc);
	qsort(rules->line, rules->n, PFC_LINE_MAX, pfc_compare);
}

bool
pfc_same(struct filter *f, const char *name)
{
	static struct pfc_lines rules, base, variant, reviewed, differences;
	const struct pfc_lines *got = &rules;
	char program[64];

	pfc_rules(f, &rules);
	if (strchr(name, '.') != NULL) {
		strlcpy(program, name, sizeof(program));
		program[strcspn(program, ".")] = '\0';
		pfc_read(program, &base);
		variant.n = 0;
		pfc_subtract(&variant, "- ", &base, &rules);
		pfc_subtract(&variant, "+ ", &rules, &base);
		got = &variant;
	}
	if (getenv("WESHER_PFC_WRITE") != NULL)
		pfc_write(name, got);
	pfc_read(name, &reviewed);
	differences.n = 0;
	pfc_subtract(&differences, "only the program has ", got, &reviewed);
	pfc_subtract(&differences, "only the file has ", &reviewed, got);
	for (size_t i = 0; i < differences.n; i++)
		printf("# %s: %s\n", name, differences.line[i]);
	return differences.n == 0;
}
