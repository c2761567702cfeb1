/* SPDX-License-Identifier: MIT
 *
 * Chooses the holders from which this node fetches an item, and the pieces that it requests from each. It replaces slow holders and blames
 * those that send wrong bytes, so that no single member can hold up an item.
 */
#include "core/items/downloads.h"

#include "core/spread/links.h"

/* One item is fetched from at most this many holders at a time. With fewer, a slow holder would weigh more; with more, one item would
 * occupy the upload slots that other members need. */
#define OF_ONE_ITEM 5

/* At most this many downloads come from one member, so that a slow member cannot occupy all of ours. It must not exceed the limit of that
 * name in uploads.c, or the holder would refuse the rest. */
#define OF_ONE_MEMBER 4

/* This many download slots are reserved for items that have none yet. Without them, large items could keep a small one waiting; with many
 * more, few items could use several holders. */
#define KEPT_FOR_OTHER_ITEMS 3

/* The rarest piece is chosen among about this many candidates. With far fewer, the choice would be nearly random; with many more, each
 * request for a large item would cost more time. */
#define PIECES_COMPARED 32

#define PIECE_NONE UINT32_MAX

/* An item without progress for this long gets another download, even from another site. With much less, a short delay would cause traffic
 * between sites; with much more, a stuck holder would hold the item up. */
#define STALLED_US 1000000u

/* After this long, an idle or very slow download gives way to a better one. With much less, a short hiccup would cost a good holder its
 * connection; with much more, a slow holder would block its pieces. */
#define PATIENCE_US 2000000u

/* A download is closed if it has waited this many times as long as an idle one needs for a piece. A lower factor would punish ordinary
 * differences in speed, and a higher one would let a slow holder delay the item. */
#define SLOWER_TIMES 4

/* A holder that answers "busy" is asked again after this long. Much sooner would flood it with connections, and much later would leave its
 * free slots unused. */
#define BUSY_US 200000u

struct download *downloads_find(struct downloads *s, uint32_t stream)
{
    for (struct download *d = s->list; d < s->list + DOWNLOADS_MAX; d++) {
        if (d->item != NULL && d->stream == stream) {
            return d;
        }
    }
    return NULL;
}

void downloads_close(struct downloads *s, struct turn *turn, struct download *d)
{
    links_close(turn, d->stream);
    for (uint32_t i = 0; i < d->asked_count; i++) {
        inventory_take(d->item, d->asked[i], false);
    }

    d->item->downloads--;
    d->item = NULL;
    s->count--;
}

void downloads_end_item(struct downloads *s, struct turn *turn, const struct inventory_item *item)
{
    for (struct download *d = s->list; d < s->list + DOWNLOADS_MAX; d++) {
        if (d->item == item) {
            downloads_close(s, turn, d);
        }
    }
}

/* ---- choosing pieces ---- */

static uint32_t count_offers(const struct downloads *s, const struct inventory_item *item, uint32_t piece)
{
    uint32_t count = 0;
    for (const struct download *d = s->list; d < s->list + DOWNLOADS_MAX; d++) {
        if (d->item == item && inventory_bit(d->offered, piece)) {
            count++;
        }
    }
    return count;
}

/* Returns the rarest of the next useful pieces after a random start. Chance decides among equally rare ones. */
static uint32_t choose_piece(const struct downloads *s, struct turn *turn, const struct download *d)
{
    const struct inventory_item *item = d->item;
    if (item->state == INVENTORY_HEARD) {
        return item->is_manifest_taken ? PIECE_NONE : HEARSAY_PIECE_MANIFEST;
    }

    uint32_t bytes = inventory_bitmap_bytes(item), at = (uint32_t)rng_below(turn->rng, bytes), best = PIECE_NONE, compared = 0;
    uint64_t best_rank = UINT64_MAX;
    for (uint32_t i = 0; i < bytes && compared < PIECES_COMPARED; i++, at = at + 1 == bytes ? 0 : at + 1) {
        for (uint32_t useful = d->offered[at] & ~item->taken[at], piece = at * 8; useful != 0 && piece < item->pieces;
             useful >>= 1, piece++) {
            if ((useful & 1) == 0) {
                continue;
            }

            uint64_t rank = (uint64_t)count_offers(s, item, piece) << 32 | rng_next(turn->rng) >> 32;
            compared++;
            if (rank < best_rank) {
                best_rank = rank;
                best = piece;
            }
        }
    }
    return best;
}

/* Pieces that wait for the disk count as requests, so a slow disk slows the download. */
static bool may_request(const struct downloads *s, const struct download *d)
{
    bool has_share = d->asked_count < 2 || d->asked_count * s->count < TRANSFER_REQUESTS_MAX;
    return has_share && d->asked_count + s->writes.count < TRANSFER_REQUESTS_MAX;
}

