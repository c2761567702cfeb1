/* SPDX-License-Identifier: MIT
 *
 * Chooses the members to feed, keeps a stream to each, and sends them frames of writes as fast as the pace and their links allow.
 */
#include "core/replication/gossip/feeds.h"

#include "core/replication/talk.h"

/* Open feeds check this often who their successors are. Much less often would keep a burst flowing to a member that has gone, and much more
 * often would walk the rings needlessly. */
#define FEED_TEND_US 100000U

/* A feed that could not send for FEED_STALLED_US is in trouble, and for FEED_TROUBLE_US writes then leave in datagrams too. Noticing that
 * later would keep writes waiting behind a stuck feed; a much longer trouble would keep sending them twice. */
#define FEED_STALLED_US 500000U
#define FEED_TROUBLE_US 5000000U

/* A feed that was closed connects again after this long. A receiver closes it when its disk lags, so much sooner would give that disk no
 * rest; much later would leave more writes to repair. */
#define FEED_RETRY_US 1000000U

/* Feeds close after this long without a burst. With much less, each short gap in an import would cost new connections; with much more,
 * unused streams would stay open. */
#define FEED_IDLE_US 2000000U

/* A feed that has only offered values stays connected for this long, because a member that cannot dial us asks for them on it. With much
 * less, it would close before the questions arrive over a slow link. */
#define FEED_LINGER_US 20000000U

/* With a streams_max below this, feeds carry values of medium size whole instead of offering them. Fetches and lingering feeds would
 * otherwise take all streams, and delay large values by many seconds. */
#define FEED_FEW_STREAMS 8

/* A feed skips a write of this age, because repair sees it by then and sends it only where it is missing. With much less, a slow feed would
 * leave most of a burst to repair; with much more, both would send it. */
#define FEED_STALE_MS 10000

/* After this many frames, probes and other work get their turn. With many more, a burst would delay them. */
#define FEED_FRAMES_AT_ONCE 8

/* The index is prefetched for the write this many places ahead. Without that lead, each lookup would wait for memory. */
#define FEED_FETCH_AHEAD 4

/* The node looks this far along both rings for a group that only its successor feeds. The rings hardly ever agree on a larger group by
 * chance; with a much lower limit, a burst could stall behind one silent member. */
#define FEED_GROUP_MAX 32

void feeds_init(struct feeds *f, struct exchange *exchange, struct write_queue *queue)
{
    *f = (struct feeds){.exchange = exchange, .queue = queue, .timer.kind = TIMER_FEEDS};
    for (unsigned i = 0; i < FEEDS; i++) {
        f->list[i].peer = PEERS_NONE;
    }
}

/* ---- whom to feed ---- */

static bool can_be_fed(const struct members *m, uint32_t slot, const void *unused)
{
    return members_is_other_alive(m, slot, unused) && members_at(m, slot)->can_store;
}

/* Returns the next holder of the store after this member on the ring, or MEMBERS_NONE if the ring comes back to this node first. */
static uint32_t next_holder(const struct membership *b, unsigned ring, uint32_t after)
{
    struct ring_member found = {0, MEMBERS_NONE};
    (void)rings_walk(b, ring, rings_distance(b, ring, after), can_be_fed, NULL, &found, 1);
    return found.slot;
}

/* Do both rings lead from our successor into the same group of holders, without this node? Only the successor feeds that group then. */
static bool is_sole_way(const struct membership *b, uint32_t successor)
{
    struct ring_member one[FEED_GROUP_MAX], other[FEED_GROUP_MAX];
    uint32_t count = rings_walk(b, 0, rings_distance(b, 0, successor), can_be_fed, NULL, one, FEED_GROUP_MAX);
    count = rings_walk(b, 1, rings_distance(b, 1, successor), can_be_fed, NULL, other, count);

    uint64_t furthest = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t distance = rings_distance(b, 0, other[i].slot);
        furthest = distance > furthest ? distance : furthest;
        if (furthest == one[i].distance) {
            return true;
        }
    }
    return false;
}

/* One slow or silent member must cut nobody off. If our successor is the only way to some holders, we feed the first of them too. */
static void find_fed_members(const struct membership *b, uint32_t slots[FEEDS])
{
    uint32_t first = next_holder(b, 0, b->members.self), second = next_holder(b, 1, b->members.self);
    uint32_t beyond = first == MEMBERS_NONE ? MEMBERS_NONE : next_holder(b, 0, first);
    bool lacks_feeder = beyond != MEMBERS_NONE && beyond != second && (second == first || is_sole_way(b, first));

    slots[0] = first;
    slots[1] = second == first ? MEMBERS_NONE : second;
    slots[2] = lacks_feeder ? beyond : MEMBERS_NONE;
}

