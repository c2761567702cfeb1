/* SPDX-License-Identifier: MIT
 *
 * The time since the machine booted. Nobody can set it, so it shows how long a restart took even if the wall clock was changed meanwhile.
 */
#ifndef HEARSAY_DRIVER_UPTIME_H
#define HEARSAY_DRIVER_UPTIME_H

#include <stdint.h>

/* Identifies this boot of the machine; 0 = unknown. It reads a file of the kernel. */
uint64_t uptime_boot(void);
uint64_t uptime_ms(void);

/* When a mark of the store's clock was given. */
struct uptime_stamp {
    uint64_t boot, uptime_ms; /* boot 0 = unknown */
    uint64_t steady;          /* the last mark before the clock jumped */
};

/* What the clock that gave the mark would show in this boot, at this uptime. */
uint64_t uptime_clock(uint64_t mark, const struct uptime_stamp *stamp, uint64_t boot, uint64_t now_ms);
/* Turns the stamp of the former mark into that of the new one. */
void uptime_restamp(struct uptime_stamp *stamp, uint64_t former, uint64_t mark, uint64_t boot, uint64_t now_ms);

#endif
