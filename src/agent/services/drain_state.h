/* SPDX-License-Identifier: MIT
 *
 * The drains that are running, and what they mean for an instance. drains.c changes this state, and the rest of the registry reads it.
 */
#ifndef HEARSAY_AGENT_DRAIN_STATE_H
#define HEARSAY_AGENT_DRAIN_STATE_H

#include "common/rpc/drain_rules.h"

struct own;
struct registry;

struct drain {
    struct drain *previous, *next;
    const void *client;
    char *name, *reason;
    char *interrupted; /* the reason of its marks, which is true if it ends without another word */
    enum drain_stage stage;
    uint64_t stage_ms; /* when that began, on the loop's clock */

    uint32_t served;      /* healthy instances before it */
    uint32_t back;        /* instances without a mark, after the last request */
    uint32_t newest_wave; /* among those */
};

/* The drain of this service, or nullptr. */
struct drain *drain_state_find(const struct registry *r, const char *name);

enum drain_stage drain_state_stage(const struct own *own);
enum drain_mark drain_state_mark(const struct own *own);
/* Is a drain at work on it, so that it must stay out? */
bool drain_state_holds_out(const struct own *own);
/* The reason of the drain that has it in maintenance, or nullptr. */
const char *drain_state_reason(const struct own *own);

#endif
