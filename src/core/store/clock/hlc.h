/* SPDX-License-Identifier: MIT
 *
 * The hybrid logical clock (S. Kulkarni et al., "Logical physical clocks", 2014): milliseconds since 1970 in the upper 48 bits, a counter
 * in the lower 16; adding one carries a full counter into the milliseconds. It follows the wall clock that the host sets, and stays
 * ahead of the moments that it gave out or accepted, but by no more than twice the drift allowed. So it goes back with a wall clock that is set far
 * back. The order of a key's versions does not depend on it: see next_version in replica.c.
 *
 * What others say is judged by our wall clock, corrected by the median of the peers' wall clocks once at least two of them are known and it
 * is further away than the drift allowed: then it is our clock that is wrong, and we write nothing ourselves until it is set right. Of two nodes
 * nobody knows which is right, but what the one ahead wrote the other would refuse: so that one writes nothing.
 */
#ifndef HEARSAY_STORE_HLC_H
#define HEARSAY_STORE_HLC_H

#include <stdbool.h>
#include <stdint.h>

#define HLC_PEERS 15
#define HLC_COUNTER_BITS 16

struct hlc {
    uint64_t last;             /* newest moment given out or accepted */
    uint64_t wall_ms, wall_at; /* the wall clock showed wall_ms (0 = never set) at host time wall_at (us) */
    int64_t backlog_ms;        /* by our wall clock: when the last backlog of datagrams came, or else our start */
    uint32_t drift_max_ms;
    struct {
        uint64_t peer;
        int64_t ahead_ms; /* its wall clock - ours */
    } peers[HLC_PEERS];   /* the latest word of as many peers */
    unsigned peer_count, peer_next;
    int64_t median_ms; /* of ahead_ms; 0 while fewer than two peers are known */
};

/* mark: the newest moment of a former life, 0 = none. */
void hlc_init(struct hlc *h, uint32_t drift_max_ms, uint64_t mark);
void hlc_set_wall_clock(struct hlc *h, uint64_t host_now, uint64_t unix_ms);
/* So much time has passed for all clocks, but not in host time. */
void hlc_skip(struct hlc *h, uint64_t ms);

/* An entry with this moment was on the disk, so the clock shows no less unless that is far ahead. */
static inline void hlc_on_loaded(struct hlc *h, uint64_t moment)
{
    h->last = moment > h->last ? moment : h->last;
}

static inline uint64_t hlc_of_ms(uint64_t ms)
{
    return ms << HLC_COUNTER_BITS;
}

static inline uint64_t hlc_ms(uint64_t hlc)
{
    return hlc >> HLC_COUNTER_BITS;
}

/* Our wall clock as the host set it; 0 when it was never set. Goes with every packet, beside hlc_now. */
uint64_t hlc_wall_ms(const struct hlc *h, uint64_t host_now);
/* Is our wall clock further from the median of the peers' than allowed, or ahead of the only one? */
bool hlc_is_astray(const struct hlc *h);
/* How far the clocks by which that is judged are ahead of ours. */
int64_t hlc_offset_ms(const struct hlc *h);
/* If half of the clocks are far from ours without outvoting it, returns how far such a peer is ahead. Returns 0 otherwise. */
int64_t hlc_disputed_ms(const struct hlc *h, uint64_t peer);
/* The present moment. Changes nothing. */
uint64_t hlc_now(const struct hlc *h, uint64_t host_now);
/* Microseconds until hlc_now will be this moment; 0 when it is, UINT64_MAX without a wall clock. */
uint64_t hlc_us_until(const struct hlc *h, uint64_t host_now, uint64_t hlc);
/* A moment newer than all before, except those that are far ahead. */
uint64_t hlc_next(struct hlc *h, uint64_t host_now);
/* Would hlc_witness accept it? */
bool hlc_is_plausible(const struct hlc *h, uint64_t host_now, uint64_t hlc);
/* Somebody else's moment. False, and ignored, when it is further ahead than the drift allowed. */
bool hlc_witness(struct hlc *h, uint64_t host_now, uint64_t hlc);
/* What a peer's wall clock shows; peer is any number that names it. A clock that seems set back counts only after a second. */
void hlc_hear_wall_clock(struct hlc *h, uint64_t host_now, uint64_t peer, uint64_t unix_ms);
/* The peer is gone, and its clock counts no more. */
void hlc_forget_peer(struct hlc *h, uint64_t peer);

#endif
