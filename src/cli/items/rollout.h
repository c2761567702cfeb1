/* SPDX-License-Identifier: MIT
 *
 * Follows an item until every member has installed it or cannot, for `hearsay send` and `hearsay items`. It decides their exit code.
 */
#ifndef HEARSAY_CLI_ROLLOUT_H
#define HEARSAY_CLI_ROLLOUT_H

#include "cli/base/client.h"
#include "cli/items/holders.h"

struct rollout {
    struct client *client;
    char id[HOLDERS_WORD_BYTES];
    const char *timeout; /* as the user wrote it */
    uint64_t timeout_ms, shown_at;
    bool ignores_failed, is_not_waiting, has_warned;
    bool is_earlier; /* a newer version exists, so no node may need this one, and JSON leaves it out */
};

/* Sends a request and takes the id from its answer. False after saying why. */
bool rollout_ask(struct rollout *r, const char *request, const struct field *fields);
/* Prints each member's result, or only the id with is_not_waiting. Returns the exit code. */
int rollout_follow(struct rollout *r);
/* A terminal gets one line that changes. */
void rollout_show_progress(struct rollout *r, const char *what, uint64_t done, uint64_t all);

#endif
