/* SPDX-License-Identifier: MIT
 *
 * Advances the shared clock in steps of a millisecond, at most as fast as the real one. It shares a core with the agents and has the lowest
 * priority, so it runs only when they are idle.
 */
#include "shared_clock.h"

#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <time.h>

#define CATCH_UP_MS 30 /* after a busy spell, it may run so far without a pause */

static int64_t real_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (t.tv_sec * NS_PER_S + t.tv_nsec) / NS_PER_MS;
}

static void tick(struct shared_clock *shared)
{
    int64_t now_ns = atomic_fetch_add(&shared->now_ns, NS_PER_MS) + NS_PER_MS;
    for (struct follower *agent = shared->agents + 1; agent <= shared->agents + shared->agent_count; agent++) {
        int64_t due_ns = agent->due_ns;
        if (due_ns != 0 && due_ns <= now_ns && atomic_compare_exchange_strong(&agent->due_ns, &due_ns, 0)) {
            syscall(SYS_tkill, (pid_t)agent->pid, WAKE_SIGNAL);
        }
    }
}

int main(void)
{
    struct shared_clock *shared = shared_clock_map();
    if (sched_setscheduler(0, SCHED_IDLE, &(struct sched_param){0}) != 0) {
        perror("cannot lower the priority of the clock");
        return 1;
    }

    for (int64_t reached_ms = 0;; sched_yield()) {
        tick(shared);

        int64_t ms = real_ms();
        reached_ms = reached_ms < ms - CATCH_UP_MS ? ms - CATCH_UP_MS : reached_ms + 1;
        if (reached_ms > ms) {
            usleep(2000);
        }
    }
}
