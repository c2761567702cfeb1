/* SPDX-License-Identifier: MIT
 *
 * When an item was sent by a node that knew no other clock. The time since the machine booted cannot be set, so it shows the item's age
 * even if the wall clock was changed meanwhile.
 */
#ifndef HEARSAY_DRIVER_LONE_DATE_H
#define HEARSAY_DRIVER_LONE_DATE_H

#include <stdint.h>

#define LONE_DATE_TOLERANCE_MS 5000

struct lone_date {
    bool is_set;   /* no other clock has confirmed the date, and the item is offered to nobody */
    bool is_wrong; /* other clocks have shown that, for good */
    uint64_t own_ms;
    uint64_t boot, uptime_ms; /* boot 0 = unknown */
};

/* `boot` comes from system_boot. */
struct lone_date lone_date_now(uint64_t boot, uint64_t own_ms);
/* After a reboot only the wall clock is left. */
uint64_t lone_date_age_ms(const struct lone_date *then, const struct lone_date *now);

#endif
