/* SPDX-License-Identifier: MIT
 *
 * Finds the command or flag that a user probably meant: one that is spelt alike, or that other tools call by the given word.
 */
#ifndef HEARSAY_CLI_SUGGEST_H
#define HEARSAY_CLI_SUGGEST_H

#include "agent/base/suggestion.h"
#include "cli/base/command.h"

/* Offers these commands and the synonyms of the group, which is "kv" or the like, or "" for the commands right behind "hearsay". */
void suggest_commands(struct suggestion *s, const char *group, const struct command *const *commands);
/* token is "--name" or "-name=value". */
struct suggestion suggest_flag(const struct command *command, const char *token);

#endif
