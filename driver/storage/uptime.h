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

#endif