static void aim_feed(struct feed *feed, struct turn *turn, uint32_t peer)
{
    if (feed->peer == peer) {
        return;
    }
    if (feed->stream != 0) {
        links_close(turn, feed->stream);
    }
    *feed = (struct feed){.peer = peer, .next = feed->next, .moved_at = turn->now};
}

static void aim_feeds(struct feeds *f, struct turn *turn)
{
    uint32_t slots[FEEDS];
    find_fed_members(f->exchange->membership, slots);
    for (unsigned i = 0; i < FEEDS; i++) {
        aim_feed(&f->list[i], turn, slots[i] == MEMBERS_NONE ? PEERS_NONE : exchange_peer_of(f->exchange, turn, slots[i]));
    }
    f->tended_at = turn->now;
}

/* ---- sending ---- */

static bool is_behind(const struct feeds *f, const struct feed *feed)
{
    return feed->next < f->queue->owed;
}

static bool needs_write(const struct feed *feed, const struct turn *turn, const struct queued_write *write)
{
    return write->from != feed->peer && (uint32_t)(turn->now / 1000) - write->at_ms < FEED_STALE_MS;
}

static void skip_needless(const struct feeds *f, struct feed *feed, const struct turn *turn)
{
    if (feed->peer == PEERS_NONE) {
        feed->next = f->queue->owed;
    } else if (feed->next < f->queue->first) {
        feed->next = f->queue->first;
    }
    while (is_behind(f, feed) && !needs_write(feed, turn, write_queue_at(f->queue, feed->next))) {
        feed->next++;
    }
}

static void open_feed(struct feeds *f, struct turn *turn, struct feed *feed)
{
    const struct exchange *x = f->exchange;
    if (feed->stream == 0 && turn->now >= feed->retry_at && exchange_is_up(x, feed->peer)) {
        feed->stream = links_open(turn, MESSAGE_STORE, members_at(&x->membership->members, x->peers.list[feed->peer].slot)->identity);
    }
}

/* A member has several feeders, so it fetches a value of medium size from one of them. But our own writes travel whole, because this
 * node may leave, or accept no connections. */
static bool is_only_offered(const struct queued_write *write, uint32_t size)
{
    return size > (write->from == PEERS_NONE ? FEED_VALUE_MAX : FEED_VALUE_SMALL);
}

/* An id begins with the same bits as its entry's place, so it finds the bucket. */
static void prefetch_write(const struct feeds *f, uint64_t position)
{
    if (position < f->queue->owed) {
        index_fetch_items(&f->exchange->replica->store.index, write_queue_at(f->queue, position)->id);
    }
}

static void send_feed_frame(struct feeds *f, struct turn *turn, struct feed *feed)
{
    struct talk t;
    if (!talk_begin(&t, f->exchange, turn, feed->peer, feed->stream, STORE_MESSAGE_PUSH, NULL)) {
        feed->next = f->queue->owed;
        return;
    }

    while (is_behind(f, feed) && t.w.size < TALK_STREAM_SOFT - FEED_VALUE_MAX) {
        const struct queued_write *write = write_queue_at(f->queue, feed->next++);
        prefetch_write(f, feed->next + FEED_FETCH_AHEAD);
        const struct entry *entry = store_find_id(&f->exchange->replica->store, write->id);
        if (entry != NULL) {
            bool must_send = turn->options->streams_max < FEED_FEW_STREAMS && entry->value_size <= FEED_VALUE_MAX;
            bool is_offer = !must_send && is_only_offered(write, entry->value_size);
            talk_entry(&t, entry, is_offer ? STORE_MESSAGE_ENTRY_OFFER : 0);
            feed->has_withheld |= is_offer && entry->value_size <= FEED_VALUE_MAX;
        }
        skip_needless(f, feed, turn);
    }
    talk_end(&t, false);

    pace_charge(&f->exchange->pace, turn, t.bytes, 0);
    feed->moved_at = turn->now;
    f->has_sent = true;
}

/* Of the feeds that can send, the one that is furthest behind. */
static struct feed *neediest_feed(struct feeds *f, const struct turn *turn)
{
    struct feed *found = NULL;
    for (struct feed *feed = f->list; feed < f->list + FEEDS; feed++) {
        if (is_behind(f, feed) && links_have_room(turn, feed->stream) && (found == NULL || feed->next < found->next)) {
            found = feed;
        }
    }
    return found;
}

static void prepare_feed(struct feeds *f, struct turn *turn, struct feed *feed)
{
    skip_needless(f, feed, turn);
    if (!is_behind(f, feed)) {
        feed->moved_at = turn->now;
        return;
    }

    open_feed(f, turn, feed);
    f->used_at = turn->now;
    if (turn->now - feed->moved_at > FEED_STALLED_US) {
        f->troubled_until = turn->now + FEED_TROUBLE_US;
    }
}

