/* SPDX-License-Identifier: MIT
 *
 * The spellings that the agent writes into a text: JSON strings and base64. It knows no files and no meaning.
 */
#ifndef HEARSAY_AGENT_TEXT_H
#define HEARSAY_AGENT_TEXT_H

#include "common/text.h"

/* "…" in JSON: control bytes escaped, bytes that are not UTF-8 become U+FFFD. */
void text_json(struct text *t, struct hearsay_bytes string);
void text_json_c(struct text *t, const char *string);
bool text_is_utf8(struct hearsay_bytes string);
void text_base64(struct text *t, struct hearsay_bytes bytes);
/* Is candidate more similar to word than all before it, and similar at all? *best keeps the score; start with UINT32_MAX. */
bool text_is_nearer(const char *word, const char *candidate, uint32_t *best);

#endif
