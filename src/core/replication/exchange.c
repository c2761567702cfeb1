/* SPDX-License-Identifier: MIT
 *
 * See exchange.h: rounds, eager copies, and what is answered to them. Every packet stands for itself; nobody waits for an answer.
 */
#include "core/replication/exchange.h"

#include "core/turn/outbox.h"
#include "core/spread/rumors.h"
#include "core/replication/copies.h"
#include "core/replication/fetch.h"
#include "core/store/owned.h"
#include "core/store/purge.h"
#include "core/replication/reconcile.h"
#include "core/replication/talk.h"

#define ROWS_EVERY_ROUNDS 8 /* who has what up to when is told */
#define PACKETS_MAX 16        /* of entries, to one peer at once */
#define ASK_EVERY_ROUNDS 64   /* who did not answer is asked again */
#define WANTED_US 2000000u    /* a wanted id is not asked for again so soon */
#define HOT_ROUNDS 15
#define HOT_ROUNDS_ONE 21     /* with a fan-out of one */
#define ODD_ROOTS 2           /* old roots that must differ in a row before it counts */
#define EAGER_PEERS_MAX 64
#define TOLD_BEHIND_MS 65000 /* at most: store_message_put_head */

static uint64_t interval_us(const struct turn *turn)
{
    return turn_ms(turn->options->store_interval_ms);
}

void exchange_init(struct exchange *x, struct turn *turn, struct replica *replica, struct items *items)
{
    *x = (struct exchange){.replica = replica, .items = items, .membership = items->membership, .abilities = items->abilities};
    peers_init(&x->peers, turn, &replica->store.keys.value);
    buffer_init(&x->big, turn->memory);
    x->round.kind = TIMER_EXCHANGE;
    x->eager.kind = TIMER_EXCHANGE_EAGER;
    x->copy_timer.kind = TIMER_COPIES;
    timers_set(turn->timers, &x->round, turn->now + rng_below(turn->rng, interval_us(turn)) + 1);
}

void exchange_deinit(struct exchange *x, const struct hearsay_allocator *memory)
{
    peers_deinit(&x->peers, memory);
    hot_deinit(&x->hot, memory);
    reconcile_deinit(x, memory);
    copies_deinit(x, memory);
    if (x->big.memory != NULL) {
        buffer_deinit(&x->big);
    }
}

void exchange_tune(struct exchange *x, struct turn *turn)
{
    x->met = x->to_meet = 0;
    timers_set(turn->timers, &x->round, turn->now + rng_below(turn->rng, interval_us(turn)) + 1);
}

/* A message tells what our wall clock shows by its distance from our moment, which it cannot where the clock is ahead of that, or far behind. */
struct store_message_head exchange_head(const struct exchange *x, const struct turn *turn, enum store_message_kind kind)
{
    const struct hlc *h = &x->replica->hlc;
    uint64_t now = hlc_now(h, turn->host_now), wall_ms = hlc_wall_ms(h, turn->host_now);
    bool may_wait = kind == STORE_MESSAGE_ASK || kind == STORE_MESSAGE_TELL; /* for long, and then our clock would seem to be behind */
    bool can_be_told = !may_wait && wall_ms <= hlc_ms(now) && hlc_ms(now) - wall_ms <= TOLD_BEHIND_MS;
    return (struct store_message_head){.kind = kind, .hlc = now, .wall_ms = can_be_told ? wall_ms : 0,
                                .purge_minute = (uint32_t)(hlc_ms(purge_told(x->replica)) / TOMBSTONES_MINUTE_MS)};
}

/* ---- whom to talk to ------------------------------------------------------------------------------------------------------ */

