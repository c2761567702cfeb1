/* SPDX-License-Identifier: MIT
 *
 * Takes apart what a message says about the peer's store, and gives each piece to the part that needs it.
 */
#include "core/replication/anti_entropy/summaries.h"

#include "core/replication/anti_entropy/beacon_additions.h"
#include "core/replication/talk.h"
#include "core/store/deletes/purge.h"
#include "core/turn/outbox.h"

void summaries_greet(struct beacons *b, struct turn *turn, uint32_t slot)
{
    uint32_t peer = peers_enter(&b->exchange->peers, turn, &b->exchange->membership->members, slot);
    struct talk t;
    if (peer != PEERS_NONE) {
        const struct peer *p = &b->exchange->peers.list[peer];
        purge_see(b->exchange->replica, turn, p->digest);
        const struct tombstones_row *row = tombstones_row(&b->exchange->replica->tombstones, p->digest); /* perhaps from a former life */
        peers_note_equal(&b->exchange->peers, peer, p->equal_epoch == 0 && row != NULL ? row->met : 0);
    }

    if (peer != PEERS_NONE && hlc_wall_ms(&b->exchange->replica->hlc, turn->host_now) != 0 &&
        talk_begin(&t, b->exchange, turn, peer, 0, STORE_MESSAGE_PUSH, NULL)) {
        talk_beacon(&t);
        talk_rows(&t, false, 0);
        standing_greet(b->standing, &t);
        talk_end(&t, true);
    }
}

/* Notes that a member matched a peer that matches us. We accept this second-hand, because in a large cluster we meet few members
 * ourselves. */
static void note_equal(struct beacons *b, uint64_t member, uint32_t epoch)
{
    for (uint32_t i = 0; i < b->exchange->peers.count && epoch > 0; i++) {
        if (b->exchange->peers.list[i].digest == member) {
            peers_note_equal(&b->exchange->peers, i, epoch);
            return;
        }
    }
}

/* A peer's first row is about itself, under the keyed digest of its name. Another store_secret gives another digest, and another tree for
 * the same entries. Repair with such a peer would find differences without end. */
static void check_secret(struct beacons *b, struct turn *turn, uint32_t peer, uint64_t self)
{
    const struct peer *p = &b->exchange->peers.list[peer];
    bool is_foreign = self != p->digest;
    if (is_foreign && !p->is_foreign && p->slot != MEMBERS_NONE) {
        struct hearsay_event event = {.type = HEARSAY_REPAIR_DONE,
                                      .text = "it has another store_secret: give all members the same",
                                      .member.name = members_name(&b->exchange->membership->members, p->slot)};
        outbox_notify(turn->outbox, &event);
    }

    if (is_foreign && !p->is_foreign) {
        replica_note_equal(b->exchange->replica, 0); /* an earlier match may only mean that both stores were empty */
    }
    peers_note_foreign(&b->exchange->peers, peer, is_foreign);
}

/* Each row says up to which epoch a member has what the peer has. That holds for us too if the peer is equal with us. `equal` is the epoch
 * at which it is, or 0. */
static void hear_rows(struct beacons *b, struct turn *turn, uint32_t peer, const struct store_message *m, uint32_t equal)
{
    struct reader sections = m->sections, body;
    while (store_message_find_section(&sections, STORE_MESSAGE_EQUAL, &body)) {
        for (bool is_first = true; reader_left(&body) >= 12; is_first = false) {
            uint64_t member = reader_u64(&body);
            if (is_first) {
                check_secret(b, turn, peer, member);
            }
            uint32_t epoch = reader_u32(&body);
            purge_on_row(b->exchange->replica, b->exchange->peers.list[peer].digest, equal, member, epoch);
            note_equal(b, member, epoch < equal ? epoch : equal);
        }
    }
}

/* With clocks far apart, two nodes have no root of the same epoch. Their present roots are still equal once the writes pause. */
static void hear_skewed_beacon(struct beacons *b, struct turn *turn, uint32_t peer, const struct store_message_beacon *beacon)
{
    struct merkle_root root = merkle_root(&b->exchange->replica->store.merkle);
    if (!beacon_additions_may_compare(b, peer)) {
        return;
    }

    if (beacons_match(root, beacon)) {
        standing_on_equal(b->standing, turn, peer, root.epoch < beacon->epoch ? root.epoch : beacon->epoch);
    } else {
        reconcile_on_difference(b->repair, turn, peer, beacon);
    }
}

/* A peer may seal an epoch before we do. Its beacon then waits until we have sealed that epoch too. */
void summaries_compare_early(struct beacons *b, const struct turn *turn)
{
    for (uint32_t i = 0; i < b->exchange->peers.count && !purge_is_under_way(b->exchange->replica); i++) {
        struct peer *p = &b->exchange->peers.list[i];
        struct merkle_root root;
        if (p->equal_epoch > b->exchange->replica->store.merkle.last_near) {
            p->equal_epoch = 0; /* our clock has gone back */
        }

        if (p->beacon.epoch > p->equal_epoch && !p->is_foreign &&
            merkle_root_of(&b->exchange->replica->store.merkle, p->beacon.epoch, &root) && beacons_match(root, &p->beacon)) {
            peers_note_equal(&b->exchange->peers, i, p->beacon.epoch);
            beacon_additions_on_equal(b, turn, i, p->beacon.epoch);
            standing_on_equal(b->standing, turn, i, p->beacon.epoch);
        }
    }
}

void summaries_on_message(struct beacons *b, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m)
{
    /* A beacon leaves out the last seconds. So an empty node also starts a repair if only the peer's sync status shows keys. */
    struct store_message_beacon all = {.count = m->has_standing && m->standing.keys < UINT32_MAX ? (uint32_t)m->standing.keys : 0};
    if (m->has_beacon && m->beacon.count == 0 && all.count > 0 && replica_is_blank(b->exchange->replica)) {
        reconcile_on_difference(b->repair, turn, peer, &all);
    }

    const struct hlc *clock = &b->exchange->replica->hlc;
    bool is_ahead = !hlc_is_plausible(clock, turn->host_now, m->head.hlc);
    bool is_behind = hlc_ms(m->head.hlc) + clock->drift_max_ms < hlc_ms(hlc_now(clock, turn->host_now));

    /* A peer whose clock is far behind would not follow our purge line, so a match with it must not move the line. */
    bool is_equal = m->has_beacon && !is_ahead && !is_behind && beacons_compare(b, turn, peer, m);

    /* A beacon that arrives late can have a root that is older than any that we keep. */
    bool trails = !is_equal && m->beacon.epoch + (uint64_t)MERKLE_ROOTS <= b->exchange->replica->store.merkle.horizon;
    if (m->has_beacon && (is_ahead || is_behind || trails)) {
        hear_skewed_beacon(b, turn, peer, &m->beacon);
    }

    hear_rows(b, turn, peer, m, is_equal ? m->beacon.epoch : 0);
    standing_on_message(b->standing, turn, peer, m);
    if (is_equal && !b->exchange->peers.list[peer].is_foreign) {
        standing_on_equal(b->standing, turn, peer, m->beacon.epoch);
    }
    if (!is_ahead) { /* markers from the future would refuse new writes */
        handover_on_message(b->handover, turn, peer, stream, m);
    }
}
