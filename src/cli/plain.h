/* SPDX-License-Identifier: MIT
 *
 * Strangers' bytes as text that is safe to show: always UTF-8, and nothing that steers a terminal.
 */
#ifndef HEARSAY_CLI_PLAIN_H
#define HEARSAY_CLI_PLAIN_H

#include <hearsay/types.h>
#include <jansson.h>
#include <stdio.h>

/* An owned copy where every byte that is not UTF-8, and NUL, is replaced by U+FFFD. NULL when out of memory. */
char *plain_copy(struct hearsay_bytes bytes);
/* The same into memory of the caller, cut at a whole character. */
void plain_into(char *out, size_t size, struct hearsay_bytes bytes);
/* Replaces control characters by '?', in place. Text that goes into JSON need not come here: it is escaped by plain_put_json. */
void plain_tame(char *text);
/* The same, but lines and tabs stay what they are. */
void plain_tame_lines(char *text);
/* As json_dumpf, and what steers a terminal is escaped even where JSON would let it stand: DEL and U+0080..U+009F. */
void plain_put_json(FILE *out, const json_t *value, size_t flags);

#endif
