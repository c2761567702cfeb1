/* SPDX-License-Identifier: MIT
 *
 * Durations as people write them in flags, configuration files and requests: "30s", "1m30s", "250ms", "1.5h", "7d".
 */
#ifndef HEARSAY_INPUT_SPAN_H
#define HEARSAY_INPUT_SPAN_H

#include <stdint.h>

/* What a number without a unit means. SPAN_UNIT_NEEDED: only 0 may stand alone, as in Go. */
enum span_bare { SPAN_UNIT_NEEDED = 0, SPAN_BARE_MS = 1, SPAN_BARE_SECONDS = 1000 };

/* In whole milliseconds; what is shorter than one but not 0 becomes 1. False if text is no duration, negative, or longer than 31 years. */
bool span_read(const char *text, enum span_bare bare, int64_t *ms);
/* The same with all that Go takes: a sign, and up to 292 years. */
bool span_read_signed(const char *text, int64_t *ms);

#endif
