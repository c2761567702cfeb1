/* SPDX-License-Identifier: MIT
 *
 * Drives each sync through its states, between the peer's messages and the program's answers. It limits how many syncs run and how long
 * they wait, so that a slow peer or program cannot block the other sets.
 */
#include "core/sets/set_sync.h"

#include "core/base/search.h"
#include "core/compare/comparison.h"
#include "core/sets/shipment.h"
#include "core/spread/links.h"

/* The most syncs on one node, each with its own stream and buffers. With far fewer, a few slow peers would hold up all other sets. */
#define SYNCS_MAX 16

/* The most syncs with one member. If this were near SYNCS_MAX, a slow member with many sets would leave no room for others. */
#define SYNCS_OF_MEMBER_MAX 4

/* No other sync of the set begins for this long after one has begun or brought rows. With much less, two peers would send the same rows;
 * with much more, a slow peer would hold up the others. */
#define EXCLUSIVE_US 500000U

/* A busy set tries again after about this long to begin a sync that had to wait. Much sooner would only wake it needlessly, and much later
 * would delay the repair. */
#define CALL_AGAIN_US 100000U

/* A sync takes at most this many steps in one instant. With many more, a peer that does not wait for answers could keep the node from its
 * other work. */
#define STEPS_AT_ONCE 2

/* Messages of a comparison grow while a turn of both sides takes less than this, and shrink otherwise. With much less, a distant replica
 * would need many round trips; with much more, a slow program would get very long turns. */
#define QUICK_TURNS_US 2000000u

/* A sync that has sent nothing for this long tells the peer to wait. It must stay well below SILENCE_US, or the peer would give up on a
 * slow program. */
#define KEEPALIVE_US 2000000u

/* A sync ends after this long without any message. With much less, a delayed keepalive would end it; with much more, a vanished peer would
 * keep its place for longer. */
#define SILENCE_US 10000000u

/* The longest wait for one answer of our program. With much less, a slow database could never finish a sync; with much more, a stuck
 * program would tie up its peers. */
#define REQUEST_US 60000000u

/* The longest wait for one turn of a peer that still sends keepalives. With much less, a slow peer could never finish; with much more, a
 * stuck one would keep its place for longer. */
#define STANDSTILL_US 600000000u

/* After a sync, the set wakes within a random time up to this to begin the next. A much longer delay would slow down repair with several
 * holders. */
#define PAUSE_US 50000u

/* This many messages of rows may wait to be merged, as long as they hold less than this many bytes. A smaller window would slow down
 * distant replicas. Receivers enforce the size, so a larger one would not work with older nodes. */
#define ROWS_AHEAD 32
#define ROWS_AHEAD_BYTES (2u << 20)

static const uint8_t sync_flags = 3; /* without these two, 0.15.0 would take more round trips */

enum sync_state { SYNC_DIALS, SYNC_WORKS, SYNC_ASKS, SYNC_LISTENS, SYNC_AWAITS_MERGE };

struct set_sync {
    struct set_sync *next;
    struct row_set *set;
    const struct identity *who; /* held */
    enum sync_state state;
    uint32_t stream; /* 0 = it has ended */
    uint32_t holder, round;
    struct hearsay_range range;
    uint64_t cut; /* the older of both sides' cuts (holders.h); 0 = this sync does not count for settling */
    bool is_accepted, is_complete;
    bool is_after_proof; /* we had already been in sync with the holder in this round when it began */
    bool has_sent_flaw;
    unsigned flaws_heard;
    uint64_t heard_at, sent_at, moved_at, turned_at, exclusive_until;
    unsigned steps; /* how many it has taken at the instant moved_at */

    struct hearsay_comparison *comparison;
    struct hearsay_set_request request;
    struct trial trial;
    struct shipment shipment;
    uint32_t rows_sent, rows_merged, unmerged_sizes[ROWS_AHEAD], unmerged_bytes; /* of our messages of rows */
    bool has_step;
    struct hearsay_step step; /* of the comparison; it may have to wait until our rows are merged */
    struct buffer queued;     /* bodies of rows that came during a merge, each behind its size */
    struct buffer out, received;
    struct hearsay_row merging[SHIPMENT_ROWS]; /* point into `received` */
};

