/* Finds out whether the user is logged in through the mesh. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/sys/sys.h"
#include "wesher/command/manage/manage_int.h"

#define ANCESTORS_MAX 16

/* Find the entry of a file in /proc that begins with key. Returns the rest, or NULL. */
static char *
read_entry(pid_t pid, const char *file, int separator, const char *key)
{
	FILE *f = fopen(pool_printf("/proc/%d/%s", (int)pid, file), "re");
	char *entry = NULL, *found = NULL;
	size_t size = 0;

	if (f == NULL)
		return NULL;
	while (found == NULL && getdelim(&entry, &size, separator, f) != -1)
		if (strncmp(entry, key, strlen(key)) == 0)
			found = pool_printf("%s", entry + strlen(key));
	freezero(entry, size);
	(void)fclose(f);
	return found;
}

/* sudo and su remove the variable, so look at the ancestors too. */
static const char *
find_ssh_connection(void)
{
	const char *value = getenv("SSH_CONNECTION"), *parent;
	pid_t pid = getppid();
	unsigned i;

	for (i = 0; value == NULL && pid > 1 && i < ANCESTORS_MAX; i++) {
		value = read_entry(pid, "environ", '\0', "SSH_CONNECTION=");
		parent = read_entry(pid, "status", '\n', "PPid:");
		pid = parent != NULL ? (pid_t)strtol(parent, NULL, 10) : 0;
	}
	return value;
}

bool
login_uses_mesh(const char *interface)
{
	const char *connection = find_ssh_connection();
	struct kernel_route route;
	struct ipaddr client;

	if (connection == NULL ||
	    ipaddr_parse(pool_copy(connection, strcspn(connection, " %")),
		&client) == -1)
		return false;
	route = kernel_route_to(&client, 0);
	/* Replies to a connection from outside bypass an exit node. */
	return strcmp(route.interface, interface) == 0 &&
	       route.table != EXIT_TABLE(mesh_number(interface));
}