uint32_t exchange_on_able(struct exchange *x, struct turn *turn, uint32_t slot)
{
    uint32_t peer = peers_enter(&x->peers, turn, &x->membership->members, slot);
    struct talk t;
    if (peer != PEERS_NONE) {
        struct peer *p = &x->peers.list[peer];
        purge_see(x->replica, turn, p->digest);
        const struct tombstones_row *row = tombstones_row(&x->replica->tombstones, p->digest); /* perhaps from a former life */
        p->equal_epoch = p->equal_epoch == 0 && row != NULL ? row->met : p->equal_epoch;
    }
    if (peer != PEERS_NONE && hlc_wall_ms(&x->replica->hlc, turn->host_now) != 0 &&
        talk_begin(&t, x, turn, peer, 0, STORE_MESSAGE_PUSH, NULL)) {
        talk_beacon(&t);
        talk_rows(&t, false);
        standing_greet(&t);
        talk_end(&t, true);
    }
    return peer;
}

void exchange_note_seed(struct exchange *x, const struct hearsay_address *address)
{
    const struct members *m = &x->membership->members;
    bool is_known = address_same_place(members_address(m, m->self), address);
    for (uint32_t i = 0; i < x->seed_count && i < EXCHANGE_SEEDS; i++) {
        is_known = is_known || address_same_place(&x->seeds[i], address);
    }
    if (!is_known) {
        x->seeds[x->seed_count++ % EXCHANGE_SEEDS] = *address;
    }
}

/* ---- rounds ----------------------------------------------------------------------------------------------------------------- */

static bool is_cold(const struct exchange *x, const struct turn *turn, const struct hot_entry *h)
{
    const struct hearsay_options *o = turn->options;
    if (o->store_mode == HEARSAY_PUSH) {
        return h->tells >= rumors_limit(turn);
    }
    uint32_t least = o->store_fanout == 1 ? HOT_ROUNDS_ONE : o->store_fanout == 2 ? (HOT_ROUNDS + HOT_ROUNDS_ONE) / 2 : HOT_ROUNDS;
    return x->replica->store.merkle.horizon >= h->epoch && x->rounds - h->round >= least;
}

static void cool(struct exchange *x, struct turn *turn)
{
    for (uint32_t i = 0; i < x->hot.count; i++) {
        if (is_cold(x, turn, &x->hot.list[i])) {
            x->hot.list[i].id = 0;
        }
    }
    hot_sweep(&x->hot);
}

/* Hot entries, freshest first; those that are no longer the newest of their key are forgotten. */
static void tell_hot(struct exchange *x, struct talk *t)
{
    for (uint32_t i = x->hot.count; i-- > 0 && t->sent < PACKETS_MAX;) {
        struct hot_entry *h = &x->hot.list[i];
        const struct entry *entry = store_find_id(&x->replica->store, h->id);
        if (entry == NULL) {
            h->id = 0;
        } else if (h->from != t->peer || h->tells > 0) { /* it told us itself: not in the first round */
            (void)talk_entry(t, entry, 0);
        }
    }
}

static void put_ids(const struct exchange *x, struct talk *t)
{
    uint32_t first = x->hot.count > EXCHANGE_IDS_MAX ? x->hot.count - EXCHANGE_IDS_MAX : 0;
    for (uint32_t i = x->hot.count; i-- > first;) {
        talk_number(t, STORE_MESSAGE_IDS, x->hot.list[i].id);
    }
}

static void open_round(struct exchange *x, struct turn *turn, uint32_t peer)
{
    static const enum store_message_kind kinds[] = {[HEARSAY_PUSH] = STORE_MESSAGE_PUSH, [HEARSAY_PULL] = STORE_MESSAGE_PULL,
                                             [HEARSAY_PUSH_PULL] = STORE_MESSAGE_PUSH_PULL};
    uint32_t mode = turn->options->store_mode;
    bool must_say = purge_must_say(x->replica, x->peers.list[peer].digest), has_others = x->rounds % ROWS_EVERY_ROUNDS == 0;
    struct talk t;
    if ((mode == HEARSAY_PUSH && x->hot.count == 0 && !must_say) || !talk_begin(&t, x, turn, peer, 0, kinds[mode], NULL)) {
        return; /* with nothing to push the beacon rides on pings */
    }
    talk_beacon(&t);
    if (must_say || has_others) {
        talk_rows(&t, has_others);
    }
    if (mode == HEARSAY_PUSH) {
        tell_hot(x, &t);
    } else {
        put_ids(x, &t);
    }
    talk_end(&t, true);
}

