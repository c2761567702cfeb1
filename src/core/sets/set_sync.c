/* SPDX-License-Identifier: MIT
 *
 * See set_sync.h.
 */
#include "core/sets/set_sync.h"

#include "core/compare/comparison.h"
#include "core/sets/shipment.h"
#include "core/spread/links.h"

#define SYNCS_MAX 8     /* of one node */
#define STEPS_AT_ONCE 2 /* in one instant; bounds the work for a peer that does not wait for answers */
#define KEEPALIVE_US 2000000u
#define SILENCE_US 10000000u     /* without any message */
#define REQUEST_US 60000000u     /* for one answer of our program */
#define STANDSTILL_US 600000000u /* for one turn of the peer */
#define PAUSE_US 50000u          /* at most, between two syncs */

enum sync_state { SYNC_DIALS, SYNC_WORKS, SYNC_ASKS, SYNC_LISTENS, SYNC_AWAITS_MERGE };

struct set_sync {
    enum sync_state state;
    uint32_t stream; /* 0 = it has ended */
    uint32_t holder, round;
    struct hearsay_range range;
    uint64_t cut; /* the older of both sides' cuts; 0 = this sync proves nothing */
    bool is_accepted, is_complete;
    uint64_t heard_at, said_at, moved_at;
    unsigned steps; /* at moved_at */

    struct hearsay_comparison *comparison;
    struct hearsay_set_request request;
    struct shipment shipment;
    struct buffer out, received;
    struct hearsay_row merging[SHIPMENT_ROWS]; /* point into `received` */
};

struct row_set *set_sync_find(const struct row_sets *all, uint32_t stream)
{
    struct row_set *set = all->first;
    while (set != NULL && (set->sync == NULL || set->sync->stream != stream)) {
        set = set->next;
    }
    return set;
}

/* ---- the end ---- */

void set_sync_destroy(struct row_set *set)
{
    struct set_sync *s = set->sync;
    if (s != NULL) {
        hearsay_comparison_destroy(s->comparison);
        shipment_deinit(&s->shipment);
        buffer_deinit(&s->out);
        buffer_deinit(&s->received);
        memory_free(&set->sums->memory, s);
        set->sync = NULL;
    }
}

void set_sync_on_closed(struct row_set *set, struct turn *turn)
{
    struct set_sync *s = set->sync;
    s->stream = 0;
    set->all->syncs--;
    set->stats.comparisons += s->is_complete;
    set->stats.comparisons_broken += s->is_accepted && !s->is_complete;
    if (set->asker != SET_ASKER_SYNC) {
        set_sync_destroy(set);
    }
    set_wake(set, turn, 1 + rng_below(turn->rng, PAUSE_US));
}

void set_sync_end(struct row_set *set, struct turn *turn)
{
    if (set->sync != NULL && set->sync->stream != 0) {
        links_close(turn, set->sync->stream);
        set_sync_on_closed(set, turn);
    }
}

static void complete_sync(struct row_set *set)
{
    struct set_sync *s = set->sync;
    struct set_holder *holder = holders_find(&set->holders, s->holder);
    s->is_complete = true;
    if (holder != NULL) {
        holder->is_wanted = false;
        holder->margins[0].needs_scan = !range_is_empty(holder->margins[0].range); /* a wrong margin may have caused this sync */
        holder->margins[1].needs_scan = !range_is_empty(holder->margins[1].range);
        holders_on_sync(&set->holders, holder, s->round, s->cut);
    }
}

/* ---- our turn; false means that the sync is over ---- */

static bool send_in_sync(struct row_set *set, struct turn *turn, struct set_message m)
{
    struct set_sync *s = set->sync;
    if (!buffer_reserve(&s->out, SET_MESSAGE_HEAD_MAX + m.body.size)) {
        turn->counters->drop_no_memory++;
        return false;
    }
    struct writer w = writer_of(s->out.data, s->out.capacity);
    uint64_t lost = turn->counters->drop_no_memory;
    set_message_encode(&w, &m);
    links_send(turn, s->stream, writer_bytes(&w));
    set->stats.bytes_out += m.kind == SET_MESSAGE_ROWS ? 0 : w.size;
    s->said_at = turn->now;
    return turn->counters->drop_no_memory == lost;
}

