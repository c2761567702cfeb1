/* SPDX-License-Identifier: MIT
 *
 * Chooses and pings the controls. The pings of a round have consecutive sequence numbers, so an ack names its control.
 */
#include "core/detector/verdict/controls.h"

#include "core/detector/detector.h"
#include "core/lifecycle/rounds.h"

/* A brief test of our own link pings only this many members, to save packets. With fewer, a single answer or loss would decide it; with
 * many more, it would save nothing. */
#define BRIEF_CONTROLS 3

/* A node that seems cut off pings this many of its seeds and of the members that it met first, as the likeliest survivors. With fewer, it
 * could miss them all and become unready; more would add pings to each round. */
#define SURVIVOR_SEEDS 4
#define SURVIVOR_OLDEST 64

static bool is_control(const struct members *m, uint32_t slot, const void *except)
{
    return slot != *(const uint32_t *)except && members_is_other_living(m, slot, NULL);
}

static bool is_brief_control(const struct members *m, uint32_t slot, const void *except)
{
    return is_control(m, slot, except) && members_at(m, slot)->state == MESSAGE_STATE_ALIVE;
}

void controls_ask(struct controls *c, struct detector *d, struct turn *turn, struct controls_plan plan)
{
    uint32_t slots[DETECTION_CONTROLS];
    c->asked_at = turn->now;
    c->answered = c->refused = 0;
    c->is_brief = plan.is_brief;
    c->count = (uint8_t)members_choose(d->members, turn->rng, plan.is_brief ? BRIEF_CONTROLS : DETECTION_CONTROLS,
                                       plan.is_brief ? is_brief_control : is_control, &plan.except, slots);

    for (uint32_t k = 0; k < c->count; k++) {
        uint32_t flags = k == 0 && !plan.is_brief ? PING_WITH_SUM : 0; /* a partition may just have ended, so compare lists */
        uint32_t sequence = ping_table_send(d, turn, PING_CONTROL, slots[k], flags);
        c->first_sequence = sequence - k;

        if (plan.dials) {
            uint64_t until = turn->now + round_trips_timeout_us(d, turn, MEMBERS_NONE);
            (void)ping_table_dial(d, turn, members_at(d->members, slots[k])->identity, sequence, until);
        } else if (!members_at(d->members, slots[k])->can_tunnel) {
            survey_repeat_over_tcp(d, turn, slots[k], sequence);
        }
    }
}

/* Returns 0 if the ping is not one of this round. */
static uint16_t bit_of(const struct controls *c, uint32_t sequence)
{
    uint32_t index = sequence - c->first_sequence;
    return (uint16_t)(index < c->count ? 1u << index : 0);
}

bool controls_on_ack(struct controls *c, uint32_t sequence)
{
    uint16_t bit = bit_of(c, sequence);
    c->answered |= bit;
    return bit != 0;
}

bool controls_on_refused(struct controls *c, uint32_t sequence)
{
    uint16_t bit = bit_of(c, sequence);
    c->refused |= bit;
    return bit != 0;
}

uint32_t controls_count_answers(const struct controls *c)
{
    return detection_count_bits(c->answered);
}

uint32_t controls_count_reached(const struct controls *c)
{
    return detection_count_bits(c->answered | c->refused);
}

uint32_t controls_refuser(const struct controls *c, const struct detector *d, uint32_t index)
{
    const struct ping *ping = ping_table_find(&d->pings, c->first_sequence + index);
    bool has_only_refused = ((c->refused & ~c->answered) >> index & 1) != 0;
    return ping != NULL && has_only_refused ? ping->slot : MEMBERS_NONE;
}

void controls_ping_likely_survivors(struct detector *d, struct turn *turn, uint32_t contact, bool includes_oldest)
{
    const struct members *m = d->members;
    if (contact < m->used && members_is_other_living(m, contact, NULL)) {
        (void)ping_table_send(d, turn, PING_CONTROL, contact, 0);
    }

    for (uint32_t slot = 0; includes_oldest && slot < m->used && slot < SURVIVOR_OLDEST; slot++) {
        if (members_is_other_alive(m, slot, NULL)) {
            (void)ping_table_send(d, turn, PING_CONTROL, slot, 0);
        }
    }

    const struct seed_choice *choice = d->streams->rounds->choice;
    for (uint32_t k = 0, asked = 0; choice != NULL && k < SEED_CHOICE_MEMORY && asked < SURVIVOR_SEEDS; k++) {
        const struct identity *seed = choice->answers[k].member;
        uint32_t slot = seed == NULL ? MEMBERS_NONE : members_find(m, pool_name(seed));
        if (slot != MEMBERS_NONE && slot != contact && members_is_other_living(m, slot, NULL)) {
            (void)ping_table_send(d, turn, PING_CONTROL, slot, 0);
            asked++;
        }
    }
}
