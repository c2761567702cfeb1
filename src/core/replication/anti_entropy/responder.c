/* SPDX-License-Identifier: MIT
 *
 * See responder.h.
 */
#include "core/replication/anti_entropy/responder.h"

#include "core/replication/anti_entropy/diff_additions.h"
#include "core/replication/anti_entropy/refusal.h"
#include "core/store/deletes/purge.h"

#define RANGE_CHEAPER 4       /* entries that are read in order cost so many times less than compared ones */

/* Is this the first question of a comparison? It describes the root, by its children or by all its keys. */
static bool is_opening(const struct store_message *m)
{
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    while (store_message_next_section(&sections, &type, &body)) {
        if (type == STORE_MESSAGE_NODES || type == STORE_MESSAGE_PRINTS) {
            return reader_u8(&body) == (type == STORE_MESSAGE_NODES ? 4 : 0);
        }
    }
    return false;
}

/* Two kinds of repair go on after a yield. One that an operator has asked for may waste a backlog, or it would never end. One whose leader
 * has no room either brings no more entries. */
static bool can_take_entries(struct reconcile *repair, const struct turn *turn, uint32_t peer, uint32_t salt)
{
    bool would_waste_more = room_is_in_debt(&repair->replica->room, turn) && replica_is_short_of_room(repair->replica, turn);
    if (would_waste_more && peers_turn_away(repair->peers, peer, salt, turn->now) < turn_ms(REFUSAL_NO_ROOM_MS)) {
        return false;
    }
    return !reconcile_is_congested(repair);
}

/* A fill is served beside any comparison. reconcile_must_yield comes last, because it makes the peer our leader. */
static struct refusal_facts gather_refusal_facts(struct reconcile *repair, struct turn *turn, uint32_t peer, const struct store_message *m)
{
    struct refusal_facts facts = {.is_purging = purge_is_under_way(repair->replica), .is_opening = is_opening(m)};
    if (!m->has_range) {
        facts.has_no_room = !can_take_entries(repair, turn, peer, m->session.salt);
        facts.has_other_leader = !facts.is_purging && !facts.has_no_room && reconcile_must_yield(repair, turn, peer);
    }

    uint64_t free_at = repair->exchange->pace.free_at;
    facts.debt_us = free_at > turn->now ? free_at - turn->now : 0;
    return facts;
}

void responder_on_ask(struct reconcile *repair, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m)
{
    struct compare_tally tally = {0};
    struct reader sections = m->sections, body;
    struct talk t;
    if (!m->has_session) {
        turn->counters->drop_malformed++;
        return;
    }

    uint32_t epoch = merkle_root(&repair->replica->store.merkle).epoch;
    struct store_message_session session = {.sequence = m->session.sequence, .epoch = epoch, .salt = m->session.salt};
    if (!talk_begin(&t, repair->exchange, turn, peer, stream, STORE_MESSAGE_TELL, &session)) {
        return;
    }

    struct refusal_facts facts = gather_refusal_facts(repair, turn, peer, m);
    struct refusal refusal = refusal_decide(&facts);
    if (refusal.is_refused) {
        talk_status(&t, refusal.status, refusal.retry_ms);
    } else {
        pace_hold_tree(&repair->exchange->pace, repair->replica, turn, RECONCILE_LED_US);
        while (store_message_find_section(&sections, STORE_MESSAGE_ENTRIES, &body)) {
            uint32_t count = intake_receive(repair->intake, turn, peer, body, INTAKE_FROM_REPAIR);
            peers_count(repair->peers, peer, (struct peer_traffic){.entries_in = count});
            tally.work += count;
        }
        tree_diff_answer(&t, m, &tally);
        if (m->has_range && stream != 0) {
            diff_additions_on_range(&t, &m->range, &tally);
        }
    }
    talk_end(&t, true);

    peers_count(repair->peers, peer, (struct peer_traffic){.entries_out = tally.moved_out, .bytes_out = t.bytes});
    turn->counters->repair_entries_out += tally.moved_out;
    turn->counters->repair_bytes_out += t.bytes;
    if (!refusal.is_refused) { /* otherwise the refusals of waiting peers could use up the whole budget */
        pace_charge(&repair->exchange->pace, turn, t.bytes, m->has_range ? tally.work / RANGE_CHEAPER : tally.work);
    }
}
