/* SPDX-License-Identifier: MIT
 *
 * See final_probe.h. Differs: in memberlist the end of a suspicion, or anybody's word, is the verdict.
 */
#include "core/detector/final_probe.h"

#include "core/membership/detection.h"
#include "core/spread/packing.h"
#include "core/detector/detector.h"
#include "core/base/check.h"

#define FRESH_US 1000000u /* an older silence proves nothing */
#define DOUBT_US 5000000u
#define DOUBTED_PROBES 6 /* so many must be silent for a verdict that is doubted */

static bool has_been_silent(const struct suspicion *s, const struct turn *turn)
{
    uint64_t silence = suspicion_silence_us(s, turn), waited = turn->now - s->pinged_at;
    return s->pinged_at != 0 && waited >= silence && waited <= silence + FRESH_US;
}

static void ask(struct detector *d, struct turn *turn, struct suspicion *s)
{
    uint32_t slot = s->timer.number, sequence = ping_table_add(&d->pings, turn, PING_FINAL, slot);
    suspicion_await(s, sequence, turn->now);
    ping_table_send_accusation(d, turn, slot, sequence);
    round_trips_time(d, turn, sequence);
    survey_repeat_over_tcp(d, turn, slot, sequence);
    isolation_ask_briefly(d, turn, slot);
}

static bool is_recent(const struct turn *turn, uint64_t at)
{
    return at != 0 && turn->now - at < DOUBT_US;
}

/* When a partition ends, each side hears what the other holds against it, and thousands of final probes are under way. Some are lost. */
static bool is_doubted(const struct detector *d, const struct turn *turn, const struct suspicion *s)
{
    const struct membership *b = d->membership;
    bool is_hastened = s->declarer != SUSPICION_UNDECLARED && suspicion_ran_ms(s, turn) < s->min_ms;
    return (is_hastened && members_read(d->members, s->declarer)->state != MESSAGE_STATE_ALIVE) || is_recent(turn, b->accused_at) ||
           is_recent(turn, b->regained_at);
}

static bool allows_verdict(const struct detector *d, const struct turn *turn, struct suspicion *s)
{
    return isolation_allows_verdict(d, turn, s->pinged_at) && (!is_doubted(d, turn, s) || ++s->silences >= DOUBTED_PROBES);
}

static bool is_silent(struct detector *d, struct turn *turn, struct suspicion *s)
{
    if (!detection_has_final_probe(turn->options) || s->is_goodbye) {
        return true;
    }
    suspicion_set_distance(s, round_trips_far_us(d, turn, s->timer.number));
    /* A move explains the silence. If all others have moved, the isolation ends only with these verdicts. */
    if (s->due_at <= turn->now && has_been_silent(s, turn) && (s->is_replaced || allows_verdict(d, turn, s))) {
        return true;
    }
    if (s->pinged_at == 0 || turn->now - s->pinged_at >= suspicion_silence_us(s, turn)) {
        ask(d, turn, s);
    }
    suspicion_arm(s, turn);
    return false;
}

/* Differs: memberlist fills each ack with rumours. After a pause a member answers hundreds of old pings, which would use up all copies of
 * its denial on a few receivers. So each accuser gets our latest claim, and the rumours are kept for gossip. */
void final_probe_answer(const struct detector *d, struct turn *turn, const struct hearsay_address *to, struct hearsay_bytes ack)
{
    uint8_t bytes[CLAIM_BYTES_MAX];
    struct writer w = writer_of(bytes, sizeof bytes);
    message_encode(&w, &(struct message){.type = MESSAGE_ALIVE, .alive = claims_alive_of(d->membership, d->members->self)});
    const struct hearsay_bytes parts[2] = {ack, writer_bytes(&w)};
    packing_send_parts(turn, to, parts, d->members->is_leaving ? 1 : 2, false);
}

void final_probe_on_timer(struct detector *d, struct turn *turn, uint32_t slot)
{
    struct suspicion *s = suspicion_find(&d->membership->suspicions, slot);
    CHECK(s != NULL);
    if (suspicion_take_recheck(s, turn)) {
        survey_repeat_over_tcp(d, turn, slot, ping_table_send(d, turn, PING_FINAL, slot, 0));
        suspicion_arm(s, turn);
    } else if (is_silent(d, turn, s)) {
        claims_convict(d->membership, turn, slot);
    }
}

bool final_probe_on_ack(struct detector *d, struct turn *turn, uint32_t slot, uint32_t sequence)
{
    const struct suspicion *s = suspicion_find(&d->membership->suspicions, slot);
    const struct ping *ping = ping_table_find(&d->pings, sequence);
    if (s == NULL || s->is_goodbye) {
        return false;
    }
    bool is_recheck = s->rechecks > 0 && ping != NULL && ping->purpose == PING_FINAL && ping->sent_at >= s->started_at;
    if (s->sequence != sequence && !is_recheck) {
        return false;
    }
    claims_acquit(d->membership, turn, slot);
    return true;
}
