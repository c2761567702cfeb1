/* SPDX-License-Identifier: MIT
 *
 * See reload_socket.h.
 */
#include "agent/process/reload_socket.h"

#include "agent/base/acceptor.h"
#include "agent/log/log.h"
#include "agent/ops/ops.h"
#include "common/reload_place.h"

#include <errno.h>
#include <unistd.h>

constexpr int BACKLOG = 64;

/* The line is short, so the socket's empty buffer takes all of it. */
static void answer(const struct op *op, struct op_result result)
{
    int fd = (int)op->seq;
    const char *waiting = result.value;
    bool needs_restart = result.code == OP_OK && waiting != nullptr && waiting[0] != '\0';
    char *line =
        needs_restart ? text_format("%s Restart it. The other settings are in force.\n", waiting) : text_format("%s\n", result.text);

    (void)!send(fd, line, strlen(line), MSG_NOSIGNAL);
    close(fd);
    free(line);
}

static void take_client(void *agent, int fd, const struct sockaddr_storage *)
{
    struct ucred peer;
    socklen_t size = sizeof peer;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && (peer.uid == 0 || peer.uid == geteuid())) {
        ops_reload(op_begin(agent, answer, nullptr, (uint64_t)fd));
    } else {
        close(fd);
    }
}

void reload_socket_open(struct reload_socket *s, struct agent *agent)
{
    union {
        struct sockaddr_storage any;
        struct sockaddr_un local;
    } place = {};
    if (!reload_place_of(getpid(), &place.local)) {
        return;
    }

    (void)unlink(place.local.sun_path); /* of a crashed agent that had the same process id */
    s->acceptor = acceptor_open(agent->loop, &place.any, BACKLOG, take_client, agent);
    if (s->acceptor == nullptr) {
        log_put(LOG_INFO, "agent: `hearsay reload --pid` will get no answer: cannot listen at %s: %s", place.local.sun_path,
                strerror(errno));
        return;
    }

    s->place = place.local;
    acceptor_resume(s->acceptor);
}

void reload_socket_close(struct reload_socket *s)
{
    acceptor_close(s->acceptor);
    s->acceptor = nullptr;
}

void reload_socket_deinit(struct reload_socket *s)
{
    if (s->place.sun_path[0] != '\0') {
        (void)unlink(s->place.sun_path);
    }
}
