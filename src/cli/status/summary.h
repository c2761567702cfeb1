/* SPDX-License-Identifier: MIT
 *
 * The headline (src/common/explain/headline.h) from an agent's answers over RPC, which agents of every release can give.
 */
#ifndef HEARSAY_CLI_SUMMARY_H
#define HEARSAY_CLI_SUMMARY_H

#include "cli/base/client.h"

#include <jansson.h>

/* Returns a sentence to be freed, or NULL if there is nothing to say. status is the result of inquiry_status. */
[[nodiscard]] char *summary_of(struct client *client, const json_t *status);

#endif
