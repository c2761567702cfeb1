/* SPDX-License-Identifier: MIT
 *
 * Admits the members that want an item, and paces the pieces that they get, so that serving items neither starves one member nor delays the
 * probes of the failure detector.
 */
#include "core/items/uploads.h"

#include "core/spread/links.h"

/* One item is served to at most this many members at a time, and others are told to try again. With many more, each would get pieces
 * slowly, and the item would take all upload slots. */
#define OF_ONE_ITEM 8

/* A member that already has more than this many uploads gets no further one, so that it cannot occupy all slots. A much lower limit would
 * refuse members that keep to the limit of that name in downloads.c. */
#define OF_ONE_MEMBER 4

/* One item is served to only this many members that pass nothing on before they have all of it. With more, each would finish later, and so
 * become a source later. */
#define DEAD_ENDS_MAX 2

#define SMALL_PIECES 2 /* DEAD_ENDS_MAX does not apply to items this small: sending takes no longer than refusing */

/* This many pieces may always be unacknowledged. With one, the link would idle during each ack; with many more, pings would wait behind
 * them on a slow link. */
#define WINDOW_LEAST 2

/* The window shrinks when an ack takes this much longer than 1.25 round trips. With much less, jitter would throttle the uploads; with much
 * more, pings would wait behind a long queue of pieces. */
#define QUEUE_TARGET_US 10000u

/* Pieces whose ack is this late no longer count against the shared window. With much more, one stalled member would keep the others
 * waiting; with much less, the window would no longer limit the queue. */
#define OVERDUE_US 100000u

/* The first estimate of an upload's round trip is capped at this. With a much higher cap, a member that answers late could hold the shared
 * window for long; with a much lower one, distant members would seem congested. */
#define ROUND_TRIP_MAX_US 400000u

/* An upload without requests for this long may lose its slot to another member. With much less, a member that only waits for our next piece
 * would lose it; with much more, idle members would keep others out. */
#define IDLE_US 3000000u

struct upload *uploads_find(struct uploads *s, uint32_t stream)
{
    for (struct upload *u = s->list; u < s->list + UPLOADS_MAX; u++) {
        if (u->item != NULL && u->stream == stream) {
            return u;
        }
    }
    return NULL;
}

void uploads_close(struct uploads *s, struct turn *turn, struct upload *u)
{
    links_close(turn, u->stream);
    u->item = NULL;
    s->count--;
}

void uploads_end_item(struct uploads *s, struct turn *turn, const struct inventory_item *item)
{
    for (struct upload *u = s->list; u < s->list + UPLOADS_MAX; u++) {
        if (u->item == item) {
            uploads_close(s, turn, u);
        }
    }
}

/* ---- admission ---- */

static uint32_t count_owed(const struct upload *u)
{
    return u->wanted_count + u->reading + u->unacked;
}

/* One piece may take long on a slow link, so an upload that is at work ends only if places are scarce. */
static bool is_stale_upload(const struct uploads *s, const struct upload *u, const struct turn *turn)
{
    if (count_owed(u) == 0) {
        return turn->now - u->active_at > IDLE_US;
    }
    return s->count > OF_ONE_MEMBER && turn->now - u->active_at > turn_ms(turn->options->stream_timeout_ms);
}

static bool refuse_as_busy(struct turn *turn, uint32_t stream)
{
    transfer_send(turn, stream, (struct item_message){.kind = ITEM_MESSAGE_BUSY});
    return false;
}

bool uploads_open(struct uploads *s, struct turn *turn, uint32_t stream, const struct identity *member, struct inventory_item *item)
{
    struct upload *unused = NULL;
    uint32_t of_item = 0, of_member = 0;
    for (struct upload *u = s->list; u < s->list + UPLOADS_MAX; u++) {
        bool is_replaced = u->item == item && u->member == member;
        if (u->item != NULL && (is_stale_upload(s, u, turn) || is_replaced)) {
            uploads_close(s, turn, u);
        }

        if (u->item == NULL) {
            unused = u;
        }
        if (u->item == item) {
            of_item++;
        }
        if (u->item != NULL && u->member == member) {
            of_member++;
        }
    }

    if (unused == NULL || of_item >= OF_ONE_ITEM || of_member > OF_ONE_MEMBER) {
        return refuse_as_busy(turn, stream);
    }

    *unused = (struct upload){.item = item, .member = member, .stream = stream, .active_at = turn->now};
    s->count++;
    transfer_send(turn, stream, (struct item_message){.kind = ITEM_MESSAGE_OFFER, .body = {item->stored, inventory_bitmap_bytes(item)}});
    return true;
}

/* Is the member late with its ack? Its pieces then leave the shared window, so that it does not keep the others waiting. */
static bool is_overdue(const struct upload *u, const struct turn *turn)
{
    return u->unacked > 0 && turn->now - u->sent_at[0] > u->round_trip_us + OVERDUE_US;
}

static bool admit_dead_end(const struct uploads *s, const struct turn *turn, struct upload *newcomer)
{
    uint32_t count = 0;
    for (const struct upload *u = s->list; u < s->list + UPLOADS_MAX; u++) {
        if (u->item == newcomer->item && u->is_dead_end && count_owed(u) > 0 && !is_overdue(u, turn)) {
            count++;
        }
    }

    newcomer->is_dead_end = true;
    return count < DEAD_ENDS_MAX || newcomer->item->pieces <= SMALL_PIECES;
}

/* ---- new pieces: an idle member hears of them at once, a busy one with its next piece ---- */

