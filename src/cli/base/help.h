/* SPDX-License-Identifier: MIT
 *
 * Prints help at the width of the terminal. The lines of a command's text may have any length, and their form says what they are:
 *
 *   - A line with two blanks between its words is a row of a table. It continues below its second column.
 *   - Any other line that is indented by four is an example. A long one continues after a backslash.
 *   - All other lines are prose, and each paragraph is filled anew.
 */
#ifndef HEARSAY_CLI_HELP_H
#define HEARSAY_CLI_HELP_H

#include "cli/base/command.h"

#include <stdio.h>

void help_text(FILE *out, const char *text);
/* A name, and its explanation from this column on. */
void help_row(FILE *out, const char *name, int column, const char *text);
void help_command(FILE *out, const struct command *command);

#endif
