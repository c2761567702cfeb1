/* SPDX-License-Identifier: MIT
 *
 * Times and traffic for people: three digits and a unit. The text lives until the end of the expression that asks for it.
 */
#ifndef HEARSAY_SIM_AMOUNT_H
#define HEARSAY_SIM_AMOUNT_H

#include <stdio.h>

struct amount {
    char text[32];
};

static inline struct amount amount_of(double value, const char *unit)
{
    struct amount amount;
    (void)snprintf(amount.text, sizeof amount.text, value < 999.5 ? "%.3g %s" : "%.0f %s", value, unit);
    return amount;
}

static inline struct amount amount_of_time(double seconds)
{
    return seconds < 0.9995 ? amount_of(seconds * 1000, "ms") : amount_of(seconds, "s");
}

static inline struct amount amount_of_traffic(double bytes_per_s)
{
    if (bytes_per_s < 999.5) {
        return amount_of(bytes_per_s, "B/s");
    }
    return bytes_per_s < 999500 ? amount_of(bytes_per_s / 1e3, "kB/s") : amount_of(bytes_per_s / 1e6, "MB/s");
}

#endif
