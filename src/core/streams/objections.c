/* SPDX-License-Identifier: MIT
 *
 * Keeps the objections to our name, and decides what a list means in their light.
 */
#include "core/streams/objections.h"

#include "core/lifecycle/lifecycle.h"

/* A peer that has objected to our name and is asked again has this long to answer. With much less, a slow peer's objection would lapse
 * wrongly; with much more, one that has died would keep the node waiting. */
#define OBJECTION_REPEAT_US 2000000U

/* The members declare our old entry failed up to this far apart, so an objection counts this much longer than dead_reclaim_ms. With less,
 * the name would seem free while some still hold it; with much more, Serf agents would delay a move. */
#define OBJECTION_VERDICTS_US 500000U

/* Objections count until the node has been a member for this long. With much less, hosts that have moved together could free each other's
 * names while the cluster still ignores them; with much more, one outdated peer could hold up an accepted member. */
#define OBJECTION_SETTLING_US 10000000U

/* Returns MEMBERS_NONE if the objection has lapsed, or if no living member has its address. */
static uint32_t objector_of(const struct objection *objection, const struct members *m, const struct turn *turn)
{
    for (uint32_t i = 0; i < m->listed && objection->until > turn->now; i++) {
        if (members_is_other_living(m, m->list[i], NULL) && address_same_place(members_address(m, m->list[i]), &objection->from)) {
            return m->list[i];
        }
    }
    return MEMBERS_NONE;
}

/* The cluster has accepted a node that has been a member for a while. A peer that disagrees then is the one that is wrong. */
static bool is_still_settling(struct objections *o, const struct turn *turn)
{
    enum phase phase = turn->lifecycle->phase;
    bool is_outside = phase != PHASE_MEMBER && phase != PHASE_DISPLACED;
    if (o->settled_at == 0 || is_outside || (phase == PHASE_DISPLACED && turn->now < o->settled_at)) {
        o->settled_at = turn->now + OBJECTION_SETTLING_US;
    }
    return turn->now < o->settled_at;
}

/* A failed entry holds its name for dead_reclaim_ms. We do not wait for a peer that keeps it for longer, as Serf does. */
static bool counts_as_objection(struct objections *o, const struct turn *turn, const struct objections_word *word)
{
    if (!word->objects) {
        return false;
    }
    if (!word->has_failed) {
        o->failed_at = 0;
        return true;
    }

    if (o->failed_at == 0) {
        o->failed_at = turn->now;
    }
    return turn->now - o->failed_at <= turn_ms(turn->options->dead_reclaim_ms) + OBJECTION_VERDICTS_US;
}

enum phase_input objections_weigh(struct objections *o, const struct members *m, const struct turn *turn,
                                  const struct objections_word *word, enum phase_input said)
{
    if (!is_still_settling(o, turn) || word->has_twin) {
        *o = (struct objections){.settled_at = o->settled_at};
        return said;
    }

    struct objection *unused = NULL;
    bool do_others_object = false;
    for (struct objection *each = o->list; each < o->list + OBJECTIONS_MAX; each++) {
        if (objector_of(each, m, turn) != MEMBERS_NONE && !address_same_place(&each->from, word->from)) {
            do_others_object = true;
        } else {
            each->until = 0;
            unused = each;
        }
    }

    o->are_doubted = do_others_object && said == ON_NAME_FREE && turn->lifecycle->phase == PHASE_DISPLACED;
    if (!counts_as_objection(o, turn, word)) {
        return o->are_doubted ? ON_NAME_HELD : said;
    }

    if (unused != NULL) {
        *unused = (struct objection){.from = *word->from, .until = UINT64_MAX};
    }
    return ON_NAME_GIVEN; /* this also displaces a node that has met another newcomer first */
}

uint32_t objections_take_doubted(struct objections *o, const struct members *m, const struct turn *turn)
{
    for (struct objection *each = o->list; o->are_doubted && each < o->list + OBJECTIONS_MAX; each++) {
        uint32_t slot = each->until == UINT64_MAX ? objector_of(each, m, turn) : MEMBERS_NONE;
        if (slot != MEMBERS_NONE) {
            each->until = turn->now + OBJECTION_REPEAT_US;
            return slot;
        }
    }
    return MEMBERS_NONE;
}
