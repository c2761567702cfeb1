/* SPDX-License-Identifier: MIT
 *
 * See preload.h.
 */
#include "preload.h"

#include <pthread.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

#define LOOK_EVERY_NS (20 * NS_PER_MS)

struct shared_clock *preload_clock;

static void on_wake(int)
{
}

__attribute__((constructor)) static void attach(void)
{
    const char *number = getenv("FLEET_AGENT");
    preload_clock = shared_clock_map();
    unsetenv("LD_PRELOAD"); /* handlers use the real clock */

    sigset_t blocked;
    sigemptyset(&blocked);
    sigaddset(&blocked, WAKE_SIGNAL);
    sigprocmask(SIG_BLOCK, &blocked, NULL);
    signal(WAKE_SIGNAL, on_wake);

    if (number != NULL) {
        follower_attach(&preload_clock->agents[strtol(number, NULL, 10)]);
    }
}

int preload_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    struct timespec pause = {0, timeout_ms == 0 ? 0 : LOOK_EVERY_NS};
    int64_t until_ns = preload_clock->now_ns + timeout_ms * NS_PER_MS;
    int ready;
    do {
        ready = (int)syscall(SYS_ppoll, fds, count, timeout_ms < 0 ? NULL : (struct timespec[]){pause}, NULL, 0L);
    } while (ready == 0 && preload_clock->now_ns < until_ns);
    return ready;
}

int preload_epoll(int epfd, struct epoll_event *events, int most, int timeout_ms)
{
    uint64_t none_blocked = 0;
    return (int)syscall(SYS_epoll_pwait, epfd, events, most, timeout_ms, &none_blocked, sizeof none_blocked);
}

#pragma GCC visibility push(default)

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    if (preload_clock == NULL || clock_id == CLOCK_PROCESS_CPUTIME_ID || clock_id == CLOCK_THREAD_CPUTIME_ID) {
        return (int)syscall(SYS_clock_gettime, clock_id, tp);
    }

    int64_t ns = follower_now_ns();
    if (clock_id == CLOCK_REALTIME || clock_id == CLOCK_REALTIME_COARSE) {
        ns += preload_clock->wall_offset_ns;
    }
    *tp = (struct timespec){ns / NS_PER_S, ns % NS_PER_S};
    return 0;
}

int gettimeofday(struct timeval *tv, void *)
{
    struct timespec now;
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

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
    return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}

/* The deadline is on the shared clock, which lags behind the kernel's. A real second takes its place. */
int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *)
{
    struct timespec until;
    syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &until);
    until.tv_sec++;
    return pthread_cond_clockwait(cond, mutex, CLOCK_MONOTONIC, &until);
}
