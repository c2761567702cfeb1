/* SPDX-License-Identifier: MIT
 *
 * The failure detector: it drives probes, round trips, surveys, tunnels and healing, over datagrams and over streams. pings.h has its
 * side of received datagrams.
 */
#ifndef HEARSAY_DETECTOR_DETECTOR_H
#define HEARSAY_DETECTOR_DETECTOR_H

#include "core/membership/coordinates.h"
#include "core/membership/rejoin.h"
#include "core/membership/relay.h"
#include "core/streams/streams.h"

struct detector {
    struct membership *membership;
    struct streams *streams;
    /* A member has told its abilities. `fresh` are those that were not known. */
    void (*on_able)(void *context, struct turn *turn, uint32_t slot, uint32_t abilities, uint32_t fresh);
    uint64_t (*read_clock_ms)(const void *context); /* Unix time, or 0 */
    void *context;

    struct probe probe;
    struct coordinates coordinates;
    struct relays relays;
    struct rejoin rejoin;
    struct watch watch;
};

void detector_deinit(struct detector *d, struct turn *turn);
void detector_on_round(struct detector *d, struct turn *turn);
void detector_on_change(struct detector *d, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause);

#endif
