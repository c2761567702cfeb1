/* SPDX-License-Identifier: MIT
 *
 * See drain_state.h.
 */
#include "agent/services/own.h"

#include <strings.h>

struct drain *drain_state_find(const struct registry *r, const char *name)
{
    struct drain *drain = r->drains;
    while (drain != nullptr && strcasecmp(drain->name, name) != 0) {
        drain = drain->next;
    }
    return drain;
}

enum drain_stage drain_state_stage(const struct own *own)
{
    const struct drain *drain = drain_state_find(own->registry, own->d.name);
    return drain != nullptr ? drain->stage : DRAIN_WAIT;
}

enum drain_mark drain_state_mark(const struct own *own)
{
    if (own->drained == nullptr) {
        return DRAIN_UNMARKED;
    }
    return own->must_accept ? DRAIN_MUST_ACCEPT : DRAIN_MARKED;
}

bool drain_state_holds_out(const struct own *own)
{
    return drain_is_at_work(drain_state_stage(own));
}

const char *drain_state_reason(const struct own *own)
{
    const struct drain *drain = drain_state_find(own->registry, own->d.name);
    return drain != nullptr && drain_standing_of(drain->stage, drain_state_mark(own)) == DRAIN_PLANNED ? drain->reason : nullptr;
}