static void send_have(struct turn *turn, struct upload *u)
{
    if (u->news_size > 0) {
        transfer_send(turn, u->stream, (struct item_message){.kind = ITEM_MESSAGE_HAVE, .body = {u->news, u->news_size}});
        u->news_size = 0;
    }
}

void uploads_on_stored(struct uploads *s, struct turn *turn, const struct inventory_item *item, uint32_t piece)
{
    for (struct upload *u = s->list; u < s->list + UPLOADS_MAX; u++) {
        if (u->item != item) {
            continue;
        }

        bytes_put_u16(u->news + u->news_size, (uint16_t)piece);
        u->news_size += 2;
        if (u->news_size == sizeof u->news || count_owed(u) == 0) {
            send_have(turn, u);
        }
    }
}

/* ---- the window ---- */

static void read_next_piece(struct uploads *s, struct turn *turn, struct upload *u)
{
    struct transfer_job job = {.item = u->item, .stream = u->stream, .piece = u->wanted[0]};
    memmove(u->wanted, u->wanted + 1, --u->wanted_count * sizeof u->wanted[0]);
    u->reading++;
    if (!transfer_start_job(&s->reads, turn, job, bytes_of(NULL, 0))) {
        uploads_close(s, turn, u);
    }
}

/* Chooses the next upload with the fewest pieces under way, so that a distant member does not take the whole window. */
static struct upload *choose_upload(struct uploads *s, const struct turn *turn)
{
    struct upload *best = NULL;
    for (uint32_t i = 0; i < UPLOADS_MAX; i++) {
        struct upload *u = &s->list[(s->next + i) % UPLOADS_MAX];
        bool is_better = best == NULL || u->reading + u->unacked < best->reading + best->unacked;
        if (is_better && u->item != NULL && u->wanted_count > 0 && !is_overdue(u, turn) && links_have_room(turn, u->stream)) {
            best = u;
        }
    }
    return best;
}

void uploads_serve(struct uploads *s, struct turn *turn)
{
    uint32_t in_flight = s->reads.count;
    for (const struct upload *u = s->list; u < s->list + UPLOADS_MAX; u++) {
        if (u->item != NULL && !is_overdue(u, turn)) {
            in_flight += u->unacked;
        }
    }

    for (; in_flight < WINDOW_LEAST + s->extra_window; in_flight++) {
        struct upload *u = choose_upload(s, turn);
        if (u == NULL) {
            break;
        }
        s->next = (uint32_t)(u - s->list) + 1;
        read_next_piece(s, turn, u);
    }
}

void uploads_on_read(struct uploads *s, struct turn *turn, const struct transfer_job *job, struct hearsay_bytes bytes)
{
    struct upload *u = uploads_find(s, job->stream);
    if (u != NULL && inventory_piece_fits(u->item, job->piece, bytes.size)) {
        u->reading--;
        u->sent_at[u->unacked++] = turn->now;
        send_have(turn, u);
        transfer_send(turn, u->stream, (struct item_message){.kind = ITEM_MESSAGE_PIECE, .number = (uint16_t)job->piece, .body = bytes});
    } else if (u != NULL) {
        uploads_close(s, turn, u);
    }

    uploads_serve(s, turn);
}

static void on_piece_acked(struct uploads *s, const struct turn *turn, struct upload *u)
{
    uint64_t delay = turn->now - u->sent_at[0] + 1;
    memmove(u->sent_at, u->sent_at + 1, --u->unacked * sizeof u->sent_at[0]);
    u->active_at = turn->now;
    u->round_trip_us = min_u64(u->round_trip_us, delay);

    if (delay > u->round_trip_us + u->round_trip_us / 4 + QUEUE_TARGET_US) {
        s->extra_window = s->extra_window * 3 / 4;
    } else if (u->wanted_count > 0 && WINDOW_LEAST + s->extra_window < TRANSFER_REQUESTS_MAX) {
        s->extra_window++;
    }
}

/* Queues a requested piece. Returns false if we lack it, or if the member asks for too many: at once, or more in all than the item has. */
static bool queue_request(struct upload *u, uint16_t piece)
{
    bool is_stored = piece == HEARSAY_PIECE_MANIFEST || (piece < u->item->pieces && inventory_bit(u->item->stored, piece));
    if (!is_stored || count_owed(u) == TRANSFER_REQUESTS_MAX || u->requests > u->item->pieces) {
        return false;
    }

    u->requests++;
    u->wanted[u->wanted_count++] = piece;
    return true;
}

bool uploads_on_want(struct uploads *s, struct turn *turn, struct upload *u, const struct item_message *m)
{
    if (u->round_trip_us == 0) {
        u->round_trip_us = turn->now - u->active_at < ROUND_TRIP_MAX_US ? turn->now - u->active_at + 1 : ROUND_TRIP_MAX_US;
    } else if ((m->number & ITEM_MESSAGE_ACKS) != 0 && u->unacked > 0) {
        on_piece_acked(s, turn, u);
    }

    if ((m->number & ITEM_MESSAGE_WITHHOLDS) != 0 && !u->is_dead_end && !admit_dead_end(s, turn, u)) {
        return refuse_as_busy(turn, u->stream);
    }

    for (struct reader r = reader_of(m->body); reader_left(&r) > 0;) {
        if (!queue_request(u, reader_u16(&r))) {
            turn->counters->drop_malformed++;
            return false;
        }
    }

    if (count_owed(u) == 0) {
        send_have(turn, u);
    }
    uploads_serve(s, turn);
    return true;
}
