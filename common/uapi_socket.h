#ifndef COMMON_UAPI_SOCKET_H
#define COMMON_UAPI_SOCKET_H

#include <sys/un.h>

/* The directory of the configuration sockets of userspace WireGuard. */
#define UAPI_DIR "/var/run/wireguard"

/* Find the socket of an interface. 0, or -errno: EPERM if it or its directory is not root's. */
int uapi_socket(const char *dir, const char *name, struct sockaddr_un *sun);

#endif
