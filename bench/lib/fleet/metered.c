/* SPDX-License-Identifier: MIT
 *
 * Follows the clock of a crowd; see preload.h. The main thread of a process with a number has a time of its own, to which its CPU time is
 * added. When that is ahead of the clock, the thread sleeps until the clock has caught up. So an agent reads its socket no faster than on
 * a host of its own, and the socket overflows as it would there.
 */
#include "preload.h"

#include <linux/futex.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <time.h>

static _Thread_local struct follower *self; /* NULL in all other threads and processes */
static int64_t own_ns;
static int64_t paid_ns;       /* the thread's CPU time, up to which it has paid */
static int64_t turn_began_ns; /* self->cpu_ns when the event loop last woke */

static int64_t thread_cpu_ns(void)
{
    struct timespec t;
    syscall(SYS_clock_gettime, CLOCK_THREAD_CPUTIME_ID, &t);
    return t.tv_sec * NS_PER_S + t.tv_nsec;
}

static void forget_self(void)
{
    self = NULL;
}

void follower_attach(struct follower *follower)
{
    self = follower;
    pthread_atfork(NULL, NULL, forget_self);

    self->is_working = true;
    self->pid = getpid();
    own_ns = preload_clock->now_ns;
    turn_began_ns = self->cpu_ns;
    paid_ns = thread_cpu_ns();
}

/* Lets the clock go on. `calls` must be read before the last look for input, or a call in between would be lost. */
static void stop(int64_t calls, int64_t due_ns, bool is_ahead)
{
    self->due_ns = due_ns;
    self->is_ahead = is_ahead;
    self->calls_seen = calls;
    self->is_working = false;

    preload_clock->stops++;
    syscall(SYS_futex, &preload_clock->stops, FUTEX_WAKE, 1, NULL, NULL, 0);
}

/* The cost of sleeping and waking is ours, so it is free. */
static void resume(void)
{
    self->is_working = true;
    int64_t step_began_ns = preload_clock->now_ns - METERED_STEP_NS;
    own_ns = own_ns > step_began_ns ? own_ns : step_began_ns;
    paid_ns = thread_cpu_ns();
}

static void pay(void)
{
    int64_t used_ns = thread_cpu_ns() - paid_ns;
    paid_ns += used_ns;
    self->cpu_ns += used_ns;
    own_ns += used_ns * preload_clock->percent / 100;

    sigset_t wake;
    sigemptyset(&wake);
    sigaddset(&wake, WAKE_SIGNAL);
    for (int64_t calls = self->calls; own_ns > preload_clock->now_ns; calls = self->calls) {
        stop(calls, own_ns, true);
        sigwaitinfo(&wake, NULL);
        resume();
    }
}

int64_t follower_now_ns(void)
{
    if (self == NULL) {
        return preload_clock->now_ns;
    }

    pay();
    return own_ns;
}

static int64_t due_after(int timeout_ms)
{
    return timeout_ms < 0 ? 0 : own_ns + timeout_ms * NS_PER_MS;
}

#pragma GCC visibility push(default)

int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
    if (self == NULL) {
        return preload_poll(fds, nfds, timeout);
    }

    pay();
    for (int64_t due_ns = due_after(timeout);; pay()) {
        int64_t calls = self->calls;
        int ready = (int)syscall(SYS_ppoll, fds, nfds, &(struct timespec){0}, NULL, 0L);
        if (ready != 0 || (due_ns != 0 && own_ns >= due_ns)) {
            return ready;
        }

        uint64_t none_blocked = 0;
        stop(calls, due_ns, false);
        (void)syscall(SYS_ppoll, fds, nfds, NULL, &none_blocked, sizeof none_blocked);
        resume();
    }
}

int epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout, const sigset_t *)
{
    if (self == NULL) {
        preload_poll(&(struct pollfd){.fd = epfd, .events = POLLIN}, 1, timeout);
        return preload_epoll(epfd, events, maxevents, 0);
    }

    pay();
    if (self->cpu_ns - turn_began_ns > self->longest_turn_ns) {
        self->longest_turn_ns = self->cpu_ns - turn_began_ns;
    }
    turn_began_ns = self->cpu_ns;

    int64_t calls = self->calls;
    int count = (int)syscall(SYS_epoll_pwait, epfd, events, maxevents, 0, NULL, 0L); /* leaves a pending call for the wait below */
    if (count == 0 && timeout != 0) {
        stop(calls, due_after(timeout), false);
        count = preload_epoll(epfd, events, maxevents, -1);
        resume();
    }
    return count;
}
