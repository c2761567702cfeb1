/* SPDX-License-Identifier: MIT
 *
 * Accepts the connections of RPC, DNS, HTTP and reloads. While accept fails, clients wait in the backlog and the loop goes on: libuv and
 * libmicrohttpd would both spin when the system has no descriptors left. TCP keepalive ends connections whose host has vanished.
 */
#ifndef HEARSAY_AGENT_ACCEPTOR_H
#define HEARSAY_AGENT_ACCEPTOR_H

#include <stdlib.h>
#include <uv.h>

struct acceptor;

/* The callee owns fd, which is non-blocking. */
typedef void (*acceptor_take)(void *user, int fd, const struct sockaddr_storage *from);

/* Listens at *place, and stores the bound address there. Accepts nothing before acceptor_resume. Returns NULL with errno. */
[[nodiscard]] struct acceptor *acceptor_open(uv_loop_t *loop, struct sockaddr_storage *place, int backlog, acceptor_take take, void *user);
void acceptor_resume(struct acceptor *a);
/* For costly handshakes: it takes few connections in each turn, and each only with its first bytes or after 3 s. */
void acceptor_pace(struct acceptor *a);
/* Accepts nothing for a moment. */
void acceptor_pause(struct acceptor *a);
/* The loop must run once more. a may be NULL. */
void acceptor_close(struct acceptor *a);
/* For uv_close of a connection whose handle points to its memory. */
static inline void acceptor_free_client(uv_handle_t *handle)
{
    free(handle->data);
}
/* Raises the limit of open files as far as the system allows, and returns it. The usual 1,024 is for programs that use select. */
uint64_t acceptor_allow_files(uint64_t wanted);

#endif