static bool ask_program(struct set_sync *s, struct hearsay_set_request request)
{
    s->request = request;
    s->state = SYNC_ASKS;
    return true;
}

static bool counts_as_good(struct turn *turn, hearsay_err err)
{
    turn->counters->drop_no_memory += err == HEARSAY_ERR_NO_MEMORY;
    turn->counters->drop_malformed += err == HEARSAY_ERR_MALFORMED;
    return err == HEARSAY_OK;
}

static bool compare_further(struct row_set *set, struct turn *turn)
{
    struct set_sync *s = set->sync;
    struct hearsay_step next;
    if (!counts_as_good(turn, hearsay_comparison_next(s->comparison, &next))) {
        return false;
    }
    switch (next.type) {
    case HEARSAY_STEP_SEND:
        return send_in_sync(set, turn, (struct set_message){SET_MESSAGE_STEP, .body = next.bytes});
    case HEARSAY_STEP_RECEIVE:
        s->state = SYNC_LISTENS;
        return true;
    case HEARSAY_STEP_LIST:
        return ask_program(s, (struct hearsay_set_request){.type = HEARSAY_SET_LIST, .range = next.range, .count = next.count});
    case HEARSAY_STEP_FOUND:
        set->stats.differences += next.count;
        return shipment_begin(&s->shipment, next.differences, next.count) || counts_as_good(turn, HEARSAY_ERR_NO_MEMORY);
    default:
        complete_sync(set);
        return false;
    }
}

static bool work_once(struct row_set *set, struct turn *turn)
{
    struct set_sync *s = set->sync;
    struct set_message rows = {.kind = SET_MESSAGE_ROWS};
    struct hearsay_set_request reading = {.type = HEARSAY_SET_READ};
    size_t count = shipment_next(&s->shipment, &rows.body);
    if (count > 0) {
        set->stats.rows_out += count;
        s->state = SYNC_AWAITS_MERGE;
        return send_in_sync(set, turn, rows);
    }
    reading.count = shipment_wanted(&s->shipment, &reading.positions);
    return reading.count > 0 ? ask_program(s, reading) : compare_further(set, turn);
}

static void work_on_sync(struct row_set *set, struct turn *turn)
{
    set->sync->state = SYNC_WORKS;
    set->sync->moved_at = turn->now;
    while (set->sync->state == SYNC_WORKS) {
        if (!work_once(set, turn)) {
            set_sync_end(set, turn);
            return;
        }
    }
}

/* ---- the program ---- */

const struct hearsay_set_request *set_sync_request(const struct row_set *set)
{
    return set->sync != NULL && set->sync->state == SYNC_ASKS ? &set->sync->request : NULL;
}

static hearsay_err take_listing(struct row_set *set, const struct hearsay_row *rows, size_t count)
{
    struct hearsay_range stale;
    hearsay_err err = hearsay_comparison_list(set->sync->comparison, rows, count);
    if (err == HEARSAY_OK && comparison_is_stale(set->sync->comparison, &stale)) {
        rebuild_mark(&set->rebuild, stale, REBUILD_SOME_TIME);
    }
    return err;
}

/* A failed read or merge does not end the sync, so one bad row does not hold up all others. */
static bool report_answer(struct row_set *set, struct turn *turn, bool is_ok)
{
    struct set_sync *s = set->sync;
    if (!is_ok) {
        s->cut = 0;
        if (s->request.type == HEARSAY_SET_LIST || !send_in_sync(set, turn, (struct set_message){.kind = SET_MESSAGE_FLAW})) {
            return false;
        }
    }
    return s->request.type != HEARSAY_SET_MERGE || send_in_sync(set, turn, (struct set_message){.kind = SET_MESSAGE_MERGED});
}

