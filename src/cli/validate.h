/* SPDX-License-Identifier: MIT
 *
 * Checks configuration files as the agent would, for `validate` and `migrate-check`.
 */
#ifndef HEARSAY_CLI_VALIDATE_H
#define HEARSAY_CLI_VALIDATE_H

#include "agent/config/setup.h"

/* Reads the files and folders into `given`, which gets no defaults and always needs config_deinit.
 * Prints the agent's warnings, and the error if it returns false. *lacks_key is as in preflight_and_warn. */
bool validate_files(int count, char **paths, struct config *given, bool *lacks_key);

#endif
