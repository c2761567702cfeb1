/* SPDX-License-Identifier: MIT
 *
 * An error quotes at most a line of its input. Otherwise a file that was pasted in the wrong place hides the cause and the remedy, or
 * pushes them out of the error's buffer. The errors of commands are shortened when they are printed. All others use QUOTE.
 */
#ifndef HEARSAY_COMMON_INPUT_QUOTE_H
#define HEARSAY_COMMON_INPUT_QUOTE_H

#include <stddef.h>

constexpr size_t QUOTE_BYTES = 120;

/* The input itself if it is one short line, or else its beginning and "...". The text lasts until the end of the caller's block. */
#define QUOTE(input) quote_line(input, (char[QUOTE_BYTES + 1]){})
const char *quote_line(const char *input, char room[QUOTE_BYTES + 1]);

/* Does the same, in place, wherever a message repeats a part of the input. */
void quote_shorten(char *message, const char *input);

#endif