hearsay_err set_sync_answer(struct row_set *set, struct turn *turn, const struct hearsay_row *rows, size_t count, bool is_ok)
{
    struct set_sync *s = set->sync;
    hearsay_err err = HEARSAY_OK;
    if (s->request.type == HEARSAY_SET_READ) {
        err = shipment_take(&s->shipment, rows, count);
    } else if (s->request.type == HEARSAY_SET_LIST && is_ok) {
        err = take_listing(set, rows, count);
    }
    if (err != HEARSAY_OK) {
        return err;
    }
    set->asker = SET_ASKER_NONE;
    if (s->stream == 0) {
        set_sync_destroy(set);
    } else if (report_answer(set, turn, is_ok)) {
        work_on_sync(set, turn);
    } else {
        set_sync_end(set, turn);
    }
    return HEARSAY_OK;
}

/* ---- the peer ---- */

static hearsay_err hear_set_rows(struct row_set *set, struct hearsay_bytes body)
{
    struct set_sync *s = set->sync;
    size_t count = 0;
    buffer_clear(&s->received);
    if (!buffer_append(&s->received, body.data, body.size)) {
        return HEARSAY_ERR_NO_MEMORY;
    }
    struct reader r = reader_of(buffer_bytes(&s->received));
    do {
        struct hearsay_row *row = &s->merging[count];
        if (count++ == SHIPMENT_ROWS || !set_message_get_row(&r, &row->position, &row->content) || !range_has(s->range, row->position) ||
            row->content.size > HEARSAY_ROW_MAX) {
            return HEARSAY_ERR_MALFORMED;
        }
    } while (reader_left(&r) > 0);
    set->stats.rows_in += count;
    ask_program(s, (struct hearsay_set_request){.type = HEARSAY_SET_MERGE, .rows = s->merging, .count = count});
    return HEARSAY_OK;
}

static void resume_sync(struct row_set *set, struct turn *turn)
{
    struct set_sync *s = set->sync;
    s->steps = s->moved_at == turn->now ? s->steps + 1 : 1;
    if (s->steps <= STEPS_AT_ONCE || comparison_is_done(s->comparison)) {
        work_on_sync(set, turn);
    } else {
        s->state = SYNC_WORKS;
        set_wake(set, turn, 1);
    }
}

static bool is_in_turn(const struct set_sync *s, enum set_message_kind kind)
{
    switch (kind) {
    case SET_MESSAGE_ACCEPT:
        return !s->is_accepted;
    case SET_MESSAGE_STEP:
    case SET_MESSAGE_ROWS:
        return s->is_accepted && s->state == SYNC_LISTENS;
    case SET_MESSAGE_MERGED:
        return s->state == SYNC_AWAITS_MERGE;
    default:
        return kind > SET_MESSAGE_OPEN;
    }
}

bool set_sync_on_message(struct row_set *set, struct turn *turn, const struct set_message *m)
{
    struct set_sync *s = set->sync;
    if (!is_in_turn(s, m->kind)) {
        return counts_as_good(turn, HEARSAY_ERR_MALFORMED);
    }
    s->heard_at = turn->now;
    switch (m->kind) {
    case SET_MESSAGE_ACCEPT:
        s->is_accepted = true;
        s->cut = m->cut < s->cut ? m->cut : s->cut;
        return true;
    case SET_MESSAGE_FLAW:
        s->cut = 0;
        return true;
    case SET_MESSAGE_ROWS:
        return counts_as_good(turn, hear_set_rows(set, m->body));
    case SET_MESSAGE_STEP:
        if (!counts_as_good(turn, hearsay_comparison_receive(s->comparison, m->body.data, m->body.size))) {
            return false;
        }
        resume_sync(set, turn);
        return true;
    case SET_MESSAGE_MERGED:
        resume_sync(set, turn);
        return true;
    default:
        turn->counters->drop_unknown_type += m->kind != SET_MESSAGE_WAIT;
        return true;
    }
}

/* ---- the beginning ---- */

static bool is_program_stuck(const struct row_set *set, const struct turn *turn)
{
    return set->asker != SET_ASKER_NONE && turn->now - set->asked_at > REQUEST_US;
}

static bool can_sync(const struct row_set *set, const struct turn *turn)
{
    return set->sync == NULL && set->rebuild.is_built && set->all->syncs < SYNCS_MAX && !is_program_stuck(set, turn);
}

