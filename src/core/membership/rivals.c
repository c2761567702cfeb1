/* SPDX-License-Identifier: MIT
 *
 * See rivals.h.
 */
#include "core/membership/rivals.h"

#include "core/membership/recipient.h"

/* A member that restarted counts up from 1 again. So two of its lives may have announced different tags with one incarnation. */
static bool is_rival(const struct member *member, const struct message_alive *claim, const struct claim_source *source)
{
    bool is_other_life = lives_differ(member->identity->life, claim->life);
    if (claim->incarnation != member->incarnation) { /* an old rumour, unless the member itself says so */
        return is_other_life && members_lives(member) && source->from != NULL && address_same_place(source->from, &claim->address);
    }
    return member->state == MESSAGE_STATE_ALIVE && (is_other_life || !bytes_equal(pool_meta(member->identity), claim->meta));
}

/* Differs: memberlist keeps what it heard first, for good. Only the member knows which one is right: told of both, it announces it anew.
 * Our own claim follows, since a member that has restarted may know nobody. The mark (recipient.h) protects another cluster at its
 * address. */
static void tell_rivals(const struct membership *b, struct turn *turn, uint32_t slot, const struct message_alive *claim)
{
    const struct message_alive claims[] = {*claim, claims_alive_of(b, slot), claims_alive_of(b, b->members.self)};
    struct recipient_batch batch = {.membership = b, .turn = turn, .slot = slot};
    if (!turn_may_correct(turn, members_address(&b->members, slot), claim->node)) {
        return;
    }

    for (unsigned i = 0; i < 3; i++) {
        recipient_add(&batch, message_bytes(&(struct message){.type = MESSAGE_ALIVE, .alive = claims[i]}, (uint8_t[MESSAGE_BYTES_MAX]){0}));
    }
    recipient_flush(&batch);
}

void rivals_on_old_alive(struct membership *b, struct turn *turn, uint32_t slot, const struct message_alive *claim,
                         const struct claim_source *source)
{
    if (features_correct_claims(turn->options) && is_rival(members_at(&b->members, slot), claim, source)) {
        tell_rivals(b, turn, slot, claim);
    }
}

void rivals_ask_life(struct membership *b, struct turn *turn, uint32_t slot, bool tells_life)
{
    const struct members *m = &b->members;
    if (!features_repair(turn->options) || !members_is_other_living(m, slot, NULL)) {
        return;
    }
    if (!tells_life) {
        lives_set(&b->members, turn, slot, 0);
    } else if (lives_sure(members_at(m, slot)->identity) == 0) {
        struct message_alive question = claims_alive_of(b, slot);
        question.incarnation = 0;
        question.life = LIVES_QUESTION;
        tell_rivals(b, turn, slot, &question);
    }
}
