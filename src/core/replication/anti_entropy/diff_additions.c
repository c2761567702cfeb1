/* SPDX-License-Identifier: MIT
 *
 * See diff_additions.h.
 */
#include "core/replication/anti_entropy/diff_additions.h"

#include "core/store/owned.h"

#define WANTED_US 1000000u
#define SENT_BYTES_MAX 1024 /* a larger entry is offered */
#define SENT_PACKETS_MAX 8  /* so is any entry, once the answer fills so many datagrams */

static const struct merkle *tree_of(const struct talk *out)
{
    return &out->x->replica->store.merkle;
}

/* Asks nobody for what somebody was asked for just now. */
static bool want(struct talk *out, uint64_t place)
{
    uint64_t now = out->turn->now;
    return hot_request(&out->x->requests, out->turn->memory, place, out->peer, now, now + WANTED_US);
}

/* Is an entry between these places newer than our tree? Then our prints say nothing about it. */
static bool has_unsettled(const struct talk *out, uint64_t first, uint64_t last)
{
    for (struct index_cursor item = {.place = first}; index_next(&out->x->replica->store.index, &item, last);) {
        if (!merkle_is_settled(item.entry)) {
            return true;
        }
    }
    return false;
}

/* Could a node without room take a newer version of this entry? A service counts at once, even if the disk fails. */
static bool can_replace(const struct talk *out, const struct entry *ours)
{
    return ours != nullptr && (!out->x->replica->is_disk_failing || owned_is_service(entry_key(ours)));
}

bool diff_additions_may_list(const struct compare_tally *tally)
{
    return !tally->only_gives;
}

/* The two trees may be of different epochs, and an entry that only one of them can have is no difference. */
enum diff_action diff_additions_choose_action(const struct talk *out, const struct entry *entry, enum diff_action proposed,
                                              uint32_t their_epoch, struct compare_tally *tally)
{
    if (tally->is_peer_full) {
        return DIFF_SKIP;
    }
    if (merkle_epoch_of(entry->hlc) > their_epoch) {
        return DIFF_OFFER;
    }
    if (!merkle_is_settled(entry)) {
        tally->newer++;
        return DIFF_SKIP;
    }

    bool fits = entry->key_size + entry->value_size <= SENT_BYTES_MAX && (out->stream != 0 || out->sent < SENT_PACKETS_MAX);
    if (proposed == DIFF_SEND && fits) {
        return DIFF_SEND;
    }

    if (!entry_is_live(entry)) { /* a purge must not rely on the peer's silence */
        diff_additions_on_missing(tree_of(out), entry->hlc, tally);
    }
    return DIFF_OFFER;
}

bool diff_additions_may_request_print(struct talk *out, uint64_t first, uint64_t last, const struct entry *ours,
                                      struct compare_tally *tally)
{
    if (has_unsettled(out, first, last) || (tally->only_gives && !can_replace(out, ours))) {
        return false;
    }
    if (!want(out, first)) {
        tally->equal_to = 0; /* this repair will not learn its date */
        return false;
    }

    tally->asked += ours == nullptr; /* else their version may be the older one */
    return true;
}

bool diff_additions_may_request_offer(struct talk *out, uint64_t place, uint64_t their_hlc, uint64_t our_hlc, struct compare_tally *tally)
{
    if (our_hlc == their_hlc && has_unsettled(out, place, place)) {
        tally->newer++;
        return false;
    }
    if (their_hlc == TALK_ASK_AGAIN) {
        return true;
    }
    if (!want(out, place)) {
        diff_additions_on_missing(tree_of(out), their_hlc, tally);
        return false;
    }

    tally->asked++;
    return true;
}

bool diff_additions_is_in_flight(const struct entry *entry)
{
    return !merkle_is_settled(entry);
}

bool diff_additions_defer_entry(struct talk *out, uint64_t place, const struct entry *entry, struct compare_tally *tally)
{
    diff_additions_on_missing(tree_of(out), entry->hlc, tally);
    if (!talk_is_long(out)) {
        return false;
    }

    talk_offer(out, place, TALK_ASK_AGAIN);
    return true;
}

void diff_additions_on_missing(const struct merkle *tree, uint64_t hlc, struct compare_tally *tally)
{
    uint32_t epoch = merkle_epoch_of(hlc);
    if (epoch == 0 || epoch > tree->last_near) { /* the timestamp does not say when it was written */
        tally->equal_to = 0;
    } else if (epoch <= tally->equal_to) {
        tally->equal_to = epoch - 1;
    }
}

void diff_additions_on_range(struct talk *out, const struct store_message_range *range, struct compare_tally *tally)
{
    struct store_message_range rest = *range;
    const struct index *index = &out->x->replica->store.index;
    uint64_t bytes = 0, begun = 0, last;
    index_fetch(index, range->first, &last);
    for (struct index_cursor item = {.place = range->first}; index_next(index, &item, range->last);) {
        if (item.place >= begun && last != UINT64_MAX) { /* while those of one bucket are told, the next ones come */
            begun = last + 1;
            index_fetch(index, begun, &last);
        }
        if ((bytes >= range->bytes || talk_is_long(out)) && item.place != rest.first) { /* entries of one place stay together */
            rest.first = item.place;
            talk_range(out, &rest);
            return;
        }
        rest.first = item.place;
        diff_additions_on_missing(tree_of(out), item.entry->hlc, tally);
        talk_entry(out, item.entry, 0);
        tally->moved_out++;
        tally->work++;
        bytes += item.entry->key_size + (uint64_t)item.entry->value_size + 24;
    }
}
