/* SPDX-License-Identifier: MIT
 *
 * Runs the steps of a heal: a look at the other side's list, a join, and a second exchange. The pause before the second gives the members
 * that were declared dead time to refute that.
 */
#include "core/streams/heal.h"

#include "core/streams/answers.h"
#include "core/streams/cluster_check.h"
#include "core/streams/conversations.h"

/* The two exchanges of lists are this many gossip intervals apart, so that accused members can refute in between. With less, the second
 * would still carry the accusations; with much more, healing would take longer. */
#define HEAL_PAUSE_TICKS 3

/* The first exchange is a join, because the other side may have forgotten us. The second is an ordinary state sync, which another cluster
 * would refuse if it had taken over the address meanwhile. But the target also refuses a sync whose list lacks it. So we join again if we
 * do not list it yet. */
static void on_heal_connected(struct streams *s, struct turn *turn, struct conversation *c)
{
    uint32_t slot = members_find(&s->membership->members, pool_name(c->target));
    if (c->is_merged && slot != MEMBERS_NONE && members_at(&s->membership->members, slot)->place != MEMBERS_NONE) {
        c->is_looking = false;
        answers_open_exchange(s, turn, c, ANSWERS_EXCHANGE);
    } else {
        cluster_check_look_or_join(s, turn, c);
    }
}

static void note_other_cluster(struct streams *s, struct turn *turn, const struct conversation *c)
{
    struct members *m = &s->membership->members;
    uint32_t slot = members_find(m, pool_name(c->target));
    if (slot == MEMBERS_NONE) {
        turn->counters->drop_foreign++;
    } else if (members_at(m, slot)->state == MESSAGE_STATE_ALIVE) { /* it refused an exchange */
        cluster_check_note_foreign(s, turn, c->target);
    } else if (members_note_foreign(m, slot)) {
        struct hearsay_cause cause = {.reason = HEARSAY_BECAUSE_ADDRESS_BOOK};
        turn->counters->drop_foreign++;
        presence_notify(s->membership, turn, slot, HEARSAY_FOREIGN_CLUSTER, &cause, &c->address);
    }
}

static void on_heal_list(struct streams *s, struct turn *turn, struct conversation *c, const struct push_pull *theirs)
{
    if (!c->is_looking) {
        if (answers_merge_asked(s, turn, c, theirs, HEARSAY_BECAUSE_ADDRESS_BOOK, USER_STATE_USUAL) && !c->is_merged) {
            c->is_merged = true;
            conversation_again(s, turn, c, HEAL_PAUSE_TICKS * turn_ms(turn->options->gossip_interval_ms), true);
            return;
        }
    } else if (turn->envelope->label_size > 0 || cluster_check_is_family(s, theirs, pool_name(c->target))) {
        cluster_check_trust(s, turn, c);
        return;
    } else {
        note_other_cluster(s, turn, c);
    }

    conversation_drop(s, turn, c, true);
}

void heal_begin(struct streams *s, struct turn *turn, const struct identity *target)
{
    static const struct purpose healing = {.on_connected = on_heal_connected, .on_list = on_heal_list};
    if (!lifecycle_is_closed(turn->lifecycle)) {
        (void)conversation_start(s, turn, &healing, target);
    }
}
