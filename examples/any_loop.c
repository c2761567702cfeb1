/* SPDX-License-Identifier: MIT
 *
 * A node inside an event loop that is not libuv's. Plain poll stands for that loop, and guest_loop.h is the glue. The program prints who
 * comes and goes, and leaves the cluster at SIGTERM or SIGINT.
 *
 *     export CLUSTER_KEY=$(hearsay keygen)
 *     any_loop NAME ADDRESS[:PORT] SEED…        any_loop n1 127.0.0.1:7951 127.0.0.1:7951 127.0.0.1:7952
 */
#include "guest_loop.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/signalfd.h>

static void on_event(struct hearsay_uv *node, const struct hearsay_event *event, void *user)
{
    (void)user;
    if (event->type == HEARSAY_LEAVE_DONE) {
        hearsay_uv_stop(node, NULL, NULL);
    } else if (event->type == HEARSAY_MEMBER_JOIN || event->type == HEARSAY_MEMBER_LEAVE || event->type == HEARSAY_MEMBER_FAILED) {
        printf("%s %s\n", hearsay_event_text(event->type), event->member.name);
        fflush(stdout);
    }
}

static int open_signals(void)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    return signalfd(-1, &signals, SFD_CLOEXEC);
}

/* Your event loop. It goes on while the node leaves, and ends when the node has stopped. */
static void serve(struct guest_loop *loop, struct hearsay_uv *node)
{
    struct pollfd watched[] = {{.fd = loop->fd, .events = POLLIN}, {.fd = open_signals(), .events = POLLIN}};
    for (bool is_running = true; is_running;) {
        if (poll(watched, 2, -1) < 0) {
            continue;
        }

        if (watched[0].revents != 0) {
            is_running = guest_loop_run(loop);
        }
        if (watched[1].revents != 0) {
            close(watched[1].fd);
            watched[1].fd = -1;
            if (hearsay_uv_leave(node) != HEARSAY_OK) { /* the node was evicted, so no HEARSAY_LEAVE_DONE will come */
                hearsay_uv_stop(node, NULL, NULL);
            }
            guest_loop_update(loop);
        }
    }
}

int main(int argc, char **argv)
{
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    if (argc < 4 || !hearsay_uv_parse_key(getenv("CLUSTER_KEY"), &options.node.keys[0])) {
        fprintf(stderr, "usage: CLUSTER_KEY=KEY %s NAME ADDRESS[:PORT] SEED...\n", argv[0]);
        return 2;
    }

    options.node.key_count = 1;
    options.node.name = argv[1];
    options.bind = argv[2];
    options.retry_join_ms = 1000;
    options.on_event = on_event;

    struct guest_loop loop;
    char error[256] = "cannot create an event loop";
    struct hearsay_uv *node = guest_loop_open(&loop) ? hearsay_uv_start(&loop.uv, &options, error, sizeof error) : NULL;
    if (node == NULL) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    hearsay_uv_join(node, (const char *const *)argv + 3, (size_t)argc - 3, false, NULL, NULL);
    guest_loop_update(&loop);

    serve(&loop, node);
    guest_loop_close(&loop);
    return 0;
}
