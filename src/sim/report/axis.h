/* SPDX-License-Identifier: MIT
 *
 * Ticks of the axes in the simulator's plots.
 */
#ifndef HEARSAY_SIM_AXIS_H
#define HEARSAY_SIM_AXIS_H

#include <stdint.h>

/* The smallest of 1, 2, 5, 10, 20, 50 … that divides the range into at most so many parts. */
static inline uint64_t axis_step(double range, unsigned parts)
{
    uint64_t step = 1;
    for (unsigned i = 0; range / (double)step > parts; i++) {
        step = i % 3 == 1 ? step / 2 * 5 : step * 2;
    }
    return step;
}

#endif
