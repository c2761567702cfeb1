/* SPDX-License-Identifier: MIT
 *
 * Keeps the seeds as people write them ("host", "host:port", "[v6]:port", "name/host:port", "srv:_service._tcp.domain"), and resolves them
 * when the node asks. The node times the rounds and chooses the addresses (hearsay/lifecycle.h).
 */
#ifndef HEARSAY_DRIVER_JOINS_H
#define HEARSAY_DRIVER_JOINS_H

#include "driver/door.h"
#include "driver/seek.h"

struct joins {
    struct hearsay_uv *uv;
    struct join *first;
    const char *loopback_advice; /* NULL = that for programs */
};

/* Ends all joins and says so to those who wait. */
void joins_stop(struct joins *j);
/* Returns false if the event is not about seeds. */
bool joins_on_event(struct joins *j, const struct hearsay_event *event);

#endif
