/* SPDX-License-Identifier: MIT
 *
 * One measurement of the spread model, for the scene "Why gossip?". The page asks for a setting:
 *
 *     {"mode": "push-pull", "nodes": 1000, "fanout": 3}
 *
 * The answer is the line that `hearsay sim spread --format json` prints for the same flags.
 */
#ifndef HEARSAY_CLI_PLAY_MEASUREMENT_H
#define HEARSAY_CLI_PLAY_MEASUREMENT_H

#include "common/text.h"

/* Appends the answer. False with a line in error. */
bool measurement_write(const char *request, struct text *out, char *error, size_t size);

#endif
