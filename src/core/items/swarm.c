/* SPDX-License-Identifier: MIT
 *
 * Connects the announcer, the downloads and the uploads to the network and the host, so that the node deals with one part only. It checks
 * that each sender is a living member, and keeps the three in step when an item is added, completed or dropped.
 */
#include "core/items/swarm.h"

#include "core/spread/links.h"

/* While transfers are under way, the node looks this often for stalled ones and for new ones to start. A much shorter interval would wake
 * it needlessly, and a much longer one would leave slots idle. */
#define REVIEW_US 50000u

/* After news or the end of a transfer, the review follows this soon, so that changes that come together share one. A much longer wait would
 * delay an item at every hop. */
#define REVIEW_SOON_US 500u

static void review_within(struct swarm *s, struct turn *turn, uint64_t delay_us)
{
    if (!s->review.is_armed || s->review.at > turn->now + delay_us) {
        timers_set(turn->timers, &s->review, turn->now + delay_us);
    }
}

void swarm_on_timer(struct swarm *s, struct turn *turn, const struct timer *timer)
{
    if (timer != &s->review) {
        announcer_on_round(&s->announcer, turn);
        return;
    }

    uploads_serve(&s->uploads, turn);
    if (downloads_review(&s->downloads, turn, &s->inventory) || s->uploads.count > 0) {
        review_within(s, turn, REVIEW_US);
    }
}

/* ---- the network ---- */

static bool read_item_message(struct turn *turn, struct hearsay_bytes bytes, struct item_message *m)
{
    bool is_good = item_message_decode(bytes, m);
    turn->counters->item_bytes_in += bytes.size;
    if (!is_good) {
        turn->counters->drop_malformed++;
    }
    return is_good;
}

/* Returns the slot of the living member of this name if the message comes from its host, and otherwise MEMBERS_NONE. */
static uint32_t find_item_sender(const struct swarm *s, struct turn *turn, struct hearsay_bytes name, const struct hearsay_address *from)
{
    uint32_t slot = s == NULL ? MEMBERS_NONE : members_find(s->members, name);
    bool is_other_alive = slot != MEMBERS_NONE && slot != s->members->self && members_at(s->members, slot)->state == MESSAGE_STATE_ALIVE;
    if (!is_other_alive || !address_same_host(members_address(s->members, slot), from)) {
        turn->counters->drop_store_stranger++;
        return MEMBERS_NONE;
    }
    return slot;
}

void swarm_on_packet(struct swarm *s, struct turn *turn, struct hearsay_bytes message, const struct hearsay_address *from)
{
    struct item_message m;
    uint32_t slot = read_item_message(turn, message, &m) ? find_item_sender(s, turn, m.name, from) : MEMBERS_NONE;
    if (slot == MEMBERS_NONE) {
        return;
    }

    if (m.kind != ITEM_MESSAGE_ANNOUNCE && m.kind != ITEM_MESSAGE_ANSWER) {
        turn->counters->drop_unknown_type++;
    } else if (announcer_on_message(&s->announcer, turn, slot, &m)) {
        review_within(s, turn, REVIEW_SOON_US);
    }
}

static bool on_item_open(struct swarm *s, struct turn *turn, uint32_t stream, const struct identity **who,
                         const struct hearsay_address *from, const struct item_message *m)
{
    uint32_t slot = find_item_sender(s, turn, m->name, from);
    struct inventory_item *item = inventory_find(&s->inventory, m->body.data);
    if (slot == MEMBERS_NONE || item == NULL || !inventory_is_offered(item)) {
        return false;
    }

    *who = pool_hold(members_at(s->members, slot)->identity);
    review_within(s, turn, REVIEW_US);
    return uploads_open(&s->uploads, turn, stream, *who, item);
}

