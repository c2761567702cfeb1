/* SPDX-License-Identifier: MIT
 *
 * See tombstones.h.
 */
#include "core/store/deletes/tombstones.h"

#include "core/base/search.h"
#include "core/store/merkle/merkle.h"

#include <string.h>

#define AWAY_US 120000000u /* not seen for so long: away */
#define BRIEF_EPOCHS 600
#define DROPS_AT_ONCE 16

void tombstones_init(struct tombstones *t, const struct hearsay_allocator *memory, uint64_t purge_hlc, uint64_t host_now)
{
    *t = (struct tombstones){.memory = memory, .purge_hlc = purge_hlc, .started_at = host_now, .window_at = host_now, .late_least = UINT32_MAX};
}

void tombstones_deinit(struct tombstones *t)
{
    memory_free(t->memory, t->rows);
    *t = (struct tombstones){.memory = t->memory};
}

/* Where the member's row is, or belongs. */
static uint32_t position_of(const struct tombstones *t, uint64_t member)
{
    uint32_t low = 0;
    LOWER_BOUND(low, t->count, t->rows[middle].member < member);
    return low;
}

static struct tombstones_row *find(const struct tombstones *t, uint64_t member)
{
    uint32_t at = position_of(t, member);
    return at < t->count && t->rows[at].member == member ? &t->rows[at] : NULL;
}

/* The one that was away for longest makes room. */
static struct tombstones_row *oldest(struct tombstones *t)
{
    struct tombstones_row *row = &t->rows[0];
    for (uint32_t i = 1; i < t->count; i++) {
        row = (int64_t)(t->rows[i].alive_at - row->alive_at) < 0 ? &t->rows[i] : row;
    }
    return row;
}

static struct tombstones_row *add(struct tombstones *t, uint64_t member)
{
    if (t->count == TOMBSTONES_ROWS_MAX) {
        struct tombstones_row *row = oldest(t);
        memmove(row, row + 1, (size_t)(&t->rows[--t->count] - row) * sizeof *row);
    }
    if (!MEMORY_RESERVE(t->memory, t->rows, t->count, t->capacity, 8)) {
        return NULL;
    }
    uint32_t at = position_of(t, member);
    memmove(&t->rows[at + 1], &t->rows[at], (t->count++ - at) * sizeof *t->rows);
    t->rows[at] = (struct tombstones_row){.member = member, .born = TOMBSTONES_UNBORN};
    return &t->rows[at];
}

/* Up to which epoch have those who are here all that we have? */
static uint32_t floor_for_newcomer(const struct tombstones *t, uint64_t host_now, uint32_t horizon)
{
    uint32_t floor = horizon;
    for (uint32_t i = 0; i < t->count; i++) {
        const struct tombstones_row *row = &t->rows[i];
        floor = row->epoch != 0 && row->epoch < floor && host_now - row->alive_at < TOMBSTONES_HERE_US ? row->epoch : floor;
    }
    return floor;
}

void tombstones_see(struct tombstones *t, uint64_t member, uint64_t host_now, uint32_t horizon)
{
    struct tombstones_row *row = find(t, member);
    if (row == NULL && (row = add(t, member)) != NULL) {
        row->floor = floor_for_newcomer(t, host_now, horizon);
        row->since = horizon;
    }
    if (row != NULL) {
        row->alive_at = host_now;
    }
}

static void note_met(struct tombstones *t, struct tombstones_row *row, uint32_t epoch)
{
    row->met = epoch;
    t->met_most = epoch > t->met_most ? epoch : t->met_most;
}

bool tombstones_recall(struct tombstones *t, uint64_t member, uint32_t met, uint64_t alive_at)
{
    struct tombstones_row *row = find(t, member);
    if (row == NULL && (row = add(t, member)) != NULL) {
        row->kept = met;
        row->floor = met < t->late_least ? met : t->late_least - 1;
        t->is_disk_ahead |= row->floor != met; /* or the next start would believe the disk again */
        row->alive_at = alive_at;
        note_met(t, row, row->floor);
    }
    return row != NULL;
}

const struct tombstones_row *tombstones_row(const struct tombstones *t, uint64_t member)
{
    return find(t, member);
}

