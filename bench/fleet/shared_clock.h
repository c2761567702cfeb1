/* SPDX-License-Identifier: MIT
 *
 * The clock of a rehearsal, in a file that all its processes map. It stands still while any of them has work, as if each had a host of its
 * own. ticker.c advances it, paced.c makes a process follow it, and cluster.py creates it.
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
#define WAKE_SIGNAL SIGURG

struct sleeper {
    _Atomic int64_t due_ns; /* 0 = it waits for no timer */
    _Atomic int64_t pid;
};

struct shared_clock {
    _Atomic int64_t now_ns;
    int64_t wall_offset_ns, agent_count;
    struct sleeper agents[]; /* numbered from 1 */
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
