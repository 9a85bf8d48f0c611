#ifndef WESHER_GOSSIP_GOSSIP_INT_H
#define WESHER_GOSSIP_GOSSIP_INT_H

#include <sys/queue.h>

#include <event2/buffer.h>
#include <event2/bufferevent.h>

#include "common/values/values.h"
#include "wesher/gossip/gossip.h"
#include "wesher/mesh/mesh.h"
#include "wesher/net/net.h"

struct filter;

/* conf_read.c */

/* Zeroed, guarded memory, for sodium_free(3). Fatal when there is none. */
void *secret_new(size_t size);

/*
 * Read the operator's options from the memfd of exec_priv.c; the keys go into
 * guarded memory. False: it holds something else.
 */
bool conf_take(int fd, struct conf *conf, uint8_t (*keys)[CLUSTER_KEY_LEN]);

/* *rules gets the signed access rules behind them, malloc'ed; or NULL. */
void *conf_read(struct conf *conf, uint8_t **rules);

/* control.c */

struct control_command {
	const char *word; /* NULL ends the table */
	const char *operand; /* NULL: none; in brackets: it may be missing */
	bool root; /* only root may use it */

	/* One of the next four is set. A document, malloc'ed; NULL: no memory. */
	char *(*document)(struct mesh *m, int64_t now);
	/* The same, about the operand. */
	char *(*about)(struct mesh *m, const char *operand);
	/* True if done; words says what happens next, or why it failed. */
	bool (*change)(struct mesh *m, int64_t now, const char *operand,
	    char *words, size_t len);
	/* Start what takes seconds. Returns the id for control_checked(), which
	 * must follow; 0: words says why not. */
	uint32_t (*start)(struct mesh *m, int64_t now, const char *operand,
	    char *words, size_t len);

	bool counters; /* the document waits for the kernel's counters */
	bool events; /* the document is followed by the events */
};

/* The mesh behind the socket. */
struct control_ops {
	const struct control_command *commands;
	struct mesh *mesh;
	int64_t (*now)(void);
	/* A command may have changed the mesh's deadline. */
	void (*changed)(void);
	/* Ask for the kernel's counters. control_refreshed() must follow; after
	 * a second the documents are made without. */
	void (*refresh)(void);
	/* The first monitor has connected, or the last one is gone. */
	void (*followed)(bool yes);
};

/* Serve on the listening descriptor fd; ops stay the caller's. 0, or -1. */
int
control_start(struct event_base *base, int fd, const struct control_ops *ops);
void control_refreshed(void);
/* Answer the command whose start() returned this id. doc is NULL when out of memory. */
void control_checked(uint32_t id, const char *doc);
/* Send an event, a line without newline, to all monitors. */
void control_tell(const char *line);
void control_stop(void);

/* control_ops.c */

extern const struct control_command control_commands[];

/*
 * Serve the control socket (control.h) with this mesh behind it. now is the
 * mesh's clock; changed() is called when the mesh may have another deadline.
 * 0, or -1. control_stop() ends it.
 */
int control_ops_start(struct event_base *base, struct mesh *mesh,
    int64_t (*now)(void), void (*changed)(void));

/* metrics_http.c */

#define METRICS_CLIENTS 8

struct metrics_config {
	struct event_base *base;
	int fd; /* listens and does not block; the caller's */
	/* The text, malloc'ed; NULL: out of memory. */
	char *(*page)(size_t *len);
	/* Ask for the kernel's counters: metrics_refreshed() follows. */
	void (*refresh)(void);
	unsigned client_ms; /* 0: METRICS_TIME */
};

/*
 * Prometheus over HTTP: GET /metrics, and nothing else. A page waits for
 * refresh(), for a second at most, unless that was so lately. 0, or -1.
 */
int metrics_start(const struct metrics_config *cfg);
/* The kernel's counters have come. */
void metrics_refreshed(void);
void metrics_stop(void);

/* server.c */

/* The first field of each server's own struct for a client. */
struct server_client {
	TAILQ_ENTRY(server_client) entry;
	struct server *server;
	struct bufferevent *bev;
	struct event deadline; /* traffic does not extend it */
};

struct server {
	/* The owner sets these five before server_start(). */
	struct event_base *base;
	unsigned client_ms; /* how long a client may stay connected */
	void (*accepted)(int fd);
	/* This must call server_free_client(). */
	void (*disconnect)(struct server_client *c);
	/* Answer the clients that wait for WireGuard's counters. */
	void (*refreshed)(void);

	struct listener listener;
	TAILQ_HEAD(, server_client) clients;
	unsigned nclients;
	struct event counters_timeout;
};

/* Accept clients on fd, which must not block. Returns 0, or -1. */
int server_start(struct server *s, int fd);
void server_stop(struct server *s);
/* Allocate a zeroed client of size bytes. On failure, close fd and return NULL. */
void *server_add_client(struct server *s, int fd, size_t size);
void server_free_client(struct server_client *c);
/* Start the timeout for the counters. Returns false if it is running already. */
bool server_await_counters(struct server *s);

/* sandbox.c */

/* The sandbox of the gossip process: see wesher-priv(8), SANDBOXES. */
#define GOSSIP_PORTS	 CONF_PORTS
#define GOSSIP_FILES	 1024 /* descriptors: twice what all streams need */
#define GOSSIP_MEMORY	 (1ull << 30) /* bytes of address space */
#define GOSSIP_FILE_SIZE (32ull << 20) /* bytes: STATE_MAX */

struct gossip_sandbox {
	int abi; /* Landlock's: landlock_abi(), or less in tests; 0: none */
	/* TCP may go to these. The first is the cluster port. */
	uint16_t ports[GOSSIP_PORTS];
	size_t nports;
	bool binds; /* outgoing streams choose their address by bind(2) */
	/* All sockets are bound to an interface, and made again with it. */
	bool to_device;
	pid_t pid;
	/* Set by gossip_sandbox_enter: the state's directory. */
	int root;
};

/*
 * Forbid core dumps, then check the parent, and that this process has no more
 * privilege than CAP_SYS_CHROOT. Called before a key is read. fatal()s.
 */
void gossip_sandbox_check(void);

/*
 * Have the libraries do now what they do at first use and cannot do inside: read
 * random numbers, the time zone, the size of the memory. Call sodium_init()
 * before. fatal()s.
 */
void gossip_sandbox_warm_up(void);

/* What the operator's options need, for this process and this kernel. */
void gossip_sandbox_plan(struct gossip_sandbox *c, const struct conf *conf);

/*
 * Make the current directory the root, and drop all privileges that c does not
 * name, for good. fatal()s on any failure; a kernel without Landlock gets a
 * warning. Whatever needs a file outside, loads a library or makes another kind
 * of descriptor must be done before.
 */
void gossip_sandbox_enter(struct gossip_sandbox *c);

/* Its parts, for tests. 0, or -1 (errno). */
int gossip_sandbox_limits(void);
int gossip_sandbox_landlock(const struct gossip_sandbox *c);

/* What gossip_sandbox_enter has done. */
const struct layers *gossip_sandbox_layers(void);
/* Can TCP connect to that port? Landlock knows ports since ABI 4. */
bool gossip_sandbox_connects(uint16_t port);

/* sandbox.c: the filter for a struct gossip_sandbox; the caller frees
 * it. NULL: out of memory. arch as for filter_new(). */
struct filter *gossip_sandbox_filter(uint32_t arch, const void *confine);

#endif
