/*
 * A TCP server and its clients, for the scenarios with routes.
 *
 *	tcp serve PORT...          tell each client its address, then echo
 *	tcp ask ADDR PORT          print the address that the server sees
 *	tcp bulk ADDR PORT         exchange 200 kB in full segments
 *	tcp hold ADDR PORT FILE    exchange bytes on one connection until FILE exists
 */
#include <sys/socket.h>

#include <netinet/in.h>

#include <err.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BLOCK	      20000
#define ASK_TIMEOUT   2 /* s */
#define ECHO_TIMEOUT  60 /* s; TCP backs off during an outage */
#define HOLD_INTERVAL 200000 /* us */
#define HOLD_ROUNDS   5000
#define MAPPED	      "::ffff:"

static char block[BLOCK];

static int
open_socket(const char *addr, const char *port)
{
	const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_PASSIVE,
	    .ai_family = addr == NULL ? AF_INET6 : AF_UNSPEC,
	    .ai_socktype = SOCK_STREAM};
	struct addrinfo *ai;
	int fd;

	if (getaddrinfo(addr, port, &hints, &ai) != 0)
		errx(2, "invalid address or port");
	if ((fd = socket(ai->ai_family, SOCK_STREAM, 0)) == -1)
		err(2, "socket");
	if (addr != NULL ? connect(fd, ai->ai_addr, ai->ai_addrlen) == -1
			 : bind(fd, ai->ai_addr, ai->ai_addrlen) == -1 ||
			       listen(fd, 64) == -1)
		err(1, "port %s", port);
	freeaddrinfo(ai);
	return fd;
}

static void
serve_client(int fd)
{
	struct sockaddr_storage from;
	socklen_t len = sizeof(from);
	char host[NI_MAXHOST];
	ssize_t n;

	if (getpeername(fd, (struct sockaddr *)&from, &len) == -1 ||
	    getnameinfo((struct sockaddr *)&from, len, host, sizeof(host), NULL,
		0, NI_NUMERICHOST) != 0)
		return;
	dprintf(fd, "%s\n",
	    host + (strstr(host, MAPPED) == host ? strlen(MAPPED) : 0));
	while ((n = read(fd, block, sizeof(block))) > 0 &&
	       write(fd, block, (size_t)n) == n)
		continue;
}

/* It ends with its namespace. */
static void
serve(const char *port)
{
	const int listener = open_socket(NULL, port);
	int fd;

	(void)signal(SIGCHLD, SIG_IGN);
	while ((fd = accept(listener, NULL, NULL)) != -1) {
		if (fork() == 0) {
			serve_client(fd);
			_exit(0);
		}
		close(fd);
	}
	err(1, "accept");
}

static void
echo(int fd, size_t len)
{
	alarm(ECHO_TIMEOUT);
	if (write(fd, block, len) != (ssize_t)len ||
	    recv(fd, block, len, MSG_WAITALL) != (ssize_t)len)
		errx(1, "no echo");
}

int
main(int argc, char **argv)
{
	char seen[NI_MAXHOST] = "";
	int fd, i;

	for (i = 2; i < argc && strcmp(argv[1], "serve") == 0; i++)
		if (i == argc - 1 || fork() == 0)
			serve(argv[i]);
	if (argc < 4)
		errx(2, "usage: tcp serve PORT... | ask|bulk|hold ADDR PORT "
			"[FILE]");
	alarm(strcmp(argv[1], "ask") == 0 ? ASK_TIMEOUT : ECHO_TIMEOUT);
	fd = open_socket(argv[2], argv[3]);
	if (read(fd, seen, sizeof(seen) - 1) <= 0)
		errx(1, "no answer");
	if (fputs(seen, stdout) == EOF || fflush(stdout) == EOF)
		return 1;
	for (i = 0; i < 10 && strcmp(argv[1], "bulk") == 0; i++)
		echo(fd, BLOCK);
	for (i = 0; argc > 4 && i < HOLD_ROUNDS && access(argv[4], F_OK) == -1;
	     i++) {
		usleep(HOLD_INTERVAL);
		echo(fd, 1);
	}
	if (argc > 4)
		echo(fd, 1);
	return 0;
}