static bool on_item_frame(void *context, struct turn *turn, uint32_t stream, const struct identity **who,
                          const struct hearsay_address *from, struct hearsay_bytes message)
{
    struct swarm *s = context;
    struct download *download = downloads_find(&s->downloads, stream);
    struct upload *upload = uploads_find(&s->uploads, stream);
    struct item_message m;
    if (!read_item_message(turn, message, &m)) {
        return false;
    }

    if (download != NULL) {
        return downloads_on_message(&s->downloads, turn, download, &m);
    }
    if (upload == NULL) {
        return m.kind == ITEM_MESSAGE_OPEN && *who == NULL && on_item_open(s, turn, stream, who, from, &m);
    }
    if (m.kind != ITEM_MESSAGE_WANT) {
        turn->counters->drop_unknown_type++;
        return true;
    }
    return uploads_on_want(&s->uploads, turn, upload, &m);
}

static void on_item_link_connected(void *context, struct turn *turn, uint32_t stream)
{
    struct swarm *s = context;
    const struct download *d = downloads_find(&s->downloads, stream);
    struct hearsay_bytes self = bytes_of_string(members_name(s->members, s->members->self));
    if (d != NULL) {
        transfer_send(turn, stream, (struct item_message){ITEM_MESSAGE_OPEN, .name = self, .body = {d->item->id, sizeof d->item->id}});
    }
}

static void on_item_link_closed(void *context, struct turn *turn, uint32_t stream)
{
    struct swarm *s = context;
    struct download *download = downloads_find(&s->downloads, stream);
    struct upload *upload = uploads_find(&s->uploads, stream);
    if (download != NULL) {
        downloads_close(&s->downloads, turn, download);
    } else if (upload != NULL) {
        uploads_close(&s->uploads, turn, upload);
    }
    review_within(s, turn, REVIEW_SOON_US);
}

struct swarm *swarm_create(struct turn *turn, struct membership *membership, struct abilities *abilities, struct reputation *reputation)
{
    struct swarm *s = memory_zeros(turn->memory, sizeof *s);
    if (s == NULL) {
        return NULL;
    }

    s->downloads.members = s->members = &membership->members;
    s->downloads.sites = &membership->sites;
    s->downloads.reputation = s->reputation = reputation;
    s->announcer = (struct announcer){.membership = membership, .abilities = abilities, .inventory = &s->inventory};
    s->review.kind = TIMER_SWARM;

    announcer_start(&s->announcer, turn);
    links_listen(turn, &(struct link_listener){.type = ITEM_MESSAGE_TYPE,
                                               .context = s,
                                               .on_connected = on_item_link_connected,
                                               .on_frame = on_item_frame,
                                               .on_closed = on_item_link_closed});
    return s;
}

void swarm_destroy(struct swarm *s, const struct hearsay_allocator *memory)
{
    if (s != NULL) {
        inventory_deinit(&s->inventory, memory);
        memory_free(memory, s);
    }
}

/* ---- the host ---- */

struct inventory_item *swarm_find(const struct swarm *s, const char *text)
{
    uint8_t id[ITEM_MESSAGE_ID_BYTES];
    return s != NULL && inventory_parse_id(text, id) ? inventory_find(&s->inventory, id) : NULL;
}

bool swarm_has_items(const struct swarm *s)
{
    return s != NULL && s->inventory.count > 0;
}

hearsay_err swarm_why_not_found(const struct swarm *s)
{
    return s == NULL ? HEARSAY_ERR_ITEMS_OFF : HEARSAY_ERR_UNKNOWN_ITEM;
}

static void drop_item(struct swarm *s, struct turn *turn, struct inventory_item *item, bool is_for_now)
{
    downloads_end_item(&s->downloads, turn, item);
    uploads_end_item(&s->uploads, turn, item);
    transfer_forget_item(&s->downloads.writes, item);
    transfer_forget_item(&s->uploads.reads, item);
    inventory_drop(item, turn, is_for_now);
    review_within(s, turn, REVIEW_SOON_US);
}

static void finish_if_whole(struct swarm *s, struct turn *turn, struct inventory_item *item)
{
    if (inventory_missing(item) > 0) {
        return;
    }

    downloads_end_item(&s->downloads, turn, item);
    review_within(s, turn, REVIEW_SOON_US);
    if (!inventory_notify(item, turn, (struct hearsay_event){.type = HEARSAY_PIECES_WHOLE})) {
        drop_item(s, turn, item, true); /* the host will add it again */
    }
}