static uint32_t find_seed(const struct exchange *x, struct turn *turn)
{
    uint32_t count = x->seed_count < EXCHANGE_SEEDS ? x->seed_count : EXCHANGE_SEEDS;
    uint32_t peer = count == 0 ? PEERS_NONE : peers_find(&x->peers, &x->seeds[rng_below(turn->rng, count)]);
    return peer != PEERS_NONE && peers_is_up(&x->peers, &x->membership->members, peer) ? peer : PEERS_NONE;
}

static bool is_seed(const struct exchange *x, uint32_t peer)
{
    for (uint32_t i = 0; i < x->seed_count && i < EXCHANGE_SEEDS; i++) {
        if (peers_find(&x->peers, &x->seeds[i]) == peer) {
            return true;
        }
    }
    return false;
}

/* Cassandra's Gossiper, besides the live peers of the fan-out: one that is unreachable, with chance down / (up + 1), and a seed, if none
 * was met and with chance seeds / all unless hardly anybody is up. */
static void meet_others(struct exchange *x, struct turn *turn, const uint32_t *met, uint32_t count)
{
    uint32_t up = 0, down = 0, lost = PEERS_NONE, seeds = x->seed_count < EXCHANGE_SEEDS ? x->seed_count : EXCHANGE_SEEDS;
    bool met_seed = false;
    for (uint32_t i = 0; i < x->peers.count; i++) {
        bool is_up = peers_is_up(&x->peers, &x->membership->members, i);
        up += is_up;
        if (!is_up && x->peers.list[i].address.size > 0 && rng_below(turn->rng, ++down) == 0) {
            lost = i;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        met_seed = met_seed || is_seed(x, met[i]);
    }
    if (lost != PEERS_NONE && rng_below(turn->rng, up + 1) < down) {
        open_round(x, turn, lost);
    }
    uint32_t seed = met_seed ? PEERS_NONE : find_seed(x, turn);
    if (seed != PEERS_NONE && (up < seeds || rng_below(turn->rng, up + down) < seeds)) {
        open_round(x, turn, seed);
    }
}

/* Others seal their epochs before us or after us, so half of their beacons are of epochs that we have only now. */
static void compare_early_beacons(struct exchange *x, const struct turn *turn)
{
    for (uint32_t i = 0; i < x->peers.count && !purge_is_under_way(x->replica); i++) {
        struct peer *p = &x->peers.list[i];
        struct merkle_root root;
        if (p->beacon.epoch > p->equal_epoch && !p->is_foreign && merkle_root_of(&x->replica->store.merkle, p->beacon.epoch, &root) &&
            root.count == p->beacon.count && root.sum.lo == p->beacon.digest) {
            p->equal_epoch = p->beacon.epoch;
            purge_on_equal(x->replica, turn, p->digest, p->beacon.epoch);
            standing_on_equal(x, turn, i, p->beacon.epoch);
        }
    }
}

/* What is done once a round; then whom to meet in it is chosen. */
static void begin_round(struct exchange *x, struct turn *turn)
{
    x->began_at = x->round.at;
    x->met = x->to_meet = 0;
    x->rounds++;
    if (hlc_wall_ms(&x->replica->hlc, turn->host_now) == 0 || x->membership->members.is_leaving) {
        return;
    }
    abilities_ask_some(x->abilities, x->membership, turn, x->rounds % ASK_EVERY_ROUNDS == 0);
    cool(x, turn);
    compare_early_beacons(x, turn);
    standing_on_round(x, turn);
    handover_on_round(x, turn);
    x->to_meet = peers_choose(&x->peers, &x->membership->members, turn->rng, turn->options->store_fanout, x->chosen);
    if (turn->options->store_cassandra) {
        meet_others(x, turn, x->chosen, x->to_meet);
    }
}

/* One after the other, spread over the round: what one told us, the next hears already. */
void exchange_on_round(struct exchange *x, struct turn *turn)
{
    if (x->met >= x->to_meet) {
        begin_round(x, turn);
    }
    if (x->met < x->to_meet) {
        open_round(x, turn, x->chosen[x->met++]);
        for (uint32_t i = 0; i < x->hot.count; i++) {
            x->hot.list[i].tells++;
        }
        hot_sweep(&x->hot);
    }
    uint64_t next = x->began_at + (x->met < x->to_meet ? interval_us(turn) * x->met / x->to_meet : interval_us(turn));
    timers_set(turn->timers, &x->round, next > turn->now ? next : turn->now + interval_us(turn));
}

/* Every other time, by chance. */
static bool is_odd(uint64_t now)
{
    return (now * 0x9e3779b97f4a7c15u) >> 63 != 0;
}

/* When all clocks were wrong, or all machines suspended together, each goes by what it heard from the others before, and could not tell its clock. So
 * every other beacon tells that as our moment: for those whose clocks are like ours this is the truth, and the rest ignore the message. */
size_t exchange_write_beacon(const struct exchange *x, const struct turn *turn, uint8_t *bytes, size_t capacity)
{
    struct writer w = writer_of(bytes, capacity);
    struct store_message_head head = exchange_head(x, turn, STORE_MESSAGE_PUSH);
    struct merkle_root root = merkle_root(&x->replica->store.merkle);
    uint64_t wall_ms = hlc_wall_ms(&x->replica->hlc, turn->host_now);
    if (wall_ms == 0 || purge_is_under_way(x->replica)) {
        return 0;
    }
    if (head.wall_ms == 0 && is_odd(turn->now)) {
        head.wall_ms = wall_ms;
        head.hlc = hlc_of_ms(wall_ms);
    }
    store_message_put_head(&w, &head);
    store_message_put_beacon(&w, &(struct store_message_beacon){.epoch = root.epoch, .count = root.count, .digest = root.sum.lo});
    return w.is_full ? 0 : w.size;
}

/* ---- eager copies ------------------------------------------------------------------------------------------------------------- */

static bool take_token(struct exchange *x, const struct turn *turn)
{
    uint64_t rate = turn->options->store_eager_per_second, cost = 1000000 / rate, burst = 50000;
    uint64_t full = x->tokens_at > turn->now ? x->tokens_at : turn->now;
    if (full + cost > turn->now + burst + cost) {
        return false;
    }
    x->tokens_at = full + cost;
    return true;
}

static void make_hot(struct exchange *x, struct turn *turn, const struct pending *write, enum store_verdict verdict, unsigned how,
                     uint32_t from)
{
    if (verdict != STORE_NEWER || (how & EXCHANGE_FROM_REPAIR) != 0) {
        return;
    }
    const struct entry *entry = write->entry;
    struct hot_entry h = {.id = entry_id(write->place, entry->digest),
                          .from = write->ticket != 0 || write->source == 0 ? PEERS_NONE : from, .round = x->rounds,
                          .eager = (uint16_t)(turn->options->eager ? (rumors_limit(turn) + 1) / 2 : 0),
                          .epoch = merkle_epoch_of(entry_moment(entry))};
    uint64_t delay = turn->options->eager_delay_us;
    if (!hot_add(&x->hot, turn->memory, &h)) {
        turn->counters->drop_no_memory++;
    } else if (h.eager > 0 && !x->eager.is_armed) {
        timers_set(turn->timers, &x->eager, turn->now + delay / 3 + rng_below(turn->rng, delay - delay / 3 + 1));
    }
}

bool exchange_on_durable(struct exchange *x, struct turn *turn, const struct pending *write, enum store_verdict verdict)
{
    unsigned how = (unsigned)(write->source >> 32);
    uint32_t from = (uint32_t)write->source - 1;
    if ((how & EXCHANGE_WANTS_RECEIPT) != 0) {
        copies_confirm(x, turn, from, write->place, &write->version);
    }
    if ((how & EXCHANGE_FROM_REPAIR) != 0 && verdict == STORE_NEWER) {
        standing_on_repaired(x, turn, from);
    }
    make_hot(x, turn, write, verdict, how, from);
    return copies_on_durable(x, turn, write, verdict);
}

static void clear_eager(struct exchange *x)
{
    for (uint32_t i = 0; i < x->hot.count; i++) {
        x->hot.list[i].eager = 0;
    }
    x->hot.eager_count = 0;
}

/* What is owed to everybody but to whom it came from, in as many packets as the rate allows. False: no more may go out. */
static bool tell_eager(struct exchange *x, struct turn *turn, uint32_t peer)
{
    struct talk t;
    uint32_t paid = 0;
    if (!talk_begin(&t, x, turn, peer, 0, STORE_MESSAGE_PUSH, NULL)) {
        return false;
    }
    for (uint32_t i = x->hot.count; i-- > 0;) {
        struct hot_entry *h = &x->hot.list[i];
        if (h->eager == 0 || h->from == peer) {
            continue;
        }
        while (paid <= t.sent) { /* each packet costs a token before it is filled */
            if (!take_token(x, turn)) {
                talk_end(&t, false);
                return false;
            }
            paid++;
        }
        const struct entry *entry = store_find_id(&x->replica->store, h->id);
        h->eager--;
        if (entry != NULL) {
            (void)talk_entry(&t, entry, 0);
        }
    }
    talk_end(&t, false);
    return true;
}

void exchange_on_eager(struct exchange *x, struct turn *turn)
{
    uint32_t chosen[EAGER_PEERS_MAX], most = 0;
    for (uint32_t i = 0; i < x->hot.count; i++) {
        most = x->hot.list[i].eager > most ? x->hot.list[i].eager : most;
    }
    most = most + 1 > EAGER_PEERS_MAX ? EAGER_PEERS_MAX : most + 1; /* one may be whom it came from */
    uint32_t count = peers_choose(&x->peers, &x->membership->members, turn->rng, most, chosen);
    for (uint32_t i = 0; i < count; i++) {
        if (!tell_eager(x, turn, chosen[i])) {
            break;
        }
    }
    clear_eager(x);
}

/* ---- what others say ------------------------------------------------------------------------------------------------------------ */

static void receive_entry(struct exchange *x, struct turn *turn, uint32_t peer, uint64_t place, const struct store_message_entry *e, unsigned how)
{
    struct hearsay_entry entry = {.key = e->key, .value = e->value, .version = {e->hlc, e->origin}, .expires_hlc = e->expires_hlc,
                                  .is_tombstone = (e->flags & STORE_MESSAGE_ENTRY_TOMBSTONE) != 0};
    how |= (e->flags & STORE_MESSAGE_ENTRY_RECEIPT) != 0 ? EXCHANGE_WANTS_RECEIPT : 0;
    if ((e->flags & STORE_MESSAGE_ENTRY_OFFER) != 0) {
        if (e->value_size <= turn->options->store_value_max && replica_wants(x->replica, e->key, &entry.version) &&
            !purge_was_deleted(x->replica, turn, place, &entry)) {
            fetch_on_offer(x->items, turn, x->peers.list[peer].slot, place, how);
        }
        return;
    }
    if (!owned_may_take(x->replica, &x->membership->members, turn, &entry)) {
        return;
    }
    if (!purge_may_take(x->replica, turn, x->peers.list[peer].digest, x->peers.list[peer].purge_hlc, place, &entry)) {
        return;
    }
    enum replica_verdict verdict = replica_receive(x->replica, turn, place, &entry, exchange_source(peer, how));
    if (verdict == SYNC_TAKEN && (how & EXCHANGE_FROM_REPAIR) != 0) {
        x->repaired = batches_newest(&x->replica->batches);
    }
    if ((how & EXCHANGE_WANTS_RECEIPT) != 0 && (verdict == SYNC_KNOWN || verdict == SYNC_OUTDATED)) {
        copies_confirm(x, turn, peer, place, &entry.version);
    }
}

/* The next entry, and what will be looked at for it is on its way from memory. */
static bool next_entry(const struct exchange *x, struct reader *body, struct store_message_entry *e, uint64_t *place)
{
    bool is_there = store_message_next_entry(body, e);
    *place = is_there ? replica_expect(x->replica, e->key) : 0;
    return is_there;
}

uint32_t exchange_receive(struct exchange *x, struct turn *turn, uint32_t peer, struct reader body, unsigned how)
{
    struct store_message_entry next;
    uint64_t next_place;
    uint32_t count = 0;
    for (bool has_next = next_entry(x, &body, &next, &next_place); has_next; count++) {
        struct store_message_entry e = next;
        uint64_t place = next_place;
        has_next = next_entry(x, &body, &next, &next_place);
        receive_entry(x, turn, peer, place, &e, how);
    }
    if (count > 0) {
        replica_advance(x->replica, turn);
    }
    return count;
}

/* Ids in a small table on the stack, to look them up while walking the hot list. */
struct id_set {
    uint64_t ids[512];
};

static bool id_set_has(struct id_set *s, uint64_t id, bool adds)
{
    for (size_t i = (size_t)(id ^ id >> 32) % 512;; i = (i + 1) % 512) {
        if (s->ids[i] == id) {
            return true;
        }
        if (s->ids[i] == 0) {
            s->ids[i] = adds ? id : 0;
            return false;
        }
    }
}

static void want(struct exchange *x, struct turn *turn, uint32_t peer, struct talk *t, uint64_t id)
{
    if (store_find_id(&x->replica->store, id) == NULL && hot_want(&x->hot, turn->memory, id, peer, turn->now, turn->now + WANTED_US)) {
        talk_number(t, STORE_MESSAGE_WANTED, id);
    }
}

/* Answers a round of pull or push-pull: what they lack of what is hot here, and what we want of theirs. */
static void answer_round(struct exchange *x, struct turn *turn, uint32_t peer, const struct store_message *m)
{
    struct id_set theirs = {{0}};
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    struct talk t;
    uint32_t count = 0;
    if (!talk_begin(&t, x, turn, peer, 0, STORE_MESSAGE_ACK, NULL)) {
        return;
    }
    while (store_message_next_section(&sections, &type, &body)) {
        uint64_t id;
        while (type == STORE_MESSAGE_IDS && count < EXCHANGE_IDS_MAX && store_message_next_number(&body, &id)) {
            count++;
            if (id != 0 && !id_set_has(&theirs, id, true) && m->head.kind == STORE_MESSAGE_PUSH_PULL) {
                want(x, turn, peer, &t, id);
            }
        }
    }
    for (uint32_t i = x->hot.count; i-- > 0 && t.sent < PACKETS_MAX;) {
        struct hot_entry *h = &x->hot.list[i];
        const struct entry *entry = h->from == peer || id_set_has(&theirs, h->id, false) ? NULL : store_find_id(&x->replica->store, h->id);
        if (entry != NULL) {
            (void)talk_entry(&t, entry, 0);
        }
    }
    talk_end(&t, false); /* with nothing to say nothing is said */
}

static void send_wanted(struct exchange *x, struct turn *turn, uint32_t peer, const struct store_message *m)
{
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    struct talk t;
    if (!talk_begin(&t, x, turn, peer, 0, STORE_MESSAGE_ACK2, NULL)) {
        return;
    }
    while (store_message_next_section(&sections, &type, &body)) {
        uint64_t id;
        while (type == STORE_MESSAGE_WANTED && t.sent < PACKETS_MAX && store_message_next_number(&body, &id)) {
            const struct entry *entry = store_find_id(&x->replica->store, id);
            if (entry != NULL) {
                (void)talk_entry(&t, entry, 0);
            }
        }
    }
    talk_end(&t, false);
}

/* The member is equal with one who is equal with us: of a hundred we meet few ourselves within a minute. */
static void note_equal(struct exchange *x, uint64_t member, uint32_t epoch)
{
    for (uint32_t i = 0; i < x->peers.count && epoch > 0; i++) {
        struct peer *p = &x->peers.list[i];
        if (p->digest == member) {
            p->equal_epoch = epoch > p->equal_epoch ? epoch : p->equal_epoch;
            return;
        }
    }
}

/* Who tells rows begins with its own, by the keyed digest of its name. With another store_secret that is another digest, and so is everything in
 * its tree: repair would find differences without end. */
static void check_secret(struct exchange *x, struct turn *turn, struct peer *p, uint64_t self)
{
    bool is_foreign = self != p->digest;
    if (is_foreign && !p->is_foreign && p->slot != MEMBERS_NONE) {
        struct hearsay_event event = {.type = HEARSAY_REPAIR_DONE, .text = "it has another store_secret: give all members the same",
                                      .member.name = members_name(&x->membership->members, p->slot)};
        outbox_notify(turn->outbox, &event);
    }
    x->replica->equal_at = is_foreign && !p->is_foreign ? 0 : x->replica->equal_at; /* we may both have been empty */
    p->is_foreign = is_foreign;
}

/* Up to which epoch others have what the peer has: true of us, too, if it is equal with us just now, at epoch `equal`; 0: it is not. */
static void hear_rows(struct exchange *x, struct turn *turn, uint32_t peer, const struct store_message *m, uint32_t equal)
{
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    while (store_message_next_section(&sections, &type, &body)) {
        for (bool is_first = true; type == STORE_MESSAGE_EQUAL && reader_left(&body) >= 12; is_first = false) {
            uint64_t member = reader_u64(&body);
            if (is_first) {
                check_secret(x, turn, &x->peers.list[peer], member);
            }
            uint32_t epoch = reader_u32(&body);
            purge_on_row(x->replica, x->peers.list[peer].digest, equal, member, epoch);
            note_equal(x, member, epoch < equal ? epoch : equal);
        }
    }
}

/* Equal, different, or too early or late to say; true when equal. An old root of ours lacks what came late since; so only several in a row
 * count. */
static bool hear_beacon(struct exchange *x, struct turn *turn, uint32_t peer, const struct store_message_beacon *beacon)
{
    const struct merkle *tree = &x->replica->store.merkle;
    struct peer *p = &x->peers.list[peer];
    struct merkle_root root = merkle_root(tree);
    p->beacon = *beacon;
    if (p->is_foreign || purge_is_under_way(x->replica)) {
        return false;
    }
    if (reconcile_must_fill(x, beacon)) {
        reconcile_on_difference(x, turn, peer, beacon);
        return false;
    }
    bool is_present = root.epoch == beacon->epoch;
    if (!is_present && (beacon->epoch > root.epoch || !merkle_root_of(tree, beacon->epoch, &root))) {
        return false;
    }
    if (root.count == beacon->count && root.sum.lo == beacon->digest) {
        p->odd = 0;
        p->equal_epoch = beacon->epoch > p->equal_epoch ? beacon->epoch : p->equal_epoch;
        purge_on_equal(x->replica, turn, p->digest, beacon->epoch);
        return true;
    }
    if (!is_present) {
        p->odd += beacon->epoch != p->odd_epoch;
        p->odd_epoch = beacon->epoch;
    }
    if (is_present || p->odd >= ODD_ROOTS) {
        p->odd = 0;
        reconcile_on_difference(x, turn, peer, beacon);
    }
    return false;
}

void exchange_on_message(struct exchange *x, struct turn *turn, uint32_t peer, const struct store_message *m)
{
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    while (store_message_next_section(&sections, &type, &body)) {
        if (type == STORE_MESSAGE_ENTRIES) {
            (void)exchange_receive(x, turn, peer, body, 0);
        } else if (type == STORE_MESSAGE_ITEMS) {
            large_events_on_ids(x->items, turn, x->peers.list[peer].slot, body); /* from 0.1.0, before it knows that we fetch */
        }
    }
    if (m->head.kind == STORE_MESSAGE_PULL || m->head.kind == STORE_MESSAGE_PUSH_PULL) {
        answer_round(x, turn, peer, m);
    } else if (m->head.kind == STORE_MESSAGE_ACK) {
        send_wanted(x, turn, peer, m);
    }
    bool is_equal = m->has_beacon && hear_beacon(x, turn, peer, &m->beacon);
    hear_rows(x, turn, peer, m, is_equal ? m->beacon.epoch : 0);
    standing_on_message(x, turn, peer, m);
    if (is_equal && !x->peers.list[peer].is_foreign) {
        standing_on_equal(x, turn, peer, m->beacon.epoch);
    }
    handover_on_message(x, turn, peer, m);
}
