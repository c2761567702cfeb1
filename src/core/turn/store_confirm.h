/* SPDX-License-Identifier: MIT
 *
 * A call beyond the public API, with which the agent lets an event wait for a write. src/core/modules/ has it.
 */
#ifndef HEARSAY_TURN_STORE_CONFIRM_H
#define HEARSAY_TURN_STORE_CONFIRM_H

#include <hearsay/hearsay.h>

#define STORE_CONFIRM_MS 5000U

/*
 * Asks every living member with a store whether it has this node's write with this key and hlc, or a newer one. That costs two datagrams
 * for each. HEARSAY_PUT_DONE with *ticket follows when all have it. After STORE_CONFIRM_MS it fails, and member.name is one that has not
 * answered. Such a member then *lags*, until it confirms a write at least a minute later.
 *
 * Members that may never answer are awaited only for patience_ms: those that lag, suspects, those with another store secret, and those
 * that have not said whether they hold a store.
 */
hearsay_err hearsay_inside_confirm(struct hearsay_node *node, uint64_t now, struct hearsay_bytes key, uint64_t hlc, uint32_t patience_ms,
                                   uint32_t *ticket);

#endif
