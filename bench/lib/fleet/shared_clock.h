/* SPDX-License-Identifier: MIT
 *
 * The clock of a rehearsal, in a file that all its processes map. It stands still while any of them has work, as if each had a host of its
 * own. clock.py creates it.
 *
 * Among real agents, ticker.c advances it, and paced.c makes a process follow it. Work then takes no time. In a crowd, stand_ins/main.c
 * advances it, and metered.c makes a process follow it and pay for its CPU time.
 */
#ifndef HEARSAY_BENCH_SHARED_CLOCK_H
#define HEARSAY_BENCH_SHARED_CLOCK_H

#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define SHARED_CLOCK_BYTES (1 << 20)
#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)
#define METERED_STEP_NS 100000 /* the smallest step of a crowd's clock */
#define WAKE_SIGNAL SIGURG

struct follower {
    _Atomic int64_t pid;    /* 0 = it does not run */
    _Atomic int64_t due_ns; /* 0 = it waits for no timer */

    /* Only in a crowd: */
    _Atomic int64_t cpu_ns, longest_turn_ns; /* of its event loop */
    _Atomic int64_t is_working;              /* the clock waits for it */
    _Atomic int64_t is_ahead;                /* it has used more time than has passed, so input must wait */
    _Atomic int64_t calls, calls_seen;       /* how often the crowd has woken it, and how many of those it had noticed when it stopped */
};

struct shared_clock {
    _Atomic int64_t now_ns;
    int64_t wall_offset_ns, agent_count;
    _Atomic uint32_t percent; /* of its CPU time that a metered process pays */
    _Atomic uint32_t stops;   /* a futex, which grows when a metered process stops working */
    struct follower agents[]; /* numbered from 1; 0 is for a metered command */
};

static inline struct shared_clock *shared_clock_map(void)
{
    int fd = open("clock", O_RDWR | O_CLOEXEC);
    struct shared_clock *shared = mmap(NULL, SHARED_CLOCK_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (shared == MAP_FAILED) {
        abort();
    }

    close(fd);
    return shared;
}

#endif
