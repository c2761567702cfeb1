/* SPDX-License-Identifier: MIT
 *
 * Reads the input of a fuzz target as a sequence of choices. Every input is then a well-formed conversation, so the fuzzer gets past the
 * first message.
 */
#ifndef HEARSAY_FUZZ_CHOICES_H
#define HEARSAY_FUZZ_CHOICES_H

#include "core/base/cursor.h"

static struct reader choices;

/* A number below the bound; 0 when the input is used up. */
static inline uint32_t choose(uint64_t bound)
{
    uint64_t number = 0;
    for (uint64_t rest = bound - 1; rest > 0; rest >>= 8) {
        number = number << 8 | reader_u8(&choices);
    }
    return (uint32_t)(number % bound);
}

static inline bool one_in(uint32_t times)
{
    return choose(times) == times - 1;
}

#define ONE_OF(list) ((list)[choose(sizeof(list) / sizeof((list)[0]))])

#endif