static void request_pieces(struct downloads *s, struct turn *turn, struct download *d, bool acks)
{
    uint8_t numbers[2 * TRANSFER_REQUESTS_MAX];
    struct writer w = writer_of(numbers, sizeof numbers);
    while (may_request(s, d)) {
        uint32_t piece = choose_piece(s, turn, d);
        if (piece == PIECE_NONE) {
            break;
        }

        if (d->asked_count == 0) {
            d->since = turn->now;
        }
        d->asked[d->asked_count++] = (uint16_t)piece;
        inventory_take(d->item, piece, true);
        writer_u16(&w, (uint16_t)piece);
    }

    if (acks || w.size > 0) {
        uint16_t flags = (uint16_t)((acks ? ITEM_MESSAGE_ACKS : 0) | (d->item->is_withheld ? ITEM_MESSAGE_WITHHOLDS : 0));
        transfer_send(turn, d->stream, (struct item_message){.kind = ITEM_MESSAGE_WANT, .number = flags, .body = writer_bytes(&w)});
    }
}

void downloads_request(struct downloads *s, struct turn *turn)
{
    for (struct download *d = s->list; d < s->list + DOWNLOADS_MAX; d++) {
        if (d->item != NULL && d->has_offer) {
            request_pieces(s, turn, d, false);
        }
    }
}

/* ---- messages from holders ---- */

static void acknowledge(struct downloads *s, struct turn *turn, struct download *d)
{
    d->gap_us = turn->now - d->since;
    d->since = turn->now;
    request_pieces(s, turn, d, true);
}

static void blame_sender(struct downloads *s, struct turn *turn, uint64_t member)
{
    turn->counters->drop_piece_bad++;
    reputation_strike(s->reputation, turn, member, REPUTATION_WRONG_BYTES);
}

static bool on_piece(struct downloads *s, struct turn *turn, struct download *d, const struct item_message *m)
{
    uint32_t i = 0;
    while (i < d->asked_count && d->asked[i] != m->number) {
        i++;
    }
    if (i == d->asked_count || !inventory_piece_fits(d->item, m->number, m->body.size)) {
        blame_sender(s, turn, d->member);
        return false;
    }

    struct transfer_job job = {.item = d->item, .sender = d->member, .stream = d->stream, .piece = m->number};
    if (!transfer_start_job(&s->writes, turn, job, m->body)) {
        return false;
    }

    inventory_note_sender(d->item, d->member);
    d->asked[i] = d->asked[--d->asked_count];
    acknowledge(s, turn, d);
    return true;
}

bool downloads_on_message(struct downloads *s, struct turn *turn, struct download *d, const struct item_message *m)
{
    if (m->kind == ITEM_MESSAGE_BUSY) {
        d->holder.from = turn->now + BUSY_US;
        inventory_note_holder(d->item, d->holder);
        return false;
    }
    if (m->kind == ITEM_MESSAGE_PIECE) {
        return on_piece(s, turn, d, m);
    }

    if (m->kind == ITEM_MESSAGE_OFFER && !d->has_offer) {
        d->has_offer = true;
        bytes_copy(d->offered, m->body.data, m->body.size);
        acknowledge(s, turn, d);
    } else if (m->kind == ITEM_MESSAGE_HAVE && d->has_offer) {
        for (struct reader r = reader_of(m->body); reader_left(&r) > 0;) {
            inventory_set_bit(d->offered, reader_u16(&r) % (8u * ITEM_MESSAGE_BITMAP_MAX), true);
        }
        request_pieces(s, turn, d, false);
    } else {
        turn->counters->drop_unknown_type++;
    }
    return true;
}

void downloads_on_wrong_piece(struct downloads *s, struct turn *turn, const struct transfer_job *job)
{
    struct download *d = downloads_find(s, job->stream);
    blame_sender(s, turn, job->sender);
    inventory_take(job->item, job->piece, false);
    job->item->progress_at = turn->now; /* the wait starts anew, so that trusted members are asked first again */
    if (d != NULL) {
        downloads_close(s, turn, d);
    }
}

/* ---- choosing holders ---- */

static bool may_ask_holder(const struct downloads *s, const struct turn *turn, const struct inventory_item *item,
                           const struct inventory_holder *h)
{
    if (turn->now < h->from || turn->now >= h->until) {
        return false;
    }

    uint64_t member = reputation_key(s->members, h->slot);
    uint32_t links = 0;
    for (const struct download *d = s->list; d < s->list + DOWNLOADS_MAX; d++) {
        if (d->item == NULL || d->member != member) {
            continue;
        }
        links++;
        if (d->item == item || links == OF_ONE_MEMBER) {
            return false;
        }
    }

    bool is_last_resort = turn->now - item->progress_at >= REPUTATION_WAIT_US && s->count < DOWNLOADS_MAX - KEPT_FOR_OTHER_ITEMS;
    return member != 0 && members_at(s->members, h->slot)->state == MESSAGE_STATE_ALIVE &&
           (is_last_resort || !reputation_is_bad(s->reputation, turn, member));
}

