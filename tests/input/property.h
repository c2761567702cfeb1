/* SPDX-License-Identifier: MIT
 *
 * Properties that must hold for any seed. A test runs a few seeds, or as many as it is told: TEST --rounds 1000000. A failure prints the
 * command that replays it.
 */
#ifndef HEARSAY_TESTS_PROPERTY_H
#define HEARSAY_TESTS_PROPERTY_H

#include "core/base/rng.h"

#include <stddef.h>

struct property {
    const char *name;
    void (*check)(struct rng *rng);
};

#define PROPERTY_ROUNDS 2000

int property_main(int argc, char **argv, const struct property *properties, size_t count);
/* Ends the test when something does not hold; the text says what was seen. */
void property_holds(bool holds, const char *file, int line, const char *format, ...) __attribute__((format(printf, 4, 5)));
#define HOLDS(condition, ...) property_holds((condition), __FILE__, __LINE__, __VA_ARGS__)

/* One of the texts. */
#define PICK(rng, texts) ((texts)[rng_below((rng), sizeof(texts) / sizeof((texts)[0]))])

#endif