static void pump_feeds(struct feeds *f, struct turn *turn)
{
    const struct pace *pace = &f->exchange->pace;
    for (unsigned i = 0; i < FEEDS; i++) {
        prepare_feed(f, turn, &f->list[i]);
    }

    struct feed *feed = neediest_feed(f, turn);
    for (unsigned frames = 0; feed != NULL && frames < FEED_FRAMES_AT_ONCE && pace_may_go_on(pace, turn); frames++) {
        send_feed_frame(f, turn, feed);
        feed = neediest_feed(f, turn);
    }
    if (feed != NULL && !pace_may_go_on(pace, turn)) { /* later writes must not queue behind this burst */
        f->troubled_until = turn->now + FEED_TROUBLE_US;
    }

    uint64_t needed = f->queue->owed;
    for (unsigned i = 0; i < FEEDS; i++) {
        needed = min_u64(needed, f->list[i].next);
    }
    write_queue_drop_before(f->queue, needed);

    uint64_t wake_at = f->tended_at + FEED_TEND_US, free_at = pace_may_go_on(pace, turn) ? turn->now + 1 : pace->free_at;
    timers_set(turn->timers, &f->timer, feed != NULL && free_at < wake_at ? free_at : wake_at);
}

/* ---- inputs ---- */

bool feeds_carry_own(const struct feeds *f, const struct turn *turn)
{
    bool is_moving = false;
    for (const struct feed *feed = f->list; feed < f->list + FEEDS; feed++) {
        if (feed->peer != PEERS_NONE && feed->next >= f->own_end) {
            return false;
        }
        is_moving |= feed->peer != PEERS_NONE && turn->now - feed->moved_at <= FEED_STALLED_US;
    }
    return is_moving;
}

bool feeds_take_owed(struct feeds *f, struct turn *turn, bool has_own)
{
    if (!f->are_open) {
        aim_feeds(f, turn);
        for (unsigned i = 0; i < FEEDS; i++) {
            f->list[i].moved_at = turn->now; /* a lingering feed has not stalled */
        }
    }
    if (f->list[0].peer == PEERS_NONE) {
        return false;
    }

    write_queue_keep_owed(f->queue);
    f->own_end = has_own ? f->queue->owed : f->own_end;
    f->are_open = true;
    f->used_at = turn->now;
    pump_feeds(f, turn);
    return true;
}

/* A member that cannot dial this node asks for withheld values on the feed itself. On a slow link its questions come late. */
static bool awaits_questions(const struct feed *feed, const struct turn *turn)
{
    bool may_be_asked = feed->has_withheld && feed->stream != 0;
    return may_be_asked && turn->now < links_deadline(turn, feed->stream, feed->moved_at, FEED_LINGER_US);
}

/* While a stream awaits questions, this runs again each second. */
static void close_feeds(struct feeds *f, struct turn *turn)
{
    for (struct feed *feed = f->list; feed < f->list + FEEDS; feed++) {
        if (awaits_questions(feed, turn) && exchange_is_up(f->exchange, feed->peer)) {
            timers_set(turn->timers, &f->timer, turn->now + FEED_RETRY_US);
        } else {
            aim_feed(feed, turn, PEERS_NONE);
        }
        feed->next = 0;
    }

    if (f->are_open) {
        f->are_open = f->has_sent = false;
        f->own_end = 0;
        write_queue_deinit(f->queue, turn->memory);
    }
}

void feeds_on_timer(struct feeds *f, struct turn *turn)
{
    if (!f->are_open || (turn->now - f->used_at > FEED_IDLE_US && f->queue->first == f->queue->end)) {
        close_feeds(f, turn);
        return;
    }

    if (turn->now - f->tended_at >= FEED_TEND_US) {
        aim_feeds(f, turn);
    }
    pump_feeds(f, turn);
}

static struct feed *feed_of_stream(struct feeds *f, uint32_t stream)
{
    for (struct feed *feed = f->list; feed < f->list + FEEDS; feed++) {
        if (feed->stream == stream) {
            return feed;
        }
    }
    return NULL;
}

bool feeds_on_room(struct feeds *f, struct turn *turn, uint32_t stream)
{
    if (feed_of_stream(f, stream) == NULL) {
        return false;
    }
    if (f->are_open) {
        pump_feeds(f, turn);
    }
    return true;
}

bool feeds_on_closed(struct feeds *f, const struct turn *turn, uint32_t stream)
{
    struct feed *feed = feed_of_stream(f, stream);
    if (feed == NULL) {
        return false;
    }

    feed->stream = 0;
    if (f->are_open) {
        feed->retry_at = turn->now + FEED_RETRY_US;
        f->troubled_until = turn->now + FEED_TROUBLE_US;
    }
    return true;
}
