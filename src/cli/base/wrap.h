/* SPDX-License-Identifier: MIT
 *
 * Breaks text into lines that fit a terminal. A word or a `command` that is wider than a line stays whole, so that it can be copied.
 */
#ifndef HEARSAY_CLI_WRAP_H
#define HEARSAY_CLI_WRAP_H

#include "common/text.h"

#define WRAP_USUAL 80
#define WRAP_WIDEST 100 /* longer lines are hard to read */

struct wrap {
    int width;
    int column;         /* where the text begins in its first line */
    int indent;         /* of all further lines */
    bool keeps_clauses; /* breaks at punctuation where it can, so that a figure stays with its unit */
    bool keeps_flags;   /* no line begins with a --flag, which would look like a row of the help */
};

/* The width of the terminal, up to WRAP_WIDEST, or in_a_pipe if standard output is no terminal. */
int wrap_width(int in_a_pipe);
/* Appends the text, made safe for a terminal, and a line break. */
void wrap_text(struct text *out, const char *text, struct wrap wrap);
void wrap_print(FILE *out, const char *text, struct wrap wrap);
int wrap_count_lines(const struct text *text);

#endif