void tombstones_on_equal(struct tombstones *t, uint64_t member, uint32_t epoch)
{
    struct tombstones_row *row = find(t, member);
    if (row != NULL) {
        row->epoch = epoch > row->epoch ? epoch : row->epoch;
        t->has_news = t->has_news || (epoch > row->met && row->kept < t->newest);
        note_met(t, row, epoch > row->met ? epoch : row->met);
    }
}

void tombstones_on_matched(struct tombstones *t, uint64_t member, uint32_t epoch)
{
    struct tombstones_row *row = find(t, member);
    if (row != NULL && epoch > row->epoch) {
        row->epoch = epoch;
    }
}

void tombstones_on_birth(struct tombstones *t, uint64_t member, uint32_t epoch)
{
    struct tombstones_row *row = find(t, member);
    if (row != NULL) {
        row->floor = row->since != 0 && epoch < row->floor ? epoch : row->floor; /* its disk is older than its visit */
        row->born = epoch;
    }
}

void tombstones_on_late(struct tombstones *t, uint32_t epoch)
{
    for (uint32_t i = 0; i < t->count; i++) {
        if (t->rows[i].epoch >= epoch) {
            t->rows[i].epoch = epoch - 1;
        }
        if (t->rows[i].floor >= epoch) {
            t->rows[i].floor = epoch - 1;
        }
    }
    t->window_low = t->window_low >= epoch ? epoch - 1 : t->window_low;
}

void tombstones_on_late_value(struct tombstones *t, uint32_t epoch)
{
    t->late_least = epoch < t->late_least ? epoch : t->late_least;
    if (epoch > t->met_most) {
        return; /* as when a newcomer is filled */
    }
    t->met_most = epoch - 1;
    for (uint32_t i = 0; i < t->count; i++) {
        if (t->rows[i].met >= epoch) {
            t->rows[i].met = epoch - 1;
            t->has_news = true;
            t->is_disk_ahead |= t->rows[i].kept >= epoch;
        }
    }
}

/* The epoch at which this member holds the line. */
static uint32_t held_by(const struct tombstones_row *row, const struct tombstones_terms *terms)
{
    uint64_t forget = terms->forget_us / 1000 / MERKLE_EPOCH_MS;
    uint32_t held = row->epoch > row->floor ? row->epoch : row->floor;
    return row->since > held + forget ? row->since - (uint32_t)forget : held;
}

uint32_t tombstones_stable(const struct tombstones *t, const struct tombstones_terms *terms)
{
    uint32_t stable = terms->horizon;
    bool is_alone = true;
    for (uint32_t i = 0; i < t->count; i++) {
        const struct tombstones_row *row = &t->rows[i];
        uint64_t away = terms->now - row->alive_at;
        if (away < terms->forget_us && !(terms->is_crowded && away > AWAY_US)) {
            stable = held_by(row, terms) < stable ? held_by(row, terms) : stable;
            is_alone = false;
        }
    }
    bool may_come = is_alone && terms->now - t->started_at < terms->forget_us && !terms->is_crowded;
    return may_come ? 0 : stable;
}

bool tombstones_advance(struct tombstones *t, const struct tombstones_terms *terms)
{
    uint32_t stable = tombstones_stable(t, terms);
    if (t->window_at > terms->now || terms->now - t->window_at < terms->grace_us) {
        t->window_low = stable < t->window_low ? stable : t->window_low;
        return false;
    }
    uint64_t held_ms = (uint64_t)(stable < t->window_low ? stable : t->window_low) * MERKLE_EPOCH_MS, grace_ms = terms->grace_us / 1000;
    t->window_at = terms->now;
    t->window_low = stable;
    uint64_t line_ms = held_ms < grace_ms ? 0 : (held_ms - grace_ms) / TOMBSTONES_MINUTE_MS * TOMBSTONES_MINUTE_MS;
    return !terms->is_led && tombstones_adopt(t, hlc_of_ms(line_ms));
}

static bool is_forgotten(const struct tombstones_row *row, const struct tombstones_terms *terms)
{
    return terms->now - row->alive_at >= terms->forget_us && terms->now - row->alive_at >= TOMBSTONES_HERE_US;
}

