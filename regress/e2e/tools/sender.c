/*
 * Clients that end only when their socket reports an error.
 *
 *	sender idle ADDR PORT          wait on a TCP connection
 *	sender busy ADDR PORT          send on a TCP connection, without waiting for answers
 *	sender udp ADDR PORT           send datagrams on a connected socket
 *	sender udp ADDR PORT SOURCE    the same on an unconnected one, which ignores errors
 */
#include <sys/socket.h>

#include <err.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LIFETIME_S	900
#define UDP_INTERVAL_US 20000
#define TCP_INTERVAL_US 200000

static struct addrinfo *
parse(const char *addr, const char *port)
{
	struct addrinfo *ai;

	if (getaddrinfo(addr, port,
		&(struct addrinfo){.ai_flags = AI_NUMERICHOST}, &ai) != 0)
		errx(2, "invalid address or port");
	return ai;
}

int
main(int argc, char **argv)
{
	static struct addrinfo *to, *from;
	bool is_idle, is_udp;
	char byte;
	int fd;

	if (argc < 4)
		errx(2, "usage: sender idle|busy|udp ADDR PORT [SOURCE]");
	alarm(LIFETIME_S);
	is_idle = strcmp(argv[1], "idle") == 0;
	is_udp = strcmp(argv[1], "udp") == 0;
	to = parse(argv[2], argv[3]);
	from = argc > 4 ? parse(argv[4], "0") : NULL;
	fd = socket(to->ai_family, is_udp ? SOCK_DGRAM : SOCK_STREAM, 0);
	if ((from != NULL ? bind(fd, from->ai_addr, from->ai_addrlen)
			  : connect(fd, to->ai_addr, to->ai_addrlen)) == -1)
		err(1, "%s", argv[2]);
	while (is_idle
		   ? read(fd, &byte, 1) == 1
		   : sendto(fd, "", 1, 0, to->ai_addr, to->ai_addrlen) == 1 ||
			 from != NULL) {
		dprintf(STDOUT_FILENO, ".");
		usleep(is_udp ? UDP_INTERVAL_US : TCP_INTERVAL_US);
	}
	_exit(1);
}
