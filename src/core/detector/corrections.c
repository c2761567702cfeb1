/* SPDX-License-Identifier: MIT
 *
 * Replaces a probe interval or a probe timeout that leaves members no time to answer, since the node would then suspect healthy members.
 */
#include "core/detector/corrections.h"

/* Shorter probe intervals and timeouts are raised to these, because healthy members would have no time to answer. Much higher floors would
 * override settings that work on a fast network. */
#define PROBE_INTERVAL_LEAST_MS 10
#define PROBE_TIMEOUT_LEAST_MS 5

static void correct(struct corrections *c, const char *option, uint32_t *value, uint32_t used, const char *rule)
{
    c->list[c->count++] = (struct hearsay_correction){option, rule, *value, used};
    *value = used;
}

void corrections_apply(struct corrections *c, struct hearsay_options *o)
{
    c->count = 0;
    if (o->probe_interval_ms == 0) { /* documented as "do not probe", so it stays */
        correct(c, "probe_interval_ms", &o->probe_interval_ms, 0, "above 0 on some members, or nobody notices a silent one");
    } else if (o->probe_interval_ms < PROBE_INTERVAL_LEAST_MS) {
        correct(c, "probe_interval_ms", &o->probe_interval_ms, PROBE_INTERVAL_LEAST_MS, "at least 10, so that members have time to answer");
    }

    if (o->probe_timeout_ms < PROBE_TIMEOUT_LEAST_MS) {
        correct(c, "probe_timeout_ms", &o->probe_timeout_ms, PROBE_TIMEOUT_LEAST_MS, "at least 5, so that members have time to answer");
    } else if (o->probe_interval_ms > 0 && (uint64_t)o->probe_timeout_ms * 10 > (uint64_t)o->probe_interval_ms * 9) {
        correct(c, "probe_timeout_ms", &o->probe_timeout_ms, o->probe_interval_ms / 2,
                "at most 90 % of probe_interval_ms, so that relays have time to answer");
    }
}