struct set_sync *set_sync_find(const struct row_sets *all, uint32_t stream)
{
    for (const struct row_set *set = all->first; set != NULL; set = set->next) {
        for (struct set_sync *s = set->syncs; s != NULL; s = s->next) {
            if (s->stream == stream) {
                return s;
            }
        }
    }
    return NULL;
}

struct row_set *set_sync_set(const struct set_sync *s)
{
    return s->set;
}

bool set_sync_may_bring_old_rows(const struct row_set *set)
{
    const struct set_sync *s = set->syncs;
    while (s != NULL && s->is_after_proof && s->round == set->holders.round) {
        s = s->next;
    }
    return s != NULL;
}

/* ---- the end ---- */

static void destroy_sync(struct set_sync *s)
{
    LIST_UNLINK(set_sync, s->set->syncs, s, next);
    pool_release(s->set->holders.members->pool, s->who);
    hearsay_comparison_destroy(s->comparison);
    shipment_deinit(&s->shipment);
    buffer_deinit(&s->out);
    buffer_deinit(&s->queued);
    buffer_deinit(&s->received);
    memory_free(&s->set->sums->memory, s);
}

void set_sync_destroy_all(struct row_set *set)
{
    while (set->syncs != NULL) {
        destroy_sync(set->syncs);
    }
}

void set_sync_end(struct set_sync *s, struct turn *turn)
{
    struct row_set *set = s->set;
    if (s->stream == 0) {
        return;
    }

    links_close(turn, s->stream);
    s->stream = 0;
    set->all->syncs--;
    if (s->is_complete) {
        set->stats.comparisons++;
    } else if (s->is_accepted) {
        set->stats.comparisons_broken++;
    }

    if (set->asking != s) {
        destroy_sync(s);
    }
    set_wake(set, turn, 1 + rng_below(turn->rng, PAUSE_US));
}

void set_sync_end_all(struct row_set *set, struct turn *turn)
{
    for (struct set_sync *s = set->syncs, *next; s != NULL; s = next) {
        next = s->next;
        set_sync_end(s, turn);
    }
}

static void complete_sync(struct set_sync *s)
{
    struct set_holder *holder = holders_find(&s->set->holders, s->holder);
    s->is_complete = true;
    if (holder != NULL) {
        holder->is_wanted = false;
        holder->margins[0].needs_scan = !range_is_empty(holder->margins[0].range); /* a wrong margin may have caused this sync */
        holder->margins[1].needs_scan = !range_is_empty(holder->margins[1].range);
        holders_on_sync(&s->set->holders, holder, s->round, s->cut);
    }
}

/* ---- our turn: a function returns false if the sync is over ---- */

static bool send_in_sync(struct set_sync *s, struct turn *turn, struct set_message m)
{
    if (!buffer_reserve(&s->out, SET_MESSAGE_HEAD_MAX + m.body.size)) {
        turn->counters->drop_no_memory++;
        return false;
    }

    struct writer w = writer_of(s->out.data, s->out.capacity);
    uint64_t lost = turn->counters->drop_no_memory;
    set_message_encode(&w, &m);
    links_send(turn, s->stream, writer_bytes(&w));

    if (m.kind != SET_MESSAGE_ROWS) {
        s->set->stats.bytes_out += w.size;
    }
    s->sent_at = turn->now;
    return turn->counters->drop_no_memory == lost;
}

static bool ask_program(struct set_sync *s, struct hearsay_set_request request)
{
    s->request = request;
    s->state = SYNC_ASKS;
    return true;
}

/* Counts an error as a drop. Returns true if there was none. */
static bool count_if_error(struct turn *turn, hearsay_err err)
{
    if (err == HEARSAY_ERR_NO_MEMORY) {
        turn->counters->drop_no_memory++;
    } else if (err == HEARSAY_ERR_MALFORMED) {
        turn->counters->drop_malformed++;
    }
    return err == HEARSAY_OK;
}

