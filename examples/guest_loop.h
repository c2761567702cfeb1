/* SPDX-License-Identifier: MIT
 *
 * Runs a libuv loop, and thus a node, inside any other event loop. Copy this file into your program. It needs Linux.
 *
 * Start the node on the field `uv`. Let your event loop watch the field `fd` for reading, level-triggered, and call guest_loop_run whenever
 * it is readable. Call guest_loop_update after you have used the node outside of its callbacks.
 */
#ifndef GUEST_LOOP_H
#define GUEST_LOOP_H

#include <hearsay/hearsay_uv.h>

#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

struct guest_loop {
    uv_loop_t uv;
    int timer; /* expires when libuv's timeout does */
    int fd;    /* readable when the timer has expired, or when libuv has input */
};

/* Sets the timer, since a call of the node may have brought work forward. It runs no callback, so you may call it anywhere. */
static inline void guest_loop_update(struct guest_loop *loop)
{
    uv_update_time(&loop->uv);
    int ms = uv_loop_alive(&loop->uv) ? uv_backend_timeout(&loop->uv) : -1;

    struct itimerspec due = {{0, 0}, {0, 0}}; /* zero disarms the timer, so a timeout gets one nanosecond more */
    if (ms >= 0) {
        due.it_value.tv_sec = ms / 1000;
        due.it_value.tv_nsec = ms % 1000 * 1000000L + 1;
    }
    timerfd_settime(loop->timer, 0, &due, NULL);
}

/* Does the work that is due, and calls on_event. Returns false once the node has stopped. Never call it from a callback of the node. */
static inline bool guest_loop_run(struct guest_loop *loop)
{
    /* libuv registers a new socket only in its next turn. A second turn saves your loop a wake-up for that. */
    if (uv_run(&loop->uv, UV_RUN_NOWAIT) != 0 && uv_backend_timeout(&loop->uv) == 0) {
        uv_run(&loop->uv, UV_RUN_NOWAIT);
    }

    guest_loop_update(loop);
    return uv_loop_alive(&loop->uv) != 0;
}

/* Stop watching `fd` first. If the node is still leaving or stopping, this blocks until it is done. */
static inline void guest_loop_close(struct guest_loop *loop)
{
    uv_run(&loop->uv, UV_RUN_DEFAULT);
    uv_loop_close(&loop->uv);
    close(loop->timer);
    close(loop->fd);
}

static inline bool guest_loop_watch(struct guest_loop *loop, int fd)
{
    struct epoll_event event = {EPOLLIN, {NULL}};
    return epoll_ctl(loop->fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

/* Returns false if the process lacks descriptors or memory. */
static inline bool guest_loop_open(struct guest_loop *loop)
{
    if (uv_loop_init(&loop->uv) != 0) {
        return false;
    }

    loop->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    loop->fd = epoll_create1(EPOLL_CLOEXEC);
    bool is_open = guest_loop_watch(loop, loop->timer) && guest_loop_watch(loop, uv_backend_fd(&loop->uv));
    if (!is_open) {
        guest_loop_close(loop);
    }
    return is_open;
}

#endif
