/* SPDX-License-Identifier: MIT
 *
 * Follows the clock of ticker.c; see preload.h. The ticker wakes an agent's event loop with a signal. Commands have no number, and look at
 * the clock now and then.
 */
#include "preload.h"

#include <stdatomic.h>

#define READING_NS 100 /* no two readings are equal */

static struct follower *self; /* NULL in a command */

void follower_attach(struct follower *follower)
{
    self = follower;
    self->pid = getpid();
}

int64_t follower_now_ns(void)
{
    return atomic_fetch_add(&preload_clock->now_ns, READING_NS);
}

#pragma GCC visibility push(default)

int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
    return preload_poll(fds, nfds, timeout);
}

int epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout, const sigset_t *)
{
    if (timeout > 0 && self == NULL) {
        preload_poll(&(struct pollfd){.fd = epfd, .events = POLLIN}, 1, timeout);
        timeout = 0;
    } else if (timeout > 0) {
        self->due_ns = preload_clock->now_ns + timeout * NS_PER_MS;
        timeout = -1;
    }

    return preload_epoll(epfd, events, maxevents, timeout);
}