static hearsay_err on_set_rows(struct set_sync *s, struct hearsay_bytes body)
{
    size_t count = 0;
    buffer_clear(&s->received);
    if (!buffer_append(&s->received, body.data, body.size)) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    struct reader r = reader_of(buffer_bytes(&s->received));
    do {
        struct hearsay_row *row = &s->merging[count];
        if (count == SHIPMENT_ROWS || !set_message_get_row(&r, &row->position, &row->content)) {
            return HEARSAY_ERR_MALFORMED;
        }
        if (!range_has(s->range, row->position) || row->content.size > HEARSAY_ROW_MAX) {
            return HEARSAY_ERR_MALFORMED;
        }
        count++;
    } while (reader_left(&r) > 0);

    s->set->stats.rows_in += count;
    ask_program(s, (struct hearsay_set_request){.type = HEARSAY_SET_MERGE, .rows = s->merging, .count = count});
    return HEARSAY_OK;
}

static hearsay_err merge_queued_rows(struct set_sync *s)
{
    struct reader r = reader_of(buffer_bytes(&s->queued));
    uint32_t size = reader_u32(&r);
    hearsay_err err = on_set_rows(s, reader_take(&r, size));

    s->queued.size = reader_left(&r);
    memmove(s->queued.data, r.at, s->queued.size);
    return err;
}

static bool compare_further(struct set_sync *s, struct turn *turn)
{
    if (!s->has_step && !count_if_error(turn, hearsay_comparison_next(s->comparison, &s->step))) {
        return false;
    }

    /* The peer's turn begins only when it has merged all our rows. */
    struct hearsay_step next = s->step;
    s->has_step = s->rows_sent != s->rows_merged && next.type != HEARSAY_STEP_LIST && next.type != HEARSAY_STEP_FOUND;
    if (s->has_step) {
        s->state = SYNC_AWAITS_MERGE;
        return true;
    }

    switch (next.type) {
    case HEARSAY_STEP_SEND:
        comparison_adapt_width(s->comparison, turn->now - s->turned_at < QUICK_TURNS_US);
        s->turned_at = turn->now;
        return send_in_sync(s, turn, (struct set_message){SET_MESSAGE_STEP, .body = next.bytes});
    case HEARSAY_STEP_RECEIVE:
        s->state = SYNC_LISTENS;
        return true;
    case HEARSAY_STEP_LIST:
        return ask_program(s, (struct hearsay_set_request){.type = HEARSAY_SET_LIST, .range = next.range, .count = next.count});
    case HEARSAY_STEP_FOUND:
        s->set->stats.differences += next.count;
        return shipment_begin(&s->shipment, next.differences, next.count) || count_if_error(turn, HEARSAY_ERR_NO_MEMORY);
    default:
        complete_sync(s);
        return false;
    }
}

static bool work_once(struct set_sync *s, struct turn *turn)
{
    if (s->queued.size > 0) {
        return count_if_error(turn, merge_queued_rows(s));
    }
    if (s->rows_sent - s->rows_merged >= ROWS_AHEAD || s->unmerged_bytes >= ROWS_AHEAD_BYTES) {
        s->state = SYNC_AWAITS_MERGE;
        return true;
    }

    struct set_message rows = {.kind = SET_MESSAGE_ROWS};
    struct hearsay_set_request reading = {.type = HEARSAY_SET_READ};
    size_t count = shipment_next(&s->shipment, &rows.body);
    if (count > 0) {
        s->set->stats.rows_out += count;
        s->unmerged_sizes[s->rows_sent++ % ROWS_AHEAD] = (uint32_t)rows.body.size;
        s->unmerged_bytes += (uint32_t)rows.body.size;
        return send_in_sync(s, turn, rows);
    }

    reading.count = shipment_wanted(&s->shipment, &reading.positions);
    return reading.count > 0 ? ask_program(s, reading) : compare_further(s, turn);
}

