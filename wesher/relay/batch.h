#ifndef WESHER_RELAY_BATCH_H
#define WESHER_RELAY_BATCH_H

#include <sys/socket.h>
#include <netinet/in.h>

#include <stddef.h>
#include <stdint.h>

#define BATCH_MAX 16 /* buffers in one system call */

/*
 * UDP with many datagrams in one system call. With UDP_GRO and UDP_SEGMENT,
 * consecutive datagrams of one source are received and sent as one GSO buffer.
 * All its datagrams but the last are segment_len bytes long.
 */

/* A remote address, and the address of this host to which it sends. */
struct udp_end {
	struct sockaddr_in6 name; /* or a sockaddr_in */
	socklen_t namelen;
	uint8_t local[CMSG_SPACE(sizeof(struct in6_pktinfo))];
	size_t locallen;
};

struct gso_buffer {
	const struct udp_end *end; /* where it came from, or goes to */
	const uint8_t *data;
	size_t len, segment_len;
};

/*
 * Bind a socket for both families, or for IPv4 if the host has no IPv6. Returns
 * the socket, or -1 and sets errno.
 */
int batch_socket(uint16_t port);

/*
 * Receive up to BATCH_MAX buffers without waiting, and return their number.
 * They are valid until the next call.
 */
unsigned batch_receive(int fd, struct gso_buffer in[BATCH_MAX]);
/* Send up to BATCH_MAX buffers. Those that the kernel refuses are dropped. */
void batch_send(int fd, const struct gso_buffer *out, unsigned n);

#endif
