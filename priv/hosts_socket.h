#ifndef PRIV_HOSTS_SOCKET_H
#define PRIV_HOSTS_SOCKET_H

#include "common/hostsmsg.h"

/* wesher-priv's connection to wesher-hosts. Functions return 0 or -errno, and -EPIPE once
 * that process has ended. */

/* Take the socket and the table file. */
void hosts_use(int socket, int table);
/* The socket, which is readable when there is an answer; or -1. */
int hosts_event_fd(void);
/* Send a request, without blocking. The earlier one must have been answered. */
int hosts_ask(const struct hosts_row *rows, size_t n);
/* Wait up to so many ms for the answer; -EAGAIN if there is none. */
int hosts_answer(struct hosts_answer *a, int wait);
/* Read row i as wesher-hosts has left it. Returns false if that fails. */
bool hosts_row(size_t i, struct hosts_row *row);

#endif
