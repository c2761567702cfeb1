/* SPDX-License-Identifier: MIT
 *
 * The rules for numbered messages. tests/unit/serf_history_rules_test.c has a situation for each condition.
 */
#include "core/serf/history/history_rules.h"

#include "core/serf/history/gap.h"

#define MINUTE_US INT64_C(60000000)
#define HOUR_US (60 * MINUTE_US)

/* The events of a restarted sender wait at most this long for those of its former process, which ends a cycle of such waits. It must be
 * longer than any search, or events would be delivered out of order. */
#define FORMER_WAIT_US 900000000u

/* Up to this many senders are remembered without a time limit. With far fewer, the node would forget quiet senders and could not tell what
 * it has missed of them; with many more, short-lived senders would pile up. */
#define SENDERS_FEW 1024

/* If the loss of a message costs little or is all but certain, the search ends once this many members lack it. With fewer, it would more
 * often miss a holder; with many more, it would spend requests for little gain. */
#define ANSWERS_FEW 10

/* This many answers are enough for a query or an intent that some member has already dropped, since the others drop it at about the same
 * time. */
#define ANSWERS_FOR_DROPPED_NOTICE 2

const struct history_traits *history_rules_traits(enum history_kind kind)
{
    static const struct history_traits traits[HISTORY_KINDS] = {
        [HISTORY_EVENTS] =
            {
                .is_ordered = true,
                .is_confirmed = true,
                .is_kept_for_absentees = true,
                .keeps_old_senders = true,
                .is_resent = true,
                .can_be_fetched = true,
                .fact_lifetime_us = HOUR_US,
                .sender_lifetime_us = 24 * HOUR_US,
                .has_lifetime_option = true,
                .size_divisor = 1,
            },
        [HISTORY_NOTICES] =
            {
                .is_resent = true,
                .fact_lifetime_us = MINUTE_US,
                .sender_lifetime_us = 2 * MINUTE_US,
                .entry_lifetime_min_us = MINUTE_US,
                .size_divisor = 4,
            },
        [HISTORY_LARGE] =
            {
                .is_ordered = true,
                .is_confirmed = true,
                .is_kept_for_absentees = true,
                .keeps_old_senders = true,
                .can_be_fetched = true,
                .fact_lifetime_us = HOUR_US,
                .sender_lifetime_us = 24 * HOUR_US,
                .has_lifetime_option = true,
                .entry_lifetime_min_us = 5 * MINUTE_US, /* members without extensions fetch them for this long */
                .fixed_bytes = 64 << 20,
                .entry_cost_min = 16 << 10,
                .backlog_us = MINUTE_US,
            },
    };
    return &traits[kind];
}

int64_t history_rules_entry_lifetime_us(enum history_kind kind, uint32_t event_history_s)
{
    const struct history_traits *traits = history_rules_traits(kind);
    int64_t us = traits->has_lifetime_option ? (int64_t)event_history_s * 1000000 : 0;
    return us > traits->entry_lifetime_min_us ? us : traits->entry_lifetime_min_us;
}

uint64_t history_rules_bytes_max(enum history_kind kind, uint32_t event_history_mib)
{
    const struct history_traits *traits = history_rules_traits(kind);
    return traits->size_divisor == 0 ? traits->fixed_bytes : ((uint64_t)event_history_mib << 20) / traits->size_divisor;
}

/* ---- delivering ---- */

bool history_rules_awaits_former(const struct former_life_facts *former)
{
    /* Every search has ended by now, so these lives wait for each other in a cycle. */
    if (former->waited_us >= FORMER_WAIT_US) {
        return false;
    }

    /* A sender that was killed may have sent more events than its journal holds, and then names too low an end. So we wait for all that we
     * know of. But the owner of a copied disk may still be sending, and we would never be done. */
    bool lacks_unnamed_events = former->has_same_name && former->next < former->known_end;
    return former->next < former->named_end || lacks_unnamed_events;
}

enum history_outcome history_rules_outcome(const struct event_facts *event)
{
    if (!event->is_readable) {
        return OUTCOME_SKIPPED;
    }

    /* Order comes first: the host never gets an event after one that the sender sent later. */
    if (event->is_followed && !event->is_spent) {
        return event->is_superseded ? OUTCOME_MISSED : OUTCOME_DELIVERED;
    }
    return event->was_sent_in_absence ? OUTCOME_MISSED : OUTCOME_SKIPPED;
}

uint32_t history_rules_horizon_ms(enum history_kind kind, bool is_followed, uint32_t start_ms)
{
    if (is_followed) {
        return UINT32_MAX;
    }

    const struct history_traits *traits = history_rules_traits(kind);
    if (traits->keeps_old_senders) {
        return start_ms;
    }

    /* We may have had an older message, and have forgotten its sender since. */
    uint32_t remembered_ms = (uint32_t)(traits->sender_lifetime_us / 1000);
    return start_ms < remembered_ms ? start_ms : remembered_ms;
}

/* ---- searching ---- */

/* One member in the sample may be the only one that has a missing event. We ask fewer if the loss costs little, or is all but certain. */
uint32_t history_rules_answers_needed(enum history_kind kind, const struct search_facts *search)
{
    if (!history_rules_traits(kind)->is_ordered) {
        return search->was_dropped ? ANSWERS_FOR_DROPPED_NOTICE : ANSWERS_FEW;
    }
    return search->is_long_expired ? ANSWERS_FEW : GAP_SAMPLE;
}

/* A sender may return with its journal. Waiting for that costs nothing, unless other events wait behind the gap. */
bool history_rules_can_wait(enum history_kind kind, const struct search_facts *search)
{
    if (!history_rules_traits(kind)->is_ordered || search->has_sender_expired) {
        return false;
    }
    return !search->holds_up_events && !search->has_unnumbered;
}

/* ---- forgetting ---- */

/* The first minute is for members that have only lost a packet. It counts from the arrival, because a message that was late for us may be
 * late for our neighbours too. */
bool history_rules_is_expired(const struct entry_facts *entry)
{
    if (entry->age_us >= entry->lifetime_us) {
        return true;
    }
    return entry->held_us >= MINUTE_US && !entry->is_needed;
}

/* A node that recorded every position would get back from its peers each sender that it has just forgotten. */
bool history_rules_records_position(enum history_kind kind, const struct position_facts *position)
{
    const struct history_traits *traits = history_rules_traits(kind);
    bool is_old = position->age_us >= traits->sender_lifetime_us;
    if (!traits->keeps_old_senders) {
        return !is_old;
    }

    /* We must fetch these events, or report them as missed. */
    if (!position->precedes_start) {
        return true;
    }

    /* No event is lost without such a position, so it leaves room for the senders that concern us. */
    uint32_t senders_max = is_old ? SENDERS_FEW : HISTORY_SENDERS_MAX - HISTORY_SENDERS_MAX / 4;
    return position->senders < senders_max;
}

bool history_rules_senders_expire(enum history_kind kind, uint32_t senders)
{
    return !history_rules_traits(kind)->keeps_old_senders || senders > SENDERS_FEW;
}

bool history_rules_needs_sender(enum history_kind kind, const struct sender_facts *sender)
{
    bool owes_report = sender->has_gap && history_rules_traits(kind)->is_ordered; /* the host has not yet heard of the missing events */
    return sender->is_own || sender->has_entries || owes_report;
}
