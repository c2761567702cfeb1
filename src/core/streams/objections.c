/* SPDX-License-Identifier: MIT
 *
 * Keeps the objections to our name, and decides what a list means in their light.
 */
#include "core/streams/objections.h"

#include "core/lifecycle/lifecycle.h"

#define OBJECTION_REPEAT_US 2000000U /* an objector that is asked again has so long to answer */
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

enum phase_input objections_weigh(struct objections *o, const struct members *m, const struct turn *turn,
                                  const struct hearsay_address *from, enum phase_input said, bool is_objection)
{
    struct objection *unused = NULL;
    bool do_others_object = false;
    for (struct objection *each = o->list; each < o->list + OBJECTIONS_MAX; each++) {
        if (objector_of(each, m, turn) != MEMBERS_NONE && !address_same_place(&each->from, from)) {
            do_others_object = true;
        } else {
            each->until = 0;
            unused = each;
        }
    }

    if (is_objection && unused != NULL) {
        *unused = (struct objection){.from = *from, .until = UINT64_MAX};
    }
    o->are_doubted = do_others_object && said == ON_NAME_FREE && turn->lifecycle->phase == PHASE_DISPLACED;

    /* A peer that still suspects an old entry displaces only a new member. */
    if (o->settled_at == 0 || turn->lifecycle->phase != PHASE_MEMBER) {
        o->settled_at = turn->now + OBJECTION_SETTLING_US;
    }
    if (is_objection && turn->now < o->settled_at) {
        return ON_NAME_GIVEN;
    }
    return o->are_doubted ? ON_NAME_HELD : said;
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
