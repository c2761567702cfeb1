/* SPDX-License-Identifier: MIT
 *
 * SIGHUP with an answer, so that `systemctl reload` can wait for the outcome (common/reload_place.h). Like the signal, it needs no token,
 * and is only for root and the agent's own user.
 */
#ifndef HEARSAY_AGENT_RELOAD_SOCKET_H
#define HEARSAY_AGENT_RELOAD_SOCKET_H

#include "agent/agent.h"

#include <sys/un.h>

struct reload_socket {
    struct acceptor *acceptor;
    struct sockaddr_un place; /* its path is empty if the agent has not listened */
};

/* The agent runs without it if there is no runtime directory, or if it cannot listen there. */
void reload_socket_open(struct reload_socket *s, struct agent *agent);
void reload_socket_close(struct reload_socket *s);
/* Removes its file, so call it after the loop has ended. */
void reload_socket_deinit(struct reload_socket *s);

#endif
