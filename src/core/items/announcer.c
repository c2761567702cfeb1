/* SPDX-License-Identifier: MIT
 *
 * Builds and reads the datagrams that announce items, and sets their pace. Only ids travel by gossip; the pieces follow over streams.
 */
#include "core/items/announcer.h"

#include "core/spread/packing.h"

/* The first announcement follows news after this long, and the interval then doubles. A much longer wait would delay a new item at every
 * hop, and a shorter one would add rounds. */
#define INTERVAL_NEWS_US 5000u

/* A node announces this often while it collects the members' clocks. It sends no item meanwhile, so a much longer interval would delay the
 * first one after a start. */
#define INTERVAL_ASKING_US 100000u

/* While pieces move, announcements are at most this far apart. With much more, members would learn late of new holders; with much less, a
 * long transfer would cause many more packets. */
#define INTERVAL_TRAFFIC_US 250000u

/* A quiet node announces this often, so that members that join or return find what they missed. A shorter interval would raise the idle
 * traffic, and a longer one would keep them waiting. */
#define INTERVAL_QUIET_US 2000000u

/* A new item has priority in this many announcements. With far fewer, it would soon compete with all old items for room; with many more, it
 * would take room from newer ones. */
#define NEWS_TOLD 16

/* Each round goes to this many members unless the node is quiet. Fewer would spread news more slowly, and more would multiply the packets
 * of every round. */
#define NEWS_FANOUT 2

/* The most entries in one announcement. Receivers read no further, so a higher limit would be lost on older nodes; a lower one would take
 * more rounds to cover all items. */
#define ENTRIES_MAX 32

/* A member counts as a holder for this long after it has offered an item. With much less, holders would be forgotten before they are asked;
 * with much more, the node would dial members that have dropped the item. */
#define HOLDER_KEPT_US 10000000u

static void shorten_interval(struct announcer *a, struct turn *turn, uint64_t interval_us)
{
    a->interval_us = min_u64(a->interval_us, interval_us);
    if (!a->round.is_armed || a->round.at > turn->now + interval_us) {
        timers_set(turn->timers, &a->round, turn->now + interval_us);
    }
}

void announcer_start(struct announcer *a, struct turn *turn)
{
    a->round.kind = TIMER_SWARM;
    a->interval_us = INTERVAL_QUIET_US;
    shorten_interval(a, turn, INTERVAL_TRAFFIC_US);
}

void announcer_on_news(struct announcer *a, struct turn *turn, struct inventory_item *item)
{
    item->news = NEWS_TOLD;
    shorten_interval(a, turn, INTERVAL_NEWS_US);
}

void announcer_on_traffic(struct announcer *a, struct turn *turn, struct inventory_item *item)
{
    item->news |= NEWS_FANOUT;
    shorten_interval(a, turn, INTERVAL_TRAFFIC_US);
}

/* ---- telling ---- */

enum entry_class { ENTRY_NEWS, ENTRY_QUIET, ENTRY_NOTICE };

static enum entry_class class_of_entry(const struct announcer *a, const struct inventory_item *item)
{
    if (a->takes_notices && bytes_get_u64(item->id) == 0) {
        return ENTRY_NOTICE;
    }
    return item->news > 0 || inventory_missing(item) > 0 ? ENTRY_NEWS : ENTRY_QUIET;
}

/* Appends the items of one class, from a random one on, until `chosen` has `most`. Returns the new count. */
static size_t choose_entries(const struct announcer *a, struct turn *turn, enum entry_class wanted, struct inventory_item **chosen,
                             size_t count, size_t most)
{
    const struct inventory *v = a->inventory;
    uint32_t first = (uint32_t)rng_below(turn->rng, v->count);
    for (uint32_t i = 0; i < v->count && count < most; i++) {
        struct inventory_item *item = v->items[(first + i) % v->count];
        if (item->state == INVENTORY_ADDED && class_of_entry(a, item) == wanted) {
            chosen[count++] = item;
        }
    }
    return count;
}

