/* SPDX-License-Identifier: MIT
 *
 * Sums up what is worth a look although it is no problem, such as unhealthy instances and notes. It is the first line of `hearsay status`,
 * which is all that many people read, and a note of `hearsay doctor`.
 */
#ifndef HEARSAY_CLI_SUMMARY_H
#define HEARSAY_CLI_SUMMARY_H

#include "cli/base/client.h"

#include <jansson.h>

/* Returns a sentence to be freed, or NULL if there is nothing to say. status is the result of inquiry_status. */
[[nodiscard]] char *summary_of(struct client *client, const json_t *status);

#endif
