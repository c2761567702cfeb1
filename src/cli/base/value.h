/* SPDX-License-Identifier: MIT
 *
 * What people write behind flags, read strictly. Each answers false after saying on stderr what would have been right.
 */
#ifndef HEARSAY_CLI_VALUE_H
#define HEARSAY_CLI_VALUE_H

#include <hearsay/types.h>
#include <stdbool.h>
#include <stdint.h>

/* A whole number between least and most. */
bool value_number(const char *flag, const char *text, uint64_t least, uint64_t most, uint64_t *value);
/* "30s", "5m", "1h30m", or seconds. */
bool value_span(const char *flag, const char *text, uint64_t *ms);
/* Is it a number without a unit? */
bool value_is_bare(const char *text);
/* As value_span, from least to most seconds. */
bool value_span_within(const char *flag, const char *text, uint64_t least_s, uint64_t most_s, uint64_t *ms);
/* Up to 1 MiB of a file, or of standard input if it is "-". The bytes stay until the next call. */
bool value_file(const char *path, struct hearsay_bytes *value);

#endif