static void work_on_sync(struct set_sync *s, struct turn *turn)
{
    s->state = SYNC_WORKS;
    s->moved_at = turn->now;
    while (s->state == SYNC_WORKS) {
        if (!work_once(s, turn)) {
            set_sync_end(s, turn);
            return;
        }
    }
}

/* ---- the program ---- */

/* Takes the program's answer to `request`, which may cover only a part of s->request. */
static hearsay_err take_answer(struct set_sync *s, const struct hearsay_set_request *request, const struct hearsay_row *rows, size_t count)
{
    struct hearsay_range stale;
    if (request->type == HEARSAY_SET_READ) {
        return shipment_take(&s->shipment, request->count, rows, count);
    }
    if (request->type == HEARSAY_SET_MERGE) {
        s->request.rows += request->count;
        s->request.count -= request->count;
        return HEARSAY_OK;
    }

    scan_shorten(comparison_scan(s->comparison), request->range.last);
    hearsay_err err = hearsay_comparison_list(s->comparison, rows, count);
    if (err == HEARSAY_OK && comparison_is_stale(s->comparison, &stale)) {
        rebuild_mark(&s->set->rebuild, stale, REBUILD_SOME_TIME);
    }
    return err;
}

/*
 * Tells the peer that a row has failed, so that neither side settles a moment by this sync. The message names the row only if we have just
 * reported it to our own program, which limits the rate of the peer's reports too.
 */
static bool send_flaw(struct set_sync *s, struct turn *turn)
{
    uint8_t body[9] = {(uint8_t)s->request.type};
    bool is_news = !s->has_sent_flaw || s->trial.has_reported;
    bytes_put_u64(body + 1, s->trial.reported);

    s->cut = 0;
    s->has_sent_flaw = true;
    return !is_news ||
           send_in_sync(s, turn, (struct set_message){SET_MESSAGE_FLAW, .body = {body, s->trial.has_reported ? sizeof body : 0}});
}

static void continue_sync(struct set_sync *s, struct turn *turn, enum trial_result result)
{
    bool is_merge = s->request.type == HEARSAY_SET_MERGE, is_flawed = result == TRIAL_SKIPPED || result == TRIAL_FAILED;
    s->moved_at = turn->now;
    if (is_merge && result == TRIAL_DONE) {
        s->exclusive_until = turn->now + EXCLUSIVE_US;
    }

    bool must_send_flaw = is_flawed || s->trial.has_reported;
    if ((must_send_flaw && !send_flaw(s, turn)) || result == TRIAL_FAILED) {
        set_sync_end(s, turn);
        return;
    }

    bool asks_again = result == TRIAL_AGAIN || (is_merge && s->request.count > 0);
    if (asks_again) {
        return;
    }

    if (!is_merge || send_in_sync(s, turn, (struct set_message){.kind = SET_MESSAGE_MERGED})) {
        work_on_sync(s, turn);
    } else {
        set_sync_end(s, turn);
    }
}

struct set_sync *set_sync_next_request(struct row_set *set, struct turn *turn, struct hearsay_set_request *request)
{
    for (;;) {
        struct set_sync *oldest = NULL;
        for (struct set_sync *s = set->syncs; s != NULL; s = s->next) {
            if (s->state == SYNC_ASKS && (oldest == NULL || s->moved_at < oldest->moved_at)) {
                oldest = s;
            }
        }
        if (oldest == NULL) {
            return NULL;
        }

        *request = oldest->request;
        if (faults_narrow(&set->faults, &oldest->trial, turn, request)) {
            return oldest;
        }
        continue_sync(oldest, turn, take_answer(oldest, request, NULL, 0) == HEARSAY_OK ? TRIAL_SKIPPED : TRIAL_FAILED);
    }
}

