/* SPDX-License-Identifier: MIT
 *
 * A preloaded library that makes a process read the shared clock, and wait by it. The ticker wakes an agent's event loop with a signal;
 * $FLEET_AGENT is its number. Commands have no number, and look at the clock now and then.
 */
#undef _FORTIFY_SOURCE /* it defines poll */
#include "shared_clock.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

#define READING_NS 100 /* no two readings are equal */
#define LOOK_EVERY_NS (20 * NS_PER_MS)

#pragma GCC visibility push(default)

static struct shared_clock *shared;
static struct sleeper *self; /* NULL in a command */

static void on_wake(int number)
{
    (void)number;
}

__attribute__((constructor)) static void attach(void)
{
    const char *number = getenv("FLEET_AGENT");
    shared = shared_clock_map();
    unsetenv("LD_PRELOAD"); /* handlers use the real clock */

    sigset_t blocked;
    sigemptyset(&blocked);
    sigaddset(&blocked, WAKE_SIGNAL);
    sigprocmask(SIG_BLOCK, &blocked, NULL);
    signal(WAKE_SIGNAL, on_wake);

    if (number != NULL) {
        self = &shared->agents[strtol(number, NULL, 10)];
        self->pid = getpid();
    }
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    if (shared == NULL || clock_id == CLOCK_PROCESS_CPUTIME_ID || clock_id == CLOCK_THREAD_CPUTIME_ID) {
        return (int)syscall(SYS_clock_gettime, clock_id, tp);
    }

    int64_t ns = atomic_fetch_add(&shared->now_ns, READING_NS);
    if (clock_id == CLOCK_REALTIME || clock_id == CLOCK_REALTIME_COARSE) {
        ns += shared->wall_offset_ns;
    }
    *tp = (struct timespec){ns / NS_PER_S, ns % NS_PER_S};
    return 0;
}

int gettimeofday(struct timeval *tv, void *tz)
{
    struct timespec now;
    (void)tz;
    clock_gettime(CLOCK_REALTIME, &now);
    *tv = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}

time_t time(time_t *timer)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (timer != NULL) {
        *timer = now.tv_sec;
    }
    return now.tv_sec;
}

int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
    struct timespec pause = {0, timeout == 0 ? 0 : LOOK_EVERY_NS};
    int64_t until_ns = shared->now_ns + timeout * NS_PER_MS;
    int ready;
    do {
        ready = (int)syscall(SYS_ppoll, fds, nfds, timeout < 0 ? NULL : (struct timespec[]){pause}, NULL, 0L);
    } while (ready == 0 && shared->now_ns < until_ns);
    return ready;
}

int epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout, const sigset_t *ss)
{
    (void)ss;
    if (timeout > 0 && self == NULL) {
        poll(&(struct pollfd){.fd = epfd, .events = POLLIN}, 1, timeout);
        timeout = 0;
    } else if (timeout > 0) {
        self->due_ns = shared->now_ns + timeout * NS_PER_MS;
        timeout = -1;
    }

    uint64_t none_blocked = 0;
    return (int)syscall(SYS_epoll_pwait, epfd, events, maxevents, timeout, &none_blocked, sizeof none_blocked);
}

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
    return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}

/* The deadline is on the shared clock, which lags behind the kernel's. A real second takes its place. */
int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *abstime)
{
    struct timespec until;
    (void)abstime;
    syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &until);
    until.tv_sec++;
    return pthread_cond_clockwait(cond, mutex, CLOCK_MONOTONIC, &until);
}
