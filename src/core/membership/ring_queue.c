/* SPDX-License-Identifier: MIT
 *
 * Keeps messages in the order of their arrival, and packs them into datagrams.
 * Differs: memberlist has one queue for everything, the newest first, and fills packets with news of members before events.
 */
#include "core/membership/ring_queue.h"

#include "core/membership/recipient.h"
#include "core/wire/packet.h"

/* A message that has left within this time may travel again in the spare room of the next packet, in case it was lost. With much less, few
 * would get that second copy; with much more, packets would fill up with repeats. */
#define RECENT_US 20000U

static size_t memory_of_message(const struct ring_message *message)
{
    return (size_t)(message->bytes.data - (const uint8_t *)message) + message->bytes.size;
}

void ring_queue_deinit(struct ring_queue *q, const struct hearsay_allocator *memory)
{
    for (struct ring_message *message = q->first, *next; message != NULL; message = next) {
        next = message->next;
        memory_free(memory, message);
    }
}

struct ring_message *ring_queue_add(struct ring_queue *q, struct turn *turn, size_t head_size, struct hearsay_bytes message,
                                    const struct hearsay_address *from)
{
    struct ring_message *added = memory_zeros(turn->memory, head_size + message.size);
    if (added == NULL) {
        return NULL;
    }

    uint8_t *copy = (uint8_t *)added + head_size;
    bytes_copy(copy, message.data, message.size);
    added->bytes = bytes_of(copy, message.size);
    if (from != NULL) {
        added->from = *from;
    }

    added->previous = q->last;
    if (q->last == NULL) {
        q->first = added;
    } else {
        q->last->next = added;
    }
    q->last = added;
    q->count++;
    q->bytes += memory_of_message(added);
    return added;
}

void ring_queue_plan(struct ring_queue *q, struct turn *turn, uint64_t spacing_us)
{
    uint64_t at = q->sent_at + spacing_us;
    if (q->sent_at == 0 || at < turn->now) {
        at = turn->now;
    }

    bool is_first_to_wait = q->unsent == NULL;
    if (is_first_to_wait) {
        q->unsent = q->last;
    }
    if (!q->timer.is_armed || (is_first_to_wait && at < q->timer.at)) {
        timers_set(turn->timers, &q->timer, at);
    }
}

void ring_queue_drop(struct ring_queue *q, struct turn *turn, struct ring_message *message)
{
    if (message->previous == NULL) {
        q->first = message->next;
    } else {
        message->previous->next = message->next;
    }
    if (message->next == NULL) {
        q->last = message->previous;
    } else {
        message->next->previous = message->previous;
    }
    if (q->unsent == message) {
        q->unsent = message->next;
    }

    q->count--;
    q->bytes -= memory_of_message(message);
    memory_free(turn->memory, message);
}

/* ---- datagrams ---- */

struct ring_load ring_queue_load(struct ring_message *fresh, const struct membership *b, const struct turn *turn, uint64_t not_after,
                                 bool resends_recent)
{
    struct ring_load load = {fresh, fresh, fresh};
    size_t space = recipient_space(b, turn), size = 0;
    uint32_t parts = 1; /* the mark */
    for (; load.end != NULL && load.end->sent_at <= not_after && parts < PACKET_PARTS_MAX; load.end = load.end->next, parts++) {
        if (load.end != fresh && size + load.end->bytes.size + 2 > space) {
            break;
        }
        size += load.end->bytes.size + 2;
    }

    struct ring_message *recent = resends_recent ? fresh->previous : NULL;
    for (; recent != NULL && recent->sent_at + RECENT_US > turn->now && parts < PACKET_PARTS_MAX; recent = recent->previous, parts++) {
        size += recent->bytes.size + 2;
        if (size > space) {
            break;
        }
        load.first = recent;
    }
    return load;
}

static void reverse_parts(struct hearsay_bytes *parts, unsigned count)
{
    for (unsigned i = 0; i < count / 2; i++) {
        struct hearsay_bytes part = parts[i];
        parts[i] = parts[count - 1 - i];
        parts[count - 1 - i] = part;
    }
}

void ring_queue_send(const struct ring_load *load, const struct membership *b, struct turn *turn, uint32_t slot)
{
    struct hearsay_bytes parts[PACKET_PARTS_MAX];
    uint8_t mark[RECIPIENT_BYTES_MAX];
    const struct member *member = members_at(&b->members, slot);
    unsigned first = 0, count = 0;
    if (features_mark_recipient(turn->options)) {
        parts[first++] = recipient_write(b, slot, mark);
    }

    bool is_fresh = false, has_news = false;
    for (const struct ring_message *message = load->first; message != load->end; message = message->next) {
        is_fresh = is_fresh || message == load->fresh;
        if (!address_same_place(&message->from, &member->identity->address)) {
            parts[first + count++] = message->bytes;
            has_news = is_fresh;
        }
    }
    if (!has_news) {
        return;
    }

    if (member->abilities == 0) { /* memberlist queues the parts of a packet on a stack, and so handles the last one first */
        reverse_parts(parts + first, count);
    }
    members_send(&b->members, turn, slot, parts, first + count);
}

void ring_queue_mark_sent(struct ring_queue *q, const struct turn *turn, const struct ring_load *load)
{
    for (struct ring_message *message = load->fresh; message != load->end; message = message->next) {
        message->sent_at = turn->now;
    }

    q->unsent = load->end;
    q->sent_at = turn->now;
}
