/* SPDX-License-Identifier: MIT
 *
 * Writes any bytes so that they stay text in their context.
 */
#ifndef HEARSAY_COMMON_ESCAPE_H
#define HEARSAY_COMMON_ESCAPE_H

#include "common/text.h"

/* A JSON string with its quotes. Control characters are escaped, and bytes that are not UTF-8 become U+FFFD. */
void text_json(struct text *t, struct hearsay_bytes string);
void text_json_c(struct text *t, const char *string);
/* is_short spells control characters as jansson does: \n instead of \u000a. */
void text_json_as(struct text *t, struct hearsay_bytes string, bool is_short);
bool text_is_utf8(struct hearsay_bytes string);
void text_base64(struct text *t, struct hearsay_bytes bytes);

#endif
