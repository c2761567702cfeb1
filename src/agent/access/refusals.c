/* SPDX-License-Identifier: MIT
 *
 * See refusals.h.
 */
#include "agent/access/refusals.h"

#include "core/base/bytes.h"

#define PERIOD_MS 60000

static void end_period(void *part)
{
    struct refusals *refusals = part;
    if (refusals->omitted > 0) {
        log_put(LOG_INFO, "agent: further %s requests refused in the last minute: %llu", refusals->protocol,
                (unsigned long long)refusals->omitted);
    }
    *refusals = (struct refusals){0};
}

static bool was_logged(const struct refusals *refusals, uint64_t hash)
{
    for (unsigned i = 0; i < refusals->count; i++) {
        if (refusals->logged[i] == hash) {
            return true;
        }
    }
    return false;
}

void refusals_log(struct refusals *refusals, struct agent *agent, const char *protocol, enum log_level level, const char *line)
{
    uint64_t hash = bytes_hash(bytes_of_string(line), 0);
    if (refusals->count == REFUSAL_LINES || was_logged(refusals, hash)) {
        refusals->omitted++;
        return;
    }

    if (refusals->count == 0) {
        refusals->protocol = protocol;
        agent_later(agent, PERIOD_MS, end_period, refusals);
    }
    refusals->logged[refusals->count++] = hash;
    log_put(level, "agent: %s", line);
}
