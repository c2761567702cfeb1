/* SPDX-License-Identifier: MIT
 *
 * A preloaded library that makes a process read the shared clock, and wait by it, has two halves. preload.c is the common one. paced.c or
 * metered.c is the other, which also defines poll and epoll_pwait.
 */
#ifndef HEARSAY_BENCH_PRELOAD_H
#define HEARSAY_BENCH_PRELOAD_H

#undef _FORTIFY_SOURCE /* it defines poll */
#include "shared_clock.h"

#include <poll.h>
#include <sys/epoll.h>

extern struct shared_clock *preload_clock;

/* For a thread that nobody wakes: it looks at the clock now and then. */
int preload_poll(struct pollfd *fds, nfds_t count, int timeout_ms);
/* The kernel's, with WAKE_SIGNAL let through. */
int preload_epoll(int epfd, struct epoll_event *events, int most, int timeout_ms);

/* ---- the other half ---- */

/* Called at the start of a process that has a number in $FLEET_AGENT. */
void follower_attach(struct follower *follower);
int64_t follower_now_ns(void);

#endif
