/* SPDX-License-Identifier: MIT
 *
 * No request may keep the others waiting, pings among them: what takes longer answers in pages, or later. Debug builds hold every request
 * over RPC, HTTP and DNS to 10 ms of processor time. Without optimisation it gets five times as much.
 */
#ifndef HEARSAY_AGENT_BASE_TURN_CLOCK_H
#define HEARSAY_AGENT_BASE_TURN_CLOCK_H

#include "core/base/check.h"

#include <stdint.h>
#include <time.h>

#ifdef __OPTIMIZE__
#define TURN_MOST_NS 10000000u
#else
#define TURN_MOST_NS 50000000u
#endif

static inline uint64_t turn_clock(void)
{
#ifdef HEARSAY_DEBUG
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
#else
    return 0;
#endif
}

static inline void turn_clock_check(uint64_t begun)
{
    CHECK(turn_clock() - begun <= TURN_MOST_NS);
}

#endif
