/* SPDX-License-Identifier: MIT
 *
 * Deletes many keys, for kv delete --prefix and kv restore --exact. It lists them a page at a time and sends an ordinary delete for each.
 * So the agent serves its other clients in between, and --copies works as for any write.
 */
#ifndef HEARSAY_CLI_SWEEP_H
#define HEARSAY_CLI_SWEEP_H

#include "cli/kv/puts.h"

struct sweep {
    struct hearsay_bytes prefix;
    struct puts_goal goal;
    const char *what; /* for errors: "keys with this prefix" */

    /* The keys of services always stay. May be NULL. */
    bool (*spares)(const void *context, struct hearsay_bytes key);
    const void *context;
};

/* Shows its progress on a terminal. False after saying why, and how many keys it has deleted. */
[[nodiscard]] bool sweep_run(const struct sweep *sweep, uint64_t *deleted);

#endif