hearsay_err set_sync_answer(struct row_set *set, struct turn *turn, const struct hearsay_row *rows, size_t count, bool is_ok)
{
    struct set_sync *s = set->asking;
    hearsay_err err = is_ok ? take_answer(s, &set->request, rows, count) : HEARSAY_OK;
    if (err != HEARSAY_OK) {
        return err;
    }

    enum trial_result result =
        faults_on_answer(&set->faults, &s->trial, turn, &set->request, is_ok, comparison_scan(s->comparison)->range.last);
    size_t usable = set->request.type == HEARSAY_SET_READ ? count : 0; /* good rows may share the position of a bad one */
    if (result == TRIAL_SKIPPED && take_answer(s, &set->request, rows, usable) != HEARSAY_OK) {
        if (take_answer(s, &set->request, NULL, 0) != HEARSAY_OK) {
            result = TRIAL_FAILED;
        }
    }

    set->asking = NULL;
    if (s->stream == 0) {
        destroy_sync(s);
    } else {
        continue_sync(s, turn, result);
    }
    return HEARSAY_OK;
}

/* ---- the peer ---- */

static hearsay_err queue_set_rows(struct set_sync *s, struct hearsay_bytes body)
{
    uint8_t size[4];
    if (s->queued.size >= ROWS_AHEAD_BYTES + ROWS_AHEAD * sizeof size) {
        return HEARSAY_ERR_MALFORMED;
    }

    bytes_put_u32(size, (uint32_t)body.size);
    bool is_kept = buffer_append(&s->queued, size, sizeof size) && buffer_append(&s->queued, body.data, body.size);
    return is_kept ? HEARSAY_OK : HEARSAY_ERR_NO_MEMORY;
}

/* Reports the row that has failed at the peer. */
static void on_flaw(struct set_sync *s, struct turn *turn, struct reader body)
{
    uint8_t type = reader_u8(&body);
    uint64_t position = reader_u64(&body);
    if (body.is_bad || type > HEARSAY_SET_MERGE) {
        return;
    }

    bool may_report = s->flaws_heard < FAULTS_MAX;
    s->flaws_heard++;
    if (may_report) {
        faults_report(&s->set->faults, turn, (enum hearsay_set_request_type)type, position, s->who->name, s->who->name);
    }
}

static void resume_sync(struct set_sync *s, struct turn *turn)
{
    if (s->moved_at == turn->now) {
        s->steps++;
    } else {
        s->steps = 1;
    }

    if (s->steps <= STEPS_AT_ONCE || comparison_is_done(s->comparison)) {
        work_on_sync(s, turn);
    } else {
        s->state = SYNC_WORKS;
        set_wake(s->set, turn, 1);
    }
}

static bool is_in_turn(const struct set_sync *s, enum set_message_kind kind)
{
    switch (kind) {
    case SET_MESSAGE_ACCEPT:
        return !s->is_accepted;
    case SET_MESSAGE_STEP:
        return s->is_accepted && s->state == SYNC_LISTENS;
    case SET_MESSAGE_ROWS:
        return s->is_accepted && (s->state == SYNC_LISTENS || (s->state == SYNC_ASKS && s->request.type == HEARSAY_SET_MERGE));
    case SET_MESSAGE_MERGED:
        return s->rows_sent != s->rows_merged;
    default:
        return kind > SET_MESSAGE_OPEN;
    }
}

static void hear_greeting(struct set_sync *s, const struct set_message *m)
{
    comparison_allow_wide_turns(s->comparison);
    s->cut = min_u64(s->cut, m->cut);
}

