/* SPDX-License-Identifier: MIT
 *
 * See list_digests.h. The exchange that may follow is a conversation that waits: without an answer its timer begins it.
 */
#include "core/streams/list_digests.h"

#include "core/streams/conversations.h"
#include "core/serf/digest.h"
#include "core/spread/rumors.h"

#define AGAIN_US 500000u /* after lists that were not equal we compare again after once to twice this, then twice as long, … */
#define AGAIN_TIMES 5
#define CROWDED_US 300000u              /* … and after that time if the other is busy with newcomers */
#define CROWDED_MEMBER_US UINT64_C(500) /* … and so much more for each member if all of them ask the same seed */

static uint64_t events_from(const struct streams *s)
{
    return s->serf->events.least + 1; /* the wire leaves out 0 */
}

bool list_digests_begin(struct streams *s, struct turn *turn, uint32_t slot, bool only_asks)
{
    struct membership *b = s->membership;
    const struct member *member = members_at(&b->members, slot);
    if (!turn->options->announce_abilities || abilities_is_go(member)) {
        return false;
    }
    struct conversation *c = conversation_add(s, turn, PURPOSE_EXCHANGE, &member->identity->address);
    if (c == NULL) {
        return true; /* without memory nothing can be exchanged either */
    }
    c->target = pool_hold(member->identity);
    c->only_asks = only_asks;
    c->sequence = abilities_expect(s->abilities, b, slot);
    timers_set(turn->timers, &c->timer,
               rumors_are_in_lull(turn) ? turn->rumors->lull_until : turn->now + turn_ms(turn->options->probe_timeout_ms));
    probe_send_question(b, turn, member, c->sequence, events_from(s));
    return true;
}

void list_digests_answer(const struct streams *s, const struct turn *turn, const struct message_ping *ping, struct message_ack *ack)
{
    uint64_t ours = events_from(s);
    ack->events_from = ping->events_from > ours ? ping->events_from : ours;
    bool is_crowded = rumors_are_of_a_crowd(turn) || mass_join_is_under_way(&s->mass_join, turn);
    ack->digest = is_crowded ? 0 : digest_of(s->serf, s->membership, ack->events_from - 1);
}

/* Some news did not reach everybody yet, perhaps not even with this exchange. */
static void look_again(struct streams *s, struct turn *turn)
{
    uint32_t times = s->unequal++;
    if (times < AGAIN_TIMES) {
        streams_push_pull_soon(s, turn, AGAIN_US << times);
    }
}

void list_digests_on_ack(struct streams *s, struct turn *turn, const struct message_ack *ack)
{
    struct conversation *c = s->first;
    while (c != NULL && (c->purpose != PURPOSE_EXCHANGE || c->stage != STAGE_WAITING || c->sequence != ack->sequence)) {
        c = c->next;
    }
    if (c == NULL) {
        return;
    }
    if (ack->digest == 0 && ack->events_from != 0) { /* many join there: later one exchange tells us of all of them */
        if (c->only_asks) {
            s->door = c->address;
            mass_join_prolong_lull(&s->mass_join, turn);
        }
        conversation_drop(s, turn, c, false);
        streams_push_pull_soon(s, turn, CROWDED_US + (rumors_are_in_lull(turn) ? turn->population * CROWDED_MEMBER_US : 0));
    } else if (ack->digest != 0 && ack->digest == digest_of(s->serf, s->membership, ack->events_from - 1)) {
        turn->counters->lists_equal++;
        s->unequal = 0;
        rumors_on_equal(turn);
        conversation_drop(s, turn, c, false);
    } else {
        c->is_acked = true;
        look_again(s, turn);
        conversation_begin(s, turn, c);
    }
}