static bool begin_sync(struct row_set *set, struct turn *turn, const struct set_holder *holder, uint32_t stream, bool is_caller)
{
    struct set_sync *s = memory_zeros(turn->memory, sizeof *s);
    uint32_t salt = (uint32_t)rng_next(turn->rng);
    if (s == NULL || hearsay_comparison_create(set->sums, holder->common, is_caller, salt, &s->comparison) != HEARSAY_OK) {
        memory_free(turn->memory, s);
        return counts_as_good(turn, HEARSAY_ERR_NO_MEMORY);
    }
    s->state = is_caller ? SYNC_DIALS : SYNC_LISTENS;
    s->is_accepted = !is_caller;
    s->stream = stream;
    s->holder = holder->id;
    s->range = holder->common;
    s->round = set->holders.round;
    s->cut = set_cut(set, turn);
    s->heard_at = s->said_at = s->moved_at = turn->now;
    shipment_init(&s->shipment, turn->memory);
    buffer_init(&s->out, turn->memory);
    buffer_init(&s->received, turn->memory);
    set->sync = s;
    set->all->syncs++;
    return true;
}

/* When holders call each other at the same time, in a pair or in a ring, the names decide who gives way. */
static bool gives_way(const struct row_set *set, const struct set_holder *caller)
{
    struct hearsay_bytes ours = sets_own_name(set->all), theirs = pool_name(caller->who);
    bool is_behind = ours.size != theirs.size ? ours.size > theirs.size : memcmp(ours.data, theirs.data, ours.size) > 0;
    return set->sync != NULL && !set->sync->is_accepted && is_behind;
}

bool set_sync_on_open(struct row_set *set, struct turn *turn, struct set_holder *holder, uint32_t stream, uint64_t cut)
{
    if (gives_way(set, holder)) {
        set_sync_end(set, turn);
    }
    holder->is_wanted = !can_sync(set, turn); /* then we call back */
    if (holder->is_wanted || !begin_sync(set, turn, holder, stream, false)) {
        return false;
    }
    set->sync->cut = cut < set->sync->cut ? cut : set->sync->cut;
    if (!send_in_sync(set, turn, (struct set_message){SET_MESSAGE_ACCEPT, .cut = set->sync->cut})) {
        set_sync_end(set, turn);
    }
    return true;
}

void set_sync_on_connected(struct row_set *set, struct turn *turn)
{
    const struct set_sync *s = set->sync;
    struct set_message m = {SET_MESSAGE_OPEN, sets_own_name(set->all), set->shard, s->range.first, s->range.last, .cut = s->cut};
    if (send_in_sync(set, turn, m)) {
        work_on_sync(set, turn);
    } else {
        set_sync_end(set, turn);
    }
}

static void call_next_holder(struct row_set *set, struct turn *turn)
{
    const struct set_holders *h = &set->holders;
    for (uint32_t tried = 0; tried < h->count && can_sync(set, turn); tried++) {
        struct set_holder *holder = &h->all[set->next_called++ % h->count];
        const struct identity *target = holder->is_wanted ? holders_reach(h, holder) : NULL;
        uint32_t stream = target == NULL ? 0 : links_open(turn, MESSAGE_SET, target);
        holder->is_wanted = false;
        if (stream != 0 && !begin_sync(set, turn, holder, stream, true)) {
            links_close(turn, stream);
        }
    }
}

static bool keep_sync_alive(struct row_set *set, struct turn *turn)
{
    const struct set_sync *s = set->sync;
    if (turn->now - s->heard_at > SILENCE_US || turn->now - s->moved_at > STANDSTILL_US || is_program_stuck(set, turn)) {
        turn->counters->drop_stream_timeout++;
        return false;
    }
    bool is_quiet = s->is_accepted && turn->now - s->said_at >= KEEPALIVE_US;
    return !is_quiet || send_in_sync(set, turn, (struct set_message){.kind = SET_MESSAGE_WAIT});
}

void set_sync_on_timer(struct row_set *set, struct turn *turn)
{
    if (set->sync == NULL) {
        call_next_holder(set, turn);
    } else if (set->sync->stream != 0 && !keep_sync_alive(set, turn)) {
        set_sync_end(set, turn);
    } else if (set->sync->state == SYNC_WORKS) {
        work_on_sync(set, turn);
    }
}