static struct tombstones_row *older(struct tombstones_row *known, struct tombstones_row *row)
{
    return known == NULL || (int64_t)(row->alive_at - known->alive_at) < 0 ? row : known;
}

/* Jobs that come and go make room for each other, and do not displace a machine that was switched off. */
static struct tombstones_row *find_surplus(struct tombstones *t, const struct tombstones_terms *terms)
{
    struct tombstones_row *first = NULL, *first_brief = NULL;
    uint32_t all = 0, forgotten = 0, brief = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        struct tombstones_row *row = &t->rows[i];
        bool is_gone = is_forgotten(row, terms), is_brief = is_gone && row->since != 0 && row->met < row->since + BRIEF_EPOCHS;
        if (row->met != 0) {
            all++;
            forgotten += is_gone;
            brief += is_brief;
            first = older(first, row);
            first_brief = is_brief ? older(first_brief, row) : first_brief;
        }
    }
    if (brief > TOMBSTONES_BRIEF_MAX) {
        return first_brief;
    }
    return forgotten > TOMBSTONES_FORGOTTEN_MAX || all > TOMBSTONES_ROWS_MAX - TOMBSTONES_ROWS_SPARE ? first : NULL;
}

void tombstones_tidy(struct tombstones *t, const struct tombstones_terms *terms)
{
    uint32_t count = 0;
    if (t->tidied == terms->horizon) {
        return;
    }
    t->tidied = terms->horizon;
    for (uint32_t i = 0; i < t->count; i++) {
        const struct tombstones_row *row = &t->rows[i];
        if (row->met != 0 || row->kept != 0 || !is_forgotten(row, terms)) {
            t->rows[count++] = *row;
        }
    }
    t->count = count;
    struct tombstones_row *row;
    for (unsigned i = 0; i < DROPS_AT_ONCE && (row = find_surplus(t, terms)) != NULL; i++) {
        row->met = 0;
        t->has_news = t->has_news || row->kept != 0;
    }
}

bool tombstones_adopt(struct tombstones *t, uint64_t line)
{
    if (line <= t->purge_hlc) {
        return false;
    }
    t->purge_hlc = line;
    return true;
}

void tombstones_step_back(struct tombstones *t, uint32_t epoch)
{
    uint64_t ms = ((uint64_t)epoch - 1) * MERKLE_EPOCH_MS, line = hlc_of_ms(ms - ms % TOMBSTONES_MINUTE_MS);
    if (t->purge_hlc > line) {
        t->purge_hlc = line;
        t->has_purged = true;
    }
    t->purging = t->purging > line ? line : t->purging;
    t->newest = t->newest > epoch ? epoch : t->newest;
    tombstones_on_late(t, epoch);
    tombstones_on_late_value(t, epoch);
    for (uint32_t i = 0; i < t->count; i++) {
        struct tombstones_row *row = &t->rows[i];
        row->since = row->since > epoch ? epoch : row->since;
        if ((int64_t)(row->alive_at - t->started_at) < 0) { /* the wrong clock told how long it had been away */
            row->alive_at = t->started_at - TOMBSTONES_HERE_US;
        }
    }
}

void tombstones_begin_purge(struct tombstones *t, uint64_t hlc)
{
    t->purging = hlc > t->purging ? hlc : t->purging;
}

void tombstones_on_purged(struct tombstones *t, bool has_removed, bool has_more)
{
    t->has_purged = t->has_purged || has_removed;
    t->purging = has_more ? t->purging : 0;
}

void tombstones_on_saving_rows(struct tombstones *t, uint32_t rows)
{
    for (uint32_t i = 0; i < rows; i++) {
        t->rows[i].kept = t->rows[i].met;
    }
    t->has_news = t->is_disk_ahead = false;
}

bool tombstones_on_saving_line(struct tombstones *t)
{
    bool has_purged = t->has_purged;
    t->has_purged = false;
    return has_purged;
}

void tombstones_on_unsaved(struct tombstones *t, bool had_rows, bool had_purged)
{
    for (uint32_t i = 0; i < t->count && had_rows; i++) {
        t->rows[i].kept = t->rows[i].met == 0; /* so that every row is written again, also one that is to go */
    }
    t->is_disk_ahead = t->is_disk_ahead || had_rows;
    t->has_purged = t->has_purged || had_purged;
}
