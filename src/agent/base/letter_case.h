/* SPDX-License-Identifier: MIT
 *
 * Case folding for searches, in every script and whatever the agent's locale is.
 */
#ifndef HEARSAY_AGENT_BASE_LETTER_CASE_H
#define HEARSAY_AGENT_BASE_LETTER_CASE_H

#include "core/base/bytes.h"

/* Writes the text with its letters in one case, and returns the size, which is at most the text's. Bytes that are not UTF-8 stay. */
size_t letter_case_fold(struct hearsay_bytes text, char *out);

#endif
