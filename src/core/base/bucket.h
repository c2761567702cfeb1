/* SPDX-License-Identifier: MIT
 *
 * A token bucket for rate limits. It needs only one number, the instant at which it is full again, and no timer (the generic cell rate
 * algorithm).
 *
 * Tokens are measured in time: at 100 packets a second, one packet costs 10,000 us. burst_us is the size of the bucket.
 */
#ifndef HEARSAY_BASE_BUCKET_H
#define HEARSAY_BASE_BUCKET_H

#include <stdint.h>

/* A bucket usually holds the tokens that accrue in this time. A much smaller bucket would slow down even a short burst, and a much larger
 * one would let a long burst out all at once. */
#define BUCKET_BURST_US 250000u

/* The first instant at which the bucket has tokens again. It may lie in the past. */
static inline uint64_t bucket_ready_at(uint64_t full_at, uint64_t burst_us)
{
    return full_at > burst_us ? full_at - burst_us : 0;
}

/* Takes tokens even if the bucket has too few. */
static inline void bucket_charge(uint64_t *full_at, uint64_t now, uint64_t cost_us)
{
    if (*full_at < now) {
        *full_at = now;
    }
    *full_at += cost_us;
}

/* Takes the whole cost if the bucket has any tokens left, so one large cost may overdraw it. */
static inline bool bucket_take(uint64_t *full_at, uint64_t now, uint64_t cost_us, uint64_t burst_us)
{
    if (bucket_ready_at(*full_at, burst_us) > now) {
        return false;
    }

    bucket_charge(full_at, now, cost_us);
    return true;
}

#endif
