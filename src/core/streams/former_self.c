/* SPDX-License-Identifier: MIT
 *
 * Weighs the signs that our old address still leads to this node, and sends a leave message for the old entry to free the name.
 */
#include "core/streams/former_self.h"

#include "core/membership/incarnations.h"
#include "core/streams/streams.h"

/* After the leave message for its old entry, the node waits this long before it returns, as after any move. With much more, it would stay
 * outside the cluster for longer. */
#define RETURN_AFTER_US 1000000U

/* The node sends at most this many leave messages for its old entry. If the rival is real after all, it refutes each of them, so the node
 * must give up. */
#define GOODBYES_MAX 3

static void leave_old_entry(struct streams *s, struct turn *turn)
{
    struct former_self *f = &s->former_self;
    struct members *m = &s->membership->members;
    if (m->is_leaving || f->goodbyes >= GOODBYES_MAX) {
        return;
    }

    f->goodbyes++;
    f->is_goodbye_untold = true;
    (void)incarnations_raise(m, turn, f->incarnation);
    claims_leave(s->membership, turn);

    f->timer.kind = TIMER_FORMER_SELF;
    timers_set(turn->timers, &f->timer, turn->now + RETURN_AFTER_US);
}

bool former_self_take_goodbye(struct streams *s)
{
    bool is_untold = s->former_self.is_goodbye_untold;
    s->former_self.is_goodbye_untold = false;
    return is_untold;
}

/* ---- our question comes back ---- */

void former_self_on_rival(struct streams *s, uint32_t incarnation)
{
    s->former_self.incarnation = incarnation;
}

void former_self_on_question(struct streams *s)
{
    s->former_self.asked_as = *members_address(&s->membership->members, s->membership->members.self);
}

bool former_self_on_ping(struct streams *s, struct turn *turn, const struct message_ping *ping)
{
    const struct identity *self = members_at(&s->membership->members, s->membership->members.self)->identity;
    const struct hearsay_address *asked_as = &s->former_self.asked_as;
    if (asked_as->size == 0 || !bytes_equal(ping->source_node, pool_name(self)) || !address_same_place(&ping->source, asked_as)) {
        return false;
    }

    bool has_moved_back = address_same_place(&self->address, &s->serf->presence.rival);
    if (!has_moved_back) {
        leave_old_entry(s, turn);
    }
    return true;
}

/* ---- a member probes the old address ---- */

void former_self_on_probe(struct streams *s, const struct turn *turn, uint32_t slot)
{
    if (turn->lifecycle->phase == PHASE_DISPLACED && s->former_self.prober.size == 0) {
        s->former_self.prober = *members_address(&s->membership->members, slot);
    }
}

uint32_t former_self_witness(struct streams *s)
{
    struct former_self *f = &s->former_self;
    uint32_t slot = f->prober.size == 0 ? MEMBERS_NONE : members_find_alive_at(&s->membership->members, &f->prober);
    if (slot == MEMBERS_NONE) {
        f->prober.size = 0;
    }
    return slot;
}

/* A member probes only the address in its own list. So that address leads here, even if we cannot reach it ourselves. */
void former_self_on_list(struct streams *s, struct turn *turn, const struct hearsay_address *from, bool is_given)
{
    struct former_self *f = &s->former_self;
    bool is_of_prober = f->prober.size > 0 && address_same_place(from, &f->prober);
    if (is_of_prober || turn->lifecycle->phase != PHASE_DISPLACED) {
        f->prober.size = 0;
    }

    if (is_of_prober && is_given) {
        leave_old_entry(s, turn);
    }
}
