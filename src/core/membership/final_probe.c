/* SPDX-License-Identifier: MIT
 *
 * See final_probe.h. Differs: in memberlist the end of a suspicion, or anybody's word, is the verdict.
 */
#include "core/membership/final_probe.h"

#include "core/membership/detection.h"
#include "core/membership/probe.h"
#include "core/spread/packing.h"

#define FRESH_US 1000000u /* an older silence proves nothing */

static bool has_been_silent(const struct suspicion *s, const struct turn *turn)
{
    uint64_t silence = suspicion_silence_us(s, turn), waited = turn->now - s->pinged_at;
    return s->pinged_at != 0 && waited >= silence && waited <= silence + FRESH_US;
}

static void ask(struct membership *b, struct turn *turn, struct suspicion *s)
{
    s->pinged_at = turn->now;
    s->sequence = ++b->members.next_sequence;
    probe_send_accusation(b, turn, members_at(&b->members, s->timer.number), s->sequence);
    round_trips_time(b, turn, s->timer.number, s->sequence);
    probe_repeat_over_tcp(b, turn, s->timer.number, s->sequence);
    isolation_ask(b, turn, s->timer.number);
}

bool final_probe_is_silent(struct membership *b, struct turn *turn, struct suspicion *s)
{
    if (!detection_has_final_probe(turn->options) || s->is_goodbye) {
        return true;
    }
    s->far_us = round_trips_far_us(b, turn, s->timer.number);
    /* A move explains the silence. If all others have moved, the isolation ends only with these verdicts. */
    if (s->due_at <= turn->now && has_been_silent(s, turn) && (s->is_replaced || isolation_allows_verdict(b, turn, s->pinged_at))) {
        return true;
    }
    if (s->pinged_at == 0 || turn->now - s->pinged_at >= suspicion_silence_us(s, turn)) {
        ask(b, turn, s);
    }
    suspicion_arm(s, turn);
    return false;
}

/* Differs: memberlist fills each ack with rumours. After a pause a member answers hundreds of old pings, which would use up all copies of
 * its denial on a few receivers. So each accuser gets our latest claim, and the rumours are kept for gossip. */
void final_probe_answer(const struct membership *b, struct turn *turn, const struct hearsay_address *to, struct hearsay_bytes ack)
{
    uint8_t bytes[CLAIM_BYTES_MAX];
    struct writer w = writer_of(bytes, sizeof bytes);
    message_encode(&w, &(struct message){.type = MESSAGE_ALIVE, .alive = claims_alive_of(b, b->members.self)});
    const struct hearsay_bytes parts[2] = {ack, writer_bytes(&w)};
    packing_send_parts(turn, to, parts, b->members.is_leaving ? 1 : 2, false);
}

const struct suspicion *final_probe_find(const struct suspicions *all, uint32_t sequence)
{
    const struct suspicion *s = all->first;
    while (s != NULL && (sequence == 0 || s->is_goodbye || s->sequence != sequence)) {
        s = s->next;
    }
    return s;
}
