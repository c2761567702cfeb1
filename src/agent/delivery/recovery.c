/* SPDX-License-Identifier: MIT
 *
 * See recovery.h.
 */
#include "agent/delivery/recovery.h"

#include "agent/config/setup.h"

constexpr uint64_t RECOVERY_MS = 1000;

/* A connected node gets at least an ack in each probe interval. A node that probes nobody has no reason to hear anything. */
static bool was_silent(const struct recovery *r, uint64_t now)
{
    uint64_t margin_ms = r->probe_interval_ms / 4;
    return r->probed_at != 0 && now - r->probed_at > margin_ms && now - r->heard_at > r->probe_interval_ms + margin_ms;
}

static void look(struct recovery *r)
{
    const struct hearsay_counters *counters = hearsay_counters(r->agent->node);
    uint64_t now = uv_now(r->agent->loop);
    bool has_heard = counters->packets_in != r->packets;

    if (counters->pauses != r->pauses) {
        r->ends_at = r->thaw_ends_at = now + RECOVERY_MS;
    } else if (has_heard && was_silent(r, now)) {
        r->ends_at = now + RECOVERY_MS;
    }

    if (has_heard) {
        r->heard_at = now;
        r->probed_at = 0;
    } else if (r->probed_at == 0 && counters->probes != r->probes) {
        r->probed_at = now;
    }

    r->packets = counters->packets_in;
    r->probes = counters->probes;
    r->pauses = counters->pauses;
}

/* Each probe and each packet wakes the loop, so this needs no timer. */
static void on_turn(uv_prepare_t *before_sleep)
{
    look(before_sleep->data);
}

void recovery_open(struct recovery *r, const struct agent *agent)
{
    *r = (struct recovery){.agent = agent,
                           .probe_interval_ms = setup_number(agent->config, "probe_interval_ms"),
                           .pauses = hearsay_counters(agent->node)->pauses,
                           .met_at = uv_now(agent->loop)};

    uv_prepare_init(agent->loop, &r->before_sleep);
    r->before_sleep.data = r;
    uv_prepare_start(&r->before_sleep, on_turn);
}

void recovery_close(struct recovery *r)
{
    if (r->agent != nullptr) {
        uv_close((uv_handle_t *)&r->before_sleep, nullptr);
        r->agent = nullptr;
    }
}

uint64_t recovery_end_ms(struct recovery *r)
{
    if (r->agent == nullptr) {
        return 0;
    }

    uint64_t now = uv_now(r->agent->loop);
    bool can_score_fall = r->probe_interval_ms != 0; /* only an answered probe lowers it */
    if (can_score_fall && r->score_read_at != now) { /* once for a burst of events, because the statistics walk over all members */
        r->score_read_at = now;
        r->score = agent_stats(r->agent).health_score;
    }

    look(r);
    return now < r->ends_at ? r->ends_at : r->score > 0 ? now : 0;
}

void recovery_on_join(struct recovery *r)
{
    if (r->agent != nullptr) {
        r->met_at = uv_now(r->agent->loop);
    }
}

uint64_t recovery_returned_ms(const struct recovery *r)
{
    return r->ends_at > r->met_at ? r->ends_at : r->met_at;
}

bool recovery_was_frozen(struct recovery *r)
{
    if (r->agent == nullptr) {
        return false;
    }

    look(r);
    return uv_now(r->agent->loop) < r->thaw_ends_at;
}
