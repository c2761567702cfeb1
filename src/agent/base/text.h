/* SPDX-License-Identifier: MIT
 *
 * The agent's texts and their escapes.
 */
#ifndef HEARSAY_AGENT_TEXT_H
#define HEARSAY_AGENT_TEXT_H

#include "common/escape.h"

/* Levenshtein's distance; words longer than 63 are compared by their first 63 letters. */
uint32_t text_distance(const char *a, const char *b);

/* A new string, to be freed. */
char *text_format(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* An address with its port, and without. The text lasts until the end of the caller's block. */
#define ADDRESS_TEXT(address) text_address(address, true, (char[56]){0})
#define HOST_TEXT(address) text_address(address, false, (char[56]){0})
const char *text_address(const struct hearsay_address *address, bool has_port, char room[56]);

/* Writes why something fails into `error`, as snprintf does. The result is false. */
#define TEXT_FAIL(error, size, ...) ((void)snprintf(error, size, __VA_ARGS__), false)

#endif
