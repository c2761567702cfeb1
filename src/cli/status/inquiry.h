/* SPDX-License-Identifier: MIT
 *
 * What `status` and `doctor` ask the local agent about the cluster's health. Each function returns a new object, or NULL after saying why.
 */
#ifndef HEARSAY_CLI_INQUIRY_H
#define HEARSAY_CLI_INQUIRY_H

#include "cli/base/client.h"

#include <jansson.h>

enum inquiry_reach {
    INQUIRY_AGENT,   /* only the agent's own problems, and no incidents. It never waits for a member */
    INQUIRY_CLUSTER, /* the problems of all members, and their incidents */
};

/* The JSON output of `hearsay status`. */
json_t *inquiry_status(struct client *client, enum inquiry_reach reach);
/* The agent's own list of problems, with its readiness. */
json_t *inquiry_own_problems(struct client *client);
/* Its field "services" has the counts of every service. An agent that is not ready may refuse. */
json_t *inquiry_service_names(struct client *client);

#endif
