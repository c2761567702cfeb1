/* SPDX-License-Identifier: MIT
 *
 * Names, tags and keys may be any bytes. Each kind of output has one function that keeps them text: text_json for JSON, text_tame for
 * terminals and logs, and text_shell for commands that people copy.
 */
#ifndef HEARSAY_COMMON_ESCAPE_H
#define HEARSAY_COMMON_ESCAPE_H

#include "common/text.h"
#include "core/base/bytes.h"

/* A JSON string with its quotes. Control characters are escaped, and bytes that are not UTF-8 become U+FFFD. */
void text_json(struct text *t, struct hearsay_bytes string);
void text_json_c(struct text *t, const char *string);
/* is_short spells control characters as jansson does: \n instead of \u000a. */
void text_json_as(struct text *t, struct hearsay_bytes string, bool is_short);
void text_json_control(struct text *t, uint8_t c, bool is_short);
/* Appends JSON to a struct text, and escapes DEL and U+0080..U+009F, which jansson does not. It suits json_dump_callback. */
int text_json_pass(const char *json, size_t size, void *text);
/* Appends JSON from a careless writer so that jansson can read its strings. Control characters in them are escaped. Half a surrogate pair,
 * and a byte that is not UTF-8, become U+FFFD. */
void text_json_mend(struct text *t, struct hearsay_bytes json);
/* Escapes all characters beyond ASCII in a text that has them only within JSON strings. */
void text_json_to_ascii(struct text *t);
/* Replaces control characters that are not in `allowed`, and bytes that are not UTF-8, in place. The length stays. */
void text_tame(char *string, const char *allowed);
/* The last argument of a command. It is quoted only if necessary, with $'…' for what a terminal cannot show, and follows -- if it looks
 * like a flag. */
void text_shell(struct text *t, const char *word);
/* Appends a remedy. Where one of its `commands` ends in NAME, it puts the name, unless that is empty. */
void text_remedy(struct text *t, const char *remedy, const char *name);

bool text_is_utf8(struct hearsay_bytes string);
void text_base64(struct text *t, struct hearsay_bytes bytes);

#endif
