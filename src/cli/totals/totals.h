/* SPDX-License-Identifier: MIT
 *
 * hearsay counter add and get, and hearsay gauge set, get and delete.
 */
#ifndef HEARSAY_CLI_TOTALS_H
#define HEARSAY_CLI_TOTALS_H

#include "cli/base/command.h"

extern const struct command command_counter, command_gauge;
/* Their subcommands; each table ends with NULL. */
extern const struct command *const counter_commands[], *const gauge_commands[];

#endif
