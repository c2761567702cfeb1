/* SPDX-License-Identifier: MIT
 *
 * Measures what the loss of a hub costs all other members. They send each other reliable messages while the caller harms the hub. The
 * search, the stories and the benchmark share this.
 */
#ifndef HEARSAY_SIM_HUB_LOSS_H
#define HEARSAY_SIM_HUB_LOSS_H

#include "sim/world/host.h"

struct hub_loss {
    struct host *hub;
    struct world_options former;   /* its on_event still hears everything */
    uint64_t suspicions, verdicts; /* about other members, in all lists together */
    uint32_t sent, arrived, confirmed;
    uint32_t noticed;    /* members that have declared the hub failed */
    uint64_t noticed_at; /* by the last of them */
};

/* Starts the messages, and returns while some are under way. All hosts must run, and there must be three or more. */
void hub_loss_begin(struct hub_loss *loss, struct host *hub);
/* Goes on for this time, with messages in its first half. */
void hub_loss_finish(struct hub_loss *loss, uint64_t span_us);
/* No false verdict, and each message has arrived once and was confirmed. */
bool hub_loss_is_harmless(const struct hub_loss *loss);

#endif
