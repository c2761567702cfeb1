/* SPDX-License-Identifier: MIT
 *
 * Keeps the known items in an array sorted by id. It limits the items that we have only heard of, because any member can announce ids.
 */
#include "core/items/inventory.h"

#include "core/base/search.h"
#include "core/turn/outbox.h"

/* The most items that are known only from announcements. It must stay well below INVENTORY_MAX, or invented ids could fill the inventory; a
 * much lower limit would make a newcomer learn of items slowly. */
#define HEARD_MAX 1024

/* One member may announce this many of them. If this were near HEARD_MAX, a member that invents ids could keep real items out. */
#define HEARD_OF_ONE_MAX 128

/* An item that was only announced is forgotten after this long without another announcement. With much more, ids that nobody can serve
 * would keep real ones out for longer. */
#define HEARD_KEPT_US 30000000u

/* A dropped item is remembered for this long after its last announcement. With much less, the node would fetch it again when a member next
 * offers it. */
#define DROPPED_KEPT_US 3600000000u

/* An item that was dropped only for now is fetched again after RETRY_FIRST_US. Each failure doubles that pause, up to RETRY_DOUBLINGS
 * times. Shorter pauses would keep repeating a failing download, and longer ones would delay it after the cause is gone. */
#define RETRY_FIRST_US UINT64_C(2000000)
#define RETRY_DOUBLINGS 5

static const char id_digits[] = "0123456789abcdef";

static void remove_item(struct inventory *v, const struct hearsay_allocator *memory, uint32_t index)
{
    memory_free(memory, v->items[index]->stored);
    memory_free(memory, v->items[index]);
    v->count--;
    memmove(v->items + index, v->items + index + 1, (v->count - index) * sizeof(struct inventory_item *));
}

void inventory_deinit(struct inventory *v, const struct hearsay_allocator *memory)
{
    while (v->count > 0) {
        remove_item(v, memory, v->count - 1);
    }
}

static uint32_t index_of_id(const struct inventory *v, const uint8_t *id)
{
    uint32_t low = 0;
    LOWER_BOUND(low, v->count, memcmp(v->items[middle]->id, id, ITEM_MESSAGE_ID_BYTES) < 0);
    return low;
}

struct inventory_item *inventory_find(const struct inventory *v, const uint8_t *id)
{
    uint32_t index = index_of_id(v, id);
    return index < v->count && memcmp(v->items[index]->id, id, ITEM_MESSAGE_ID_BYTES) == 0 ? v->items[index] : NULL;
}

static bool make_room_for_item(struct inventory *v, struct turn *turn, uint32_t announcer)
{
    uint32_t heard = 0, heard_of_one = 0, oldest = INVENTORY_MAX;
    for (uint32_t i = 0; i < v->count; i++) {
        const struct inventory_item *item = v->items[i];
        if (item->state == INVENTORY_HEARD) {
            heard++;
            if (item->announcer == announcer) {
                heard_of_one++;
            }
        }
        if (item->state == INVENTORY_DROPPED && (oldest == INVENTORY_MAX || item->heard_at < v->items[oldest]->heard_at)) {
            oldest = i;
        }
    }

    if (announcer != MEMBERS_NONE && (heard >= HEARD_MAX || heard_of_one >= HEARD_OF_ONE_MAX)) {
        return false;
    }
    if (v->count == INVENTORY_MAX && oldest != INVENTORY_MAX) {
        remove_item(v, turn->memory, oldest);
    }
    return v->count < INVENTORY_MAX;
}

struct inventory_item *inventory_enter(struct inventory *v, struct turn *turn, const uint8_t *id, uint32_t announcer)
{
    struct inventory_item *item = make_room_for_item(v, turn, announcer) ? memory_zeros(turn->memory, sizeof *item) : NULL;
    if (item == NULL) {
        turn->counters->drop_items_full++;
        return NULL;
    }

    uint32_t index = index_of_id(v, id);
    memcpy(item->id, id, ITEM_MESSAGE_ID_BYTES);
    item->announcer = announcer;
    item->heard_at = item->progress_at = turn->now;

    memmove(v->items + index + 1, v->items + index, (v->count - index) * sizeof(struct inventory_item *));
    v->items[index] = item;
    v->count++;
    return item;
}

void inventory_sweep(struct inventory *v, struct turn *turn)
{
    for (uint32_t i = v->count; i-- > 0;) {
        const struct inventory_item *item = v->items[i];
        bool is_in_use = item->state == INVENTORY_ADDED || item->downloads > 0 || item->is_manifest_taken;
        if (!is_in_use && turn->now - item->heard_at > (item->state == INVENTORY_HEARD ? HEARD_KEPT_US : DROPPED_KEPT_US)) {
            remove_item(v, turn->memory, i);
        }
    }
}

