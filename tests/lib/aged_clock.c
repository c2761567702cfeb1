/* SPDX-License-Identifier: MIT
 *
 * A preloaded library that lets a test skip time for all its processes at once, and suspend some of them. aged_clock.py drives it
 * through a shared page: word 0 has the skipped seconds, and word N the state of host N.
 *
 * A process looks at the page when it starts and whenever its event loop wakes. If the time jumped in the middle of a turn, an agent that
 * compares two clocks would take the jump for a suspension. The times of files are not shifted.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define PAGE_BYTES 4096

enum host_state { AWAKE, FALLING_ASLEEP, ASLEEP };

static _Atomic int64_t *page, *state;
static _Atomic int64_t skipped_s;    /* for the wall clock */
static _Atomic int64_t awake_s;      /* the same without suspensions, for the monotonic clock */
static int64_t booted_at_s, slept_s; /* the former is on the shifted clock of the real machine */

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static int (*real_epoll_pwait)(int, struct epoll_event *, int, int, const sigset_t *);
static int (*real_timedwait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    if (value == NULL) {
        abort();
    }
    return value;
}

/* The constructors of other libraries may read a clock before ours has run. */
__attribute__((constructor)) static void attach(void)
{
    if (page != NULL) {
        return;
    }
    real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    real_epoll_pwait = dlsym(RTLD_NEXT, "epoll_pwait");
    real_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");

    int fd = open(variable("AGED_PAGE"), O_RDWR);
    page = mmap(NULL, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (page == MAP_FAILED) {
        abort();
    }
    close(fd);

    state = page + strtol(variable("AGED_HOST"), NULL, 10);
    booted_at_s = strtoll(variable("AGED_BOOTED_AT_S"), NULL, 10);
    awake_s = skipped_s = page[0];
}

/* Counts whole seconds, and rounds down, so that the monotonic clock never steps back. */
static void sleep_until_resumed(void)
{
    struct timespec began, ended;
    int64_t skipped_before_s = page[0];
    real_clock_gettime(CLOCK_MONOTONIC, &began);

    *state = ASLEEP;
    while (*state == ASLEEP) {
        usleep(50000);
    }

    real_clock_gettime(CLOCK_MONOTONIC, &ended);
    slept_s += page[0] - skipped_before_s + ended.tv_sec - began.tv_sec - (ended.tv_nsec < began.tv_nsec);
}

int epoll_pwait(int fd, struct epoll_event *events, int count, int timeout_ms, const sigset_t *signals)
{
    int result = real_epoll_pwait(fd, events, count, timeout_ms, signals), error = errno;
    if (*state == FALLING_ASLEEP) {
        sleep_until_resumed();
    }

    skipped_s = page[0];
    awake_s = skipped_s - slept_s;
    errno = error;
    return result;
}

int epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
    return epoll_pwait(fd, events, count, timeout_ms, NULL);
}

static int64_t shift_s(clockid_t clock)
{
    switch (clock) {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
        return skipped_s;
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_COARSE:
        return awake_s - booted_at_s;
    case CLOCK_BOOTTIME:
        return skipped_s - booted_at_s;
    default:
        return 0;
    }
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    attach();
    int result = real_clock_gettime(clock, now);
    now->tv_sec += shift_s(clock);
    return result;
}

int gettimeofday(struct timeval *out, void *)
{
    struct timespec now;
    int result = clock_gettime(CLOCK_REALTIME, &now);
    *out = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return result;
}

time_t time(time_t *out)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (out != NULL) {
        *out = now.tv_sec;
    }
    return now.tv_sec;
}

/* libuv gives its deadlines on the monotonic clock. */
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline)
{
    return real_timedwait(condition, mutex, &(struct timespec){deadline->tv_sec - shift_s(CLOCK_MONOTONIC), deadline->tv_nsec});
}
