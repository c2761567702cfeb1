/* SPDX-License-Identifier: MIT
 *
 * The rules for this node's own link. tests/unit/detector_own_link_test.c has a situation for each condition.
 */
#include "core/detector/verdict/own_link.h"

/* To end an isolation, this many percent more than isolation_percent must answer. With a much smaller margin the state would flap, and with
 * a much larger one a node could stay isolated after its link is back. */
#define RECOVERY_PERCENT 10

/* This share of a brief round must answer. A node that reaches only a tenth of the members then passes one round in 36. A lower share would
 * let it pass often, and a higher one would fail on a single lost ping. */
#define BRIEF_PERCENT 60

/* An answer shows for this many rounds that somebody hears us, which keeps an isolated node ready. With fewer, a lost ping would make it
 * unready; with many more, it would stay ready long after it was cut off. */
#define COMPANY_ROUNDS 4

/* ---- rounds of controls ---- */

/* The next round ends this one: it counts missing answers as a failure, and suspects the controls that have only refused. So in these two
 * cases the controls get their full time first. */
bool own_link_may_begin_round(const struct own_link_facts *f)
{
    if (!f->uses_controls) {
        return false;
    }
    if (!f->has_had_round) {
        return true;
    }

    bool needs_full_time = own_link_is_asking(f->state) || f->controls.has_refusals;
    return f->round_age_us >= (needs_full_time ? f->timeout_us : OWN_LINK_FRESH_US);
}

/* A brief round only saves packets, so it must not pass where a full one would fail. */
bool own_link_may_ask_briefly(const struct own_link_facts *f, const struct own_link_cluster *cluster)
{
    /* In a small cluster it saves little. Under loss it often fails, and the full round that follows delays the verdict. */
    if (cluster->is_small || cluster->is_lossy) {
        return false;
    }
    if (f->state != OWN_LINK_WELL || f->isolation_percent >= BRIEF_PERCENT) {
        return false;
    }

    /* It leaves the suspects out, so the other members alone must be enough for a full round. */
    return cluster->unsuspected * 100 >= cluster->others * (f->isolation_percent + RECOVERY_PERCENT);
}

/* We cannot demand all answers, since half of the cluster may have failed. But a few prove nothing, since those members may be cut off
 * together with us. */
bool own_link_round_passes(const struct own_link_facts *f)
{
    if (!own_link_is_asking(f->state)) {
        return false; /* it has passed already */
    }

    uint32_t percent = f->isolation_percent;
    if (f->controls.is_brief) {
        percent = BRIEF_PERCENT;
    } else if (own_link_is_isolated(f->state)) {
        percent += RECOVERY_PERCENT;
    }
    return f->controls.reached * 100 >= f->controls.pinged * (percent < 100 ? percent : 100);
}

/* ---- whether anybody hears us ---- */

/* Once a round has failed, it decides. The next round has no answers when it begins, and that proves nothing. */
bool own_link_is_alone(enum own_link state, const struct control_facts *controls)
{
    if (own_link_has_missed(state)) {
        return controls->failed_without_answer;
    }
    return own_link_is_asking(state) && controls->answers == 0;
}

/* One round without any answer is enough: we may have been cut off too briefly to call ourselves isolated. */
bool own_link_was_cut_off(const struct own_link_facts *f)
{
    return own_link_is_isolated(f->state) || (own_link_has_missed(f->state) && f->controls.failed_without_answer);
}

/* Members that return after an outage accuse us before they answer. So an accusation counts only if a round that began after it has failed
 * too. From then on, further accusations keep it in force. */
bool own_link_accusation_counts(const struct own_link_facts *f)
{
    return f->is_accused && (f->was_accused_before_round || f->has_counted_accusation);
}

bool own_link_has_company(const struct own_link_facts *f)
{
    uint64_t round_us = f->probe_interval_us + f->timeout_us;
    return !f->has_counted_accusation && f->answer_age_us < COMPANY_ROUNDS * round_us;
}

/* ---- whether a member's silence counts ---- */

/* Did our link work when we sent the ping? A round that passed earlier does not show that. Nor does a later one, if it ended an
 * isolation. */
static bool was_connected(const struct own_link_facts *f, const struct silent_ping *ping)
{
    if (!f->uses_controls) {
        return true;
    }
    return ping->after_passed_round_us <= OWN_LINK_FRESH_US && !ping->precedes_recovery;
}

/* The controls are silent too. May most other members really have failed? */
static bool may_be_deserted(const struct own_link_facts *f)
{
    if (f->is_accused) {
        return false; /* the accuser lives and does not hear us, so the fault is ours */
    }
    if (!own_link_is_asking(f->state) || f->controls.is_brief) {
        return false; /* only a full round that lacks answers is evidence */
    }

    bool have_had_their_time = own_link_has_missed(f->state) || f->round_age_us >= f->timeout_us;
    return have_had_their_time;
}

bool own_link_allows_suspicion(const struct own_link_facts *f, const struct silent_ping *ping)
{
    return was_connected(f, ping) || may_be_deserted(f);
}

bool own_link_allows_verdict(const struct own_link_facts *f, const struct silent_ping *ping)
{
    if (was_connected(f, ping)) {
        return true;
    }

    uint64_t hold_us = own_link_is_alone(f->state, &f->controls) ? f->hold_alone_us : f->hold_together_us;
    return may_be_deserted(f) && f->isolated_us >= hold_us;
}