static void send_entries(struct announcer *a, struct turn *turn, uint32_t slot, uint8_t kind)
{
    const struct members *m = &a->membership->members;
    struct inventory_item *chosen[ENTRIES_MAX];
    uint8_t bytes[ITEM_MESSAGE_HEAD_BYTES + HEARSAY_NAME_MAX + ENTRIES_MAX * ITEM_MESSAGE_ENTRY_BYTES];
    struct writer w = writer_of(bytes, sizeof bytes);
    item_message_encode(&w, &(struct item_message){.kind = kind, .name = bytes_of_string(members_name(m, m->self))});

    bool has_clock = a->clock.started_at != 0;
    if (has_clock) {
        uint8_t entry[ITEM_MESSAGE_ENTRY_BYTES] = {[ITEM_MESSAGE_ID_BYTES] = ITEM_MESSAGE_CLOCK};
        bytes_put_u64(entry, item_clock_own_ms(&a->clock, turn->host_now));
        bytes_put_u64(entry + 8, item_clock_majority_ms(&a->clock, turn->host_now));
        writer_put(&w, entry, sizeof entry);
    }

    size_t overhead = w.size + envelope_overhead(turn->envelope) + 5, most = ENTRIES_MAX - (size_t)has_clock;
    while (most > 1 && overhead + most * ITEM_MESSAGE_ENTRY_BYTES > turn->packet_bytes) {
        most--;
    }

    /* News come first, but each class leaves a share of the packet to the later ones, so that none starves. */
    size_t count = choose_entries(a, turn, ENTRY_NEWS, chosen, 0, most - most / 4);
    count = choose_entries(a, turn, ENTRY_QUIET, chosen, count, a->takes_notices ? most - most / 8 : most);
    if (a->takes_notices) {
        count = choose_entries(a, turn, ENTRY_NOTICE, chosen, count, most);
    }

    for (size_t i = 0; i < count; i++) {
        struct inventory_item *item = chosen[i];
        writer_put(&w, item->id, sizeof item->id);
        int offer = item->is_extended ? ITEM_MESSAGE_OFFERS_EXTENDED : ITEM_MESSAGE_OFFERS;
        if (class_of_entry(a, item) == ENTRY_NOTICE) {
            offer = ITEM_MESSAGE_OFFERS_NOTICE;
        }
        writer_u8(&w, (uint8_t)((inventory_is_offered(item) ? offer : 0) | (inventory_missing(item) > 0 ? ITEM_MESSAGE_LACKS : 0)));
        if (item->news > 0) {
            item->news--;
        }
    }

    if (count > 0 || has_clock || kind == ITEM_MESSAGE_ANNOUNCE) {
        struct hearsay_bytes message = writer_bytes(&w);
        packing_send_parts(turn, members_address(m, slot), &message, 1, !envelope_encrypts(turn->envelope));
        turn->counters->item_bytes_out += message.size;
    }
}

static bool takes_items(const struct members *m, uint32_t slot, const void *)
{
    const struct member *member = members_at(m, slot);
    return slot != m->self && member->state == MESSAGE_STATE_ALIVE && (abilities_of(member) & HEARSAY_CAN_ITEMS) != 0;
}

void announcer_on_round(struct announcer *a, struct turn *turn)
{
    uint32_t slots[NEWS_FANOUT];
    bool is_quiet = a->interval_us == INTERVAL_QUIET_US;
    struct membership *b = a->membership;
    uint32_t count = site_map_choose(&b->sites, &b->members, turn, is_quiet ? 1 : NEWS_FANOUT, takes_items, NULL, slots);
    for (uint32_t i = 0; i < count; i++) {
        send_entries(a, turn, slots[i], ITEM_MESSAGE_ANNOUNCE);
    }

    if (count == 0 || !is_quiet) {
        abilities_ask_some(a->abilities, a->membership, turn, false);
    }
    inventory_sweep(a->inventory, turn);

    a->interval_us = 2 * a->interval_us < INTERVAL_QUIET_US ? 2 * a->interval_us : INTERVAL_QUIET_US;
    if (a->interval_us > INTERVAL_ASKING_US && item_clock_is_asking(&a->clock, turn->host_now, UINT32_MAX)) {
        a->interval_us = INTERVAL_ASKING_US;
    }
    timers_set(turn->timers, &a->round, turn->now + a->interval_us);
}

/* ---- hearing ---- */

/* Returns true if the entry offers an item that we lack. */
static bool on_announced_entry(struct announcer *a, struct turn *turn, uint32_t slot, const uint8_t *id, uint8_t flags)
{
    if ((flags & ITEM_MESSAGE_CLOCK) != 0) {
        item_clock_hear(&a->clock, turn->host_now, slot, bytes_get_u64(id), bytes_get_u64(id + 8));
        return false;
    }

    struct inventory_item *item = inventory_find(a->inventory, id);
    if (item != NULL && (flags & ITEM_MESSAGE_LACKS) != 0) {
        item->news |= 1; /* the sender lacks it, so it gets priority at least once more */
    }

    unsigned offers = ITEM_MESSAGE_OFFERS | ITEM_MESSAGE_OFFERS_EXTENDED | (a->takes_notices ? ITEM_MESSAGE_OFFERS_NOTICE : 0);
    if ((flags & offers) == 0) {
        return false;
    }
    if (item == NULL) {
        item = inventory_enter(a->inventory, turn, id, slot);
    }
    if (item == NULL) {
        return false;
    }

    if (item->state == INVENTORY_DROPPED && item->retry_at <= turn->now) {
        item->state = INVENTORY_HEARD;
        item->progress_at = turn->now;
    }
    item->heard_at = turn->now;
    inventory_note_holder(item, (struct inventory_holder){.until = turn->now + HOLDER_KEPT_US, .slot = slot});
    return inventory_missing(item) > 0;
}

bool announcer_on_message(struct announcer *a, struct turn *turn, uint32_t slot, const struct item_message *m)
{
    struct members *members = &a->membership->members;
    struct reader r = reader_of(m->body);
    bool is_useful = false;

    if (item_clock_meet(&a->clock, turn->host_now)) {
        shorten_interval(a, turn, INTERVAL_ASKING_US);
    }
    if (!members_at(members, slot)->is_asked) {
        abilities_ask(a->abilities, a->membership, turn, slot);
    }

    for (uint32_t i = 0; i < ENTRIES_MAX && reader_left(&r) > 0; i++) {
        const uint8_t *id = reader_take(&r, ITEM_MESSAGE_ID_BYTES).data;
        is_useful |= on_announced_entry(a, turn, slot, id, reader_u8(&r));
    }

    if (m->kind == ITEM_MESSAGE_ANNOUNCE) {
        send_entries(a, turn, slot, ITEM_MESSAGE_ANSWER);
    }
    return is_useful;
}