bool inventory_add(struct inventory_item *item, struct turn *turn, uint32_t size, struct hearsay_bytes stored)
{
    uint32_t pieces = (size + HEARSAY_PIECE_BYTES - 1) / HEARSAY_PIECE_BYTES;
    size_t bitmap_bytes = pieces / 8 + 1;
    item->stored = memory_zeros(turn->memory, 2 * bitmap_bytes);
    if (item->stored == NULL) {
        return false;
    }

    item->taken = item->stored + bitmap_bytes;
    item->state = INVENTORY_ADDED;
    item->size = size;
    item->pieces = pieces;
    item->progress_at = turn->now;

    for (uint32_t piece = 0; piece < pieces && piece / 8 < stored.size; piece++) {
        bool is_stored = inventory_bit(stored.data, piece);
        inventory_set_bit(item->stored, piece, is_stored);
        if (is_stored) {
            item->stored_count++;
        }
    }
    memcpy(item->taken, item->stored, bitmap_bytes);
    return true;
}

void inventory_drop(struct inventory_item *item, struct turn *turn, bool is_for_now)
{
    struct inventory_item dropped = {.state = INVENTORY_DROPPED, .heard_at = turn->now, .announcer = MEMBERS_NONE};
    dropped.retry_at = is_for_now ? turn->now + (RETRY_FIRST_US << item->failures) : UINT64_MAX;
    dropped.failures = item->failures;
    if (dropped.failures < RETRY_DOUBLINGS) {
        dropped.failures++;
    }
    memcpy(dropped.id, item->id, sizeof dropped.id);

    memory_free(turn->memory, item->stored);
    *item = dropped;
}

void inventory_take(struct inventory_item *item, uint32_t piece, bool is_taken)
{
    if (piece == HEARSAY_PIECE_MANIFEST) {
        item->is_manifest_taken = is_taken;
    } else {
        inventory_set_bit(item->taken, piece, is_taken);
    }
}

bool inventory_piece_fits(const struct inventory_item *item, uint32_t piece, size_t size)
{
    if (piece == HEARSAY_PIECE_MANIFEST) {
        return size > 0 && size <= HEARSAY_MANIFEST_MAX;
    }
    return size == (piece + 1 < item->pieces ? HEARSAY_PIECE_BYTES : item->size - piece * HEARSAY_PIECE_BYTES);
}

void inventory_note_holder(struct inventory_item *item, struct inventory_holder holder)
{
    struct inventory_holder *oldest = item->holders;
    for (struct inventory_holder *h = item->holders; h < item->holders + INVENTORY_HOLDERS; h++) {
        if (h->until != 0 && h->slot == holder.slot) {
            h->until = max_u64(h->until, holder.until);
            h->from = max_u64(h->from, holder.from);
            return;
        }
        if (h->until < oldest->until) {
            oldest = h;
        }
    }

    *oldest = holder;
}

void inventory_note_sender(struct inventory_item *item, uint64_t member)
{
    for (uint32_t i = 0; i < INVENTORY_SENDERS; i++) {
        if (item->senders[i] == 0 || item->senders[i] == member) {
            item->senders[i] = member;
            return;
        }
    }
}

bool inventory_parse_id(const char *text, uint8_t id[ITEM_MESSAGE_ID_BYTES])
{
    if (bytes_of_string(text).size != HEARSAY_ITEM_ID_DIGITS) {
        return false;
    }

    for (size_t i = 0; i < ITEM_MESSAGE_ID_BYTES; i++) {
        const char *high = memchr(id_digits, text[2 * i], sizeof id_digits), *low = memchr(id_digits, text[2 * i + 1], sizeof id_digits);
        if (high == NULL || low == NULL) {
            return false;
        }
        id[i] = (uint8_t)((high - id_digits) << 4 | (low - id_digits));
    }
    return true;
}

bool inventory_notify(const struct inventory_item *item, struct turn *turn, struct hearsay_event event)
{
    char id[HEARSAY_ITEM_ID_DIGITS + 1] = {0};
    uint64_t lost = *turn->outbox->lost;
    for (size_t i = 0; i < ITEM_MESSAGE_ID_BYTES; i++) {
        id[2 * i] = id_digits[item->id[i] >> 4];
        id[2 * i + 1] = id_digits[item->id[i] & 15];
    }

    event.name = id;
    outbox_notify(turn->outbox, &event);
    return lost == *turn->outbox->lost;
}
