/* SPDX-License-Identifier: MIT
 *
 * Finds the command or flag that a user probably meant: one that is spelt alike, or that other tools call by the given word.
 */
#ifndef HEARSAY_CLI_SUGGEST_H
#define HEARSAY_CLI_SUGGEST_H

#include "cli/command.h"

/* group is "kv" or the like, or "" for the commands right behind "hearsay". Returns NULL if no command is near. */
const char *suggest_command(const char *group, const struct command *const *commands, const char *word);
/* token is "--name" or "-name=value". Returns NULL if no flag is within so many changed letters. */
const char *suggest_flag(const struct command *command, const char *token, uint32_t distance_max);

#endif