hearsay_err swarm_add(struct swarm *s, struct turn *turn, const char *id, uint32_t size, struct hearsay_bytes stored, bool is_withheld)
{
    uint8_t bytes[ITEM_MESSAGE_ID_BYTES];
    if (s == NULL || !inventory_parse_id(id, bytes)) {
        return swarm_why_not_found(s);
    }

    struct inventory_item *item = inventory_find(&s->inventory, bytes);
    if (item != NULL && item->state == INVENTORY_ADDED) {
        return HEARSAY_OK;
    }
    if (item == NULL) {
        item = inventory_enter(&s->inventory, turn, bytes, MEMBERS_NONE);
    }
    if (item == NULL || !inventory_add(item, turn, size, stored)) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    item->is_withheld = is_withheld;
    announcer_on_news(&s->announcer, turn, item);
    review_within(s, turn, REVIEW_SOON_US);
    finish_if_whole(s, turn, item);
    return HEARSAY_OK;
}

hearsay_err swarm_accept(struct swarm *s, struct turn *turn, const char *id)
{
    struct inventory_item *item = swarm_find(s, id);
    if (item == NULL || item->state != INVENTORY_ADDED) {
        return swarm_why_not_found(s);
    }

    for (uint32_t i = 0; i < INVENTORY_SENDERS && item->senders[i] != 0; i++) {
        reputation_credit(s->reputation, item->senders[i]);
        item->senders[i] = 0;
    }

    if (item->is_withheld) {
        item->is_withheld = false;
        announcer_on_news(&s->announcer, turn, item);
    }
    return HEARSAY_OK;
}

hearsay_err swarm_drop(struct swarm *s, struct turn *turn, const char *id, enum hearsay_drop why)
{
    struct inventory_item *item = swarm_find(s, id);
    if (item == NULL) {
        return swarm_why_not_found(s);
    }

    if (why == HEARSAY_DROP_INVALID) {
        for (uint32_t i = 0; i < INVENTORY_SENDERS && item->senders[i] != 0; i++) {
            reputation_strike(s->reputation, turn, item->senders[i], REPUTATION_INVALID);
        }
        turn->counters->items_rejected++;
    }
    drop_item(s, turn, item, why == HEARSAY_DROP_FOR_NOW);
    return HEARSAY_OK;
}

static void on_piece_written(struct swarm *s, struct turn *turn, const struct transfer_job *job, bool is_ok)
{
    struct inventory_item *item = job->item;
    if (!is_ok) {
        downloads_on_wrong_piece(&s->downloads, turn, job);
    } else if (item->state == INVENTORY_HEARD) { /* the host could not add it */
        drop_item(s, turn, item, true);
    } else if (job->piece != HEARSAY_PIECE_MANIFEST) {
        inventory_set_bit(item->stored, job->piece, true);
        item->stored_count++;
        item->progress_at = turn->now;
        uploads_on_stored(&s->uploads, turn, item, job->piece);
        finish_if_whole(s, turn, item);
    }
}

hearsay_err swarm_piece_done(struct swarm *s, struct turn *turn, uint32_t ticket, bool is_ok, struct hearsay_bytes bytes)
{
    struct transfer_job job;
    if (s != NULL && transfer_end_job(&s->uploads.reads, ticket, &job)) {
        uploads_on_read(&s->uploads, turn, &job, is_ok ? bytes : bytes_of(NULL, 0));
    } else if (s != NULL && transfer_end_job(&s->downloads.writes, ticket, &job)) {
        if (job.item != NULL) {
            on_piece_written(s, turn, &job, is_ok);
        }
        downloads_request(&s->downloads, turn);
    } else {
        return swarm_why_not_found(s);
    }

    if (job.item != NULL) {
        announcer_on_traffic(&s->announcer, turn, job.item);
    }
    return HEARSAY_OK;
}