bool set_sync_on_message(struct set_sync *s, struct turn *turn, const struct set_message *m)
{
    if (!is_in_turn(s, m->kind)) {
        return count_if_error(turn, HEARSAY_ERR_MALFORMED);
    }

    s->heard_at = turn->now;
    switch (m->kind) {
    case SET_MESSAGE_ACCEPT:
        s->is_accepted = true;
        hear_greeting(s, m);
        return true;
    case SET_MESSAGE_FLAW:
        s->cut = 0;
        on_flaw(s, turn, reader_of(m->body));
        return true;
    case SET_MESSAGE_ROWS:
        return count_if_error(turn, s->state == SYNC_LISTENS ? on_set_rows(s, m->body) : queue_set_rows(s, m->body));
    case SET_MESSAGE_STEP:
        if (!count_if_error(turn, hearsay_comparison_receive(s->comparison, m->body.data, m->body.size))) {
            return false;
        }
        resume_sync(s, turn);
        return true;
    case SET_MESSAGE_MERGED:
        s->unmerged_bytes -= s->unmerged_sizes[s->rows_merged++ % ROWS_AHEAD];
        if (s->state == SYNC_AWAITS_MERGE) {
            resume_sync(s, turn);
        }
        return true;
    default:
        if (m->kind != SET_MESSAGE_WAIT) {
            turn->counters->drop_unknown_type++;
        }
        return true;
    }
}

/* ---- the beginning ---- */

static bool is_program_stuck(const struct row_set *set, const struct turn *turn)
{
    return set->asker != SET_ASKER_NONE && turn->now - set->asked_at > REQUEST_US;
}

static bool is_exclusive(const struct set_sync *s, const struct turn *turn)
{
    return s->state == SYNC_ASKS || turn->now < s->exclusive_until;
}

static bool is_set_busy(const struct row_set *set, const struct turn *turn)
{
    const struct set_sync *s = set->syncs;
    while (s != NULL && !is_exclusive(s, turn)) {
        s = s->next;
    }
    return s != NULL;
}

static bool can_sync(const struct row_set *set, const struct turn *turn, const struct set_holder *holder)
{
    unsigned of_member = 0;
    if (!set->rebuild.is_built || set->all->syncs == SYNCS_MAX || is_program_stuck(set, turn) || is_set_busy(set, turn)) {
        return false;
    }

    for (const struct row_set *any = set->all->first; any != NULL; any = any->next) {
        for (const struct set_sync *s = any->syncs; s != NULL; s = s->next) {
            if (any == set && s->holder == holder->id) {
                return false;
            }
            if (s->stream != 0 && bytes_equal(pool_name(s->who), pool_name(holder->who))) {
                of_member++;
            }
        }
    }
    return of_member < SYNCS_OF_MEMBER_MAX;
}

static struct set_sync *begin_sync(struct row_set *set, struct turn *turn, const struct set_holder *holder, uint32_t stream, bool is_caller)
{
    struct set_sync *s = memory_zeros(turn->memory, sizeof *s);
    uint32_t salt = (uint32_t)rng_next(turn->rng);
    if (s == NULL || hearsay_comparison_create(set->sums, holder->common, is_caller, salt, &s->comparison) != HEARSAY_OK) {
        memory_free(turn->memory, s);
        turn->counters->drop_no_memory++;
        return NULL;
    }

    s->set = set;
    s->who = pool_hold(holder->who);
    s->trial.peer = s->who->name;
    s->state = is_caller ? SYNC_DIALS : SYNC_LISTENS;
    s->is_accepted = !is_caller;
    s->is_after_proof = holder->cut != 0;
    s->stream = stream;
    s->holder = holder->id;
    s->range = holder->common;
    s->round = set->holders.round;
    s->cut = set_cut(set, turn);
    s->heard_at = s->sent_at = s->moved_at = turn->now;
    s->exclusive_until = turn->now + EXCLUSIVE_US;

    shipment_init(&s->shipment, turn->memory);
    buffer_init(&s->out, turn->memory);
    buffer_init(&s->queued, turn->memory);
    buffer_init(&s->received, turn->memory);

    s->next = set->syncs;
    set->syncs = s;
    set->all->syncs++;
    return s;
}

/* Holders that dial each other at once, in a pair or a cycle, would all refuse as busy. So a node whose name sorts after the caller's
 * ends its own unanswered calls. */