/* Is a holder in our own site known, or serving us? */
static bool has_near_holder(const struct downloads *s, const struct turn *turn, const struct inventory_item *item)
{
    for (const struct download *d = s->list; d < s->list + DOWNLOADS_MAX; d++) {
        if (d->item == item && members_is_living(s->members, d->holder.slot) && site_map_is_near(s->sites, s->members, d->holder.slot)) {
            return true;
        }
    }

    for (const struct inventory_holder *h = item->holders; h < item->holders + INVENTORY_HOLDERS; h++) {
        if (h->until > turn->now && members_is_living(s->members, h->slot) && site_map_is_near(s->sites, s->members, h->slot)) {
            return true;
        }
    }
    return false;
}

/*
 * Chooses a holder at random, so that announcing more often gains a member nothing. Other sites serve only while our own site has no
 * holder, or the item is stalled.
 */
static struct inventory_holder *choose_holder(const struct downloads *s, struct turn *turn, struct inventory_item *item)
{
    uint64_t first = rng_below(turn->rng, INVENTORY_HOLDERS);
    bool stays_near = s->sites->tag != 0 && turn->now - item->progress_at < STALLED_US && has_near_holder(s, turn, item);
    for (uint32_t i = 0; i < INVENTORY_HOLDERS; i++) {
        struct inventory_holder *h = &item->holders[(first + i) % INVENTORY_HOLDERS];
        if (may_ask_holder(s, turn, item, h) && (!stays_near || site_map_is_near(s->sites, s->members, h->slot))) {
            return h;
        }
    }
    return NULL;
}

/* Should the item get another download? It may have one for each missing piece, and one more for each STALLED_US without progress. */
static bool needs_download(const struct downloads *s, const struct turn *turn, const struct inventory_item *item)
{
    uint64_t useful = inventory_missing(item) + (turn->now - item->progress_at) / STALLED_US;
    if (item->downloads >= useful || item->downloads >= OF_ONE_ITEM) {
        return false;
    }

    uint32_t reserved = item->downloads > 0 ? KEPT_FOR_OTHER_ITEMS : 0;
    return s->count + reserved < DOWNLOADS_MAX;
}

static void open_downloads(struct downloads *s, struct turn *turn, struct inventory_item *item)
{
    for (struct download *d = s->list; d < s->list + DOWNLOADS_MAX && needs_download(s, turn, item); d++) {
        if (d->item != NULL) {
            continue;
        }

        struct inventory_holder *h = choose_holder(s, turn, item);
        uint32_t stream = h == NULL ? 0 : links_open(turn, ITEM_MESSAGE_TYPE, members_at(s->members, h->slot)->identity);
        if (stream == 0) {
            return;
        }

        *d = (struct download){
            .item = item, .holder = *h, .member = reputation_key(s->members, h->slot), .stream = stream, .since = turn->now};
        h->until = 0;
        item->downloads++;
        s->count++;
    }
}

static bool is_idle_download(const struct download *d)
{
    return d->has_offer && d->asked_count == 0;
}

/* Could an idle download deliver the piece that `slow` waits for much sooner? */
static bool is_overtaken(const struct downloads *s, const struct download *slow, uint64_t waited)
{
    for (const struct download *d = s->list; d < s->list + DOWNLOADS_MAX && slow->asked_count > 0; d++) {
        bool is_much_faster = d->item == slow->item && is_idle_download(d) && waited > SLOWER_TIMES * d->gap_us;
        if (is_much_faster && (slow->asked[0] == HEARSAY_PIECE_MANIFEST || inventory_bit(d->offered, slow->asked[0]))) {
            return true;
        }
    }
    return false;
}

static void review_download(struct downloads *s, struct turn *turn, struct download *d)
{
    uint64_t waited = turn->now - d->since, timeout = turn_ms(turn->options->stream_timeout_ms);
    if (is_idle_download(d)) {
        bool is_replaceable = s->count == DOWNLOADS_MAX || choose_holder(s, turn, d->item) != NULL;
        if (waited > (is_replaceable ? PATIENCE_US : timeout)) {
            downloads_close(s, turn, d);
        }
    } else if (turn->now > links_deadline(turn, d->stream, d->since, 2 * timeout) || (waited > PATIENCE_US && is_overtaken(s, d, waited))) {
        reputation_strike(s->reputation, turn, d->member, REPUTATION_SLOW);
        downloads_close(s, turn, d);
    }
}

static bool has_holder(const struct inventory_item *item, const struct turn *turn)
{
    for (uint32_t i = 0; i < INVENTORY_HOLDERS; i++) {
        if (item->holders[i].until > turn->now) {
            return true;
        }
    }
    return false;
}

bool downloads_review(struct downloads *s, struct turn *turn, const struct inventory *inventory)
{
    bool is_waiting = false;
    for (struct download *d = s->list; d < s->list + DOWNLOADS_MAX; d++) {
        if (d->item != NULL) {
            review_download(s, turn, d);
        }
    }

    uint32_t first = (uint32_t)rng_below(turn->rng, inventory->count);
    for (uint32_t i = 0; i < inventory->count; i++) {
        struct inventory_item *item = inventory->items[(first + i) % inventory->count];
        if (inventory_missing(item) > 0 && has_holder(item, turn)) {
            open_downloads(s, turn, item);
            is_waiting = true;
        }
    }

    downloads_request(s, turn);
    return is_waiting || s->count > 0;
}