static void give_way(struct row_set *set, struct turn *turn, const struct set_holder *caller)
{
    struct hearsay_bytes ours = sets_own_name(set->all), theirs = pool_name(caller->who);
    bool is_behind = ours.size != theirs.size ? ours.size > theirs.size : memcmp(ours.data, theirs.data, ours.size) > 0;
    for (struct set_sync *s = set->syncs, *next; is_behind && s != NULL; s = next) {
        next = s->next;
        if (!s->is_accepted && (s->holder == caller->id || is_exclusive(s, turn))) {
            set_sync_end(s, turn);
        }
    }
}

bool set_sync_on_open(struct row_set *set, struct turn *turn, struct set_holder *holder, uint32_t stream, const struct set_message *open)
{
    give_way(set, turn, holder);
    holder->is_wanted = !can_sync(set, turn, holder); /* if we cannot sync now, we call back later */
    struct set_sync *s = holder->is_wanted ? NULL : begin_sync(set, turn, holder, stream, false);
    if (s == NULL) {
        set_wake(set, turn, CALL_AGAIN_US + rng_below(turn->rng, CALL_AGAIN_US));
        return false;
    }

    hear_greeting(s, open);
    if (!send_in_sync(s, turn, (struct set_message){SET_MESSAGE_ACCEPT, .cut = s->cut, .body = {&sync_flags, 1}})) {
        set_sync_end(s, turn);
    }
    return true;
}

void set_sync_on_connected(struct set_sync *s, struct turn *turn)
{
    struct set_message m = {SET_MESSAGE_OPEN, sets_own_name(s->set->all), s->set->shard, s->range.first, s->range.last,
                            .cut = s->cut,    .body = {&sync_flags, 1}};
    if (send_in_sync(s, turn, m)) {
        work_on_sync(s, turn);
    } else {
        set_sync_end(s, turn);
    }
}

/* Starts syncs with the holders whose roots differ, in turn. Those that must wait stay wanted. */
static void call_next_holder(struct row_set *set, struct turn *turn)
{
    const struct set_holders *h = &set->holders;
    for (uint32_t tried = 0, first = set->next_called; tried < h->count; tried++) {
        struct set_holder *holder = &h->all[(first + tried) % h->count];
        if (holder->is_wanted && is_set_busy(set, turn)) {
            set_wake(set, turn, CALL_AGAIN_US);
            return;
        }

        if (holder->is_wanted && can_sync(set, turn, holder)) {
            const struct identity *target = holders_reach(h, holder);
            uint32_t stream = target == NULL ? 0 : links_open(turn, MESSAGE_SET, target);
            holder->is_wanted = false;
            set->next_called = (first + tried + 1) % h->count;
            if (stream != 0 && begin_sync(set, turn, holder, stream, true) == NULL) {
                links_close(turn, stream);
            }
        }
    }
}

static bool keep_sync_alive(struct set_sync *s, struct turn *turn)
{
    struct set_holder *holder = holders_find(&s->set->holders, s->holder);
    if (holder != NULL && s->state != SYNC_ASKS) {
        faults_check_wait(&s->set->faults, turn, s->who->name, s->moved_at, &holder->report_at);
    }

    bool has_timed_out = turn->now > links_deadline(turn, s->stream, s->heard_at, SILENCE_US) || turn->now - s->moved_at > STANDSTILL_US;
    if (has_timed_out || is_program_stuck(s->set, turn)) {
        turn->counters->drop_stream_timeout++;
        return false;
    }

    bool is_quiet = s->is_accepted && turn->now - s->sent_at >= KEEPALIVE_US;
    return !is_quiet || send_in_sync(s, turn, (struct set_message){.kind = SET_MESSAGE_WAIT});
}

void set_sync_on_timer(struct row_set *set, struct turn *turn)
{
    for (struct set_sync *s = set->syncs, *next; s != NULL; s = next) {
        next = s->next;
        if (s->stream != 0 && !keep_sync_alive(s, turn)) {
            set_sync_end(s, turn);
        } else if (s->state == SYNC_WORKS) {
            work_on_sync(s, turn);
        }
    }

    call_next_holder(set, turn);
}
