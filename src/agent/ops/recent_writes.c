/* SPDX-License-Identifier: MIT
 *
 * See recent_writes.h. Times are on the node's clock.
 */
#include "agent/ops/recent_writes.h"

#include "agent/log/log.h"
#include "core/turn/store_confirm.h"
#include "driver/seek.h"

constexpr uint64_t HEAD_START_US = 1000000;
constexpr uint64_t HEAD_START_US_PER_BYTE = 4; /* 2 Mbit/s */
constexpr uint64_t HEAD_START_MOST_US = STORE_CONFIRM_MS * UINT64_C(1000);

constexpr size_t QUESTIONS_MAX = 256;    /* writes times members; more answers at once could overflow the socket */
constexpr uint64_t RECENT_US = 10000000; /* a member that has been away for longer knows it, and holds its events */

/* All events of one kind share the question about a write. */
struct question {
    uint32_t ticket; /* 0 = it was not asked */
    bool is_over;
};

struct recent_write {
    uint32_t ticket;
    uint64_t hlc; /* 0 = it has not ended, or has failed, so its client cannot expect it anywhere */
    uint64_t head_start_until;
    struct question patient, impatient; /* for events that grant a head start, and for the others */
    size_t key_size;
    uint8_t key[HEARSAY_KEY_MAX];
};

struct recent_writes {
    uint64_t head_start_until; /* of all writes */
    uint64_t unasked_until;    /* of those that nobody will be asked about */
    uint64_t added;
    struct recent_write ring[RECENT_WRITES_MAX];
};

/* ---- recording ---- */

static uint64_t extend_head_start(struct agent *agent, size_t bytes)
{
    if (agent->recent_writes == nullptr) {
        agent->recent_writes = must(calloc(1, sizeof *agent->recent_writes));
    }

    struct recent_writes *r = agent->recent_writes;
    uint64_t now = hearsay_uv_now(agent->uv);
    uint64_t until = max_u64(r->head_start_until, now + HEAD_START_US) + bytes * HEAD_START_US_PER_BYTE;
    r->head_start_until = min_u64(until, now + HEAD_START_MOST_US);
    return r->head_start_until;
}

void recent_writes_add_change(struct agent *agent)
{
    uint64_t until = extend_head_start(agent, 0);
    agent->recent_writes->unasked_until = until;
}

void recent_writes_add(struct agent *agent, struct hearsay_bytes key, size_t value_size, uint32_t ticket)
{
    uint64_t until = extend_head_start(agent, key.size + value_size);
    struct recent_writes *r = agent->recent_writes;
    struct recent_write *w = &r->ring[r->added++ % RECENT_WRITES_MAX];
    if (!w->patient.is_over) {
        r->unasked_until = max_u64(r->unasked_until, w->head_start_until);
    }

    w->ticket = ticket;
    w->hlc = 0;
    w->head_start_until = until;
    w->patient = w->impatient = (struct question){};
    w->key_size = key.size;
    memcpy(w->key, key.data, key.size);
}

/* The head start counts from now, because the write has waited for our own disk. */
static void note_written(struct agent *agent, struct recent_write *w, const struct hearsay_event *report)
{
    if (report->copies > 0) {
        w->hlc = report->hlc;
        w->head_start_until = extend_head_start(agent, 0);
    }
}

static void note_answered(struct recent_write *w, const struct hearsay_event *report)
{
    w->impatient.is_over = true;
    w->patient.is_over |= w->patient.ticket == report->ticket;
}

void recent_writes_on_report(struct agent *agent, const struct hearsay_event *report, bool is_for_client)
{
    if (!report->is_ok && report->member.name != nullptr) {
        log_put(LOG_WARN,
                "agent: %s has not confirmed a write within %u s, so its handlers may read an old value; check its disk and store",
                report->member.name, STORE_CONFIRM_MS / 1000);
    }

    struct recent_writes *r = agent->recent_writes;
    for (size_t i = 0; r != nullptr && report->ticket != 0 && i < RECENT_WRITES_MAX; i++) {
        struct recent_write *w = &r->ring[i];
        if (w->ticket == report->ticket) {
            note_written(agent, w, report);
            return;
        }
        if (w->patient.ticket == report->ticket || w->impatient.ticket == report->ticket) {
            note_answered(w, report);
            return;
        }
    }

    if (is_for_client && report->is_ok) { /* later writes have displaced it, or it has deleted a prefix */
        recent_writes_add_change(agent);
    }
}

/* ---- waiting ---- */

static struct question *question_for(struct recent_write *w, const struct write_wait *wait)
{
    return wait->grants_head_start ? &w->patient : &w->impatient;
}

static void ask_members(struct agent *agent, struct recent_write *w, const struct write_wait *wait, uint64_t now)
{
    uint32_t patience_ms = 0;
    if (wait->grants_head_start && w->head_start_until > now) {
        patience_ms = (uint32_t)((w->head_start_until - now) / 1000 + 1);
    }

    struct hearsay_bytes key = bytes_of(w->key, w->key_size);
    uint32_t ticket = 0;
    if (seek_confirm(agent->uv, key, w->hlc, patience_ms, &ticket) == HEARSAY_OK) {
        question_for(w, wait)->ticket = ticket;
    }
}

/* Lists the writes that may not be everywhere yet, the newest first. */
static size_t find_open_writes(struct recent_writes *r, const struct write_wait *wait, uint64_t now, struct recent_write **open)
{
    size_t count = 0;
    for (uint64_t age = 1; age <= RECENT_WRITES_MAX && age <= r->added; age++) {
        struct recent_write *w = &r->ring[(r->added - age) % RECENT_WRITES_MAX];
        if (w->hlc != 0 && !question_for(w, wait)->is_over && now < w->head_start_until + RECENT_US) {
            open[count++] = w;
        }
    }
    return count;
}

void recent_writes_begin_wait(struct agent *agent, struct write_wait *wait)
{
    struct recent_writes *r = agent->recent_writes;
    if (r == nullptr) {
        return;
    }

    struct recent_write *open[RECENT_WRITES_MAX];
    uint64_t now = hearsay_uv_now(agent->uv);
    size_t count = find_open_writes(r, wait, now, open);
    bool needs_head_start = wait->grants_head_start && r->unasked_until > now;
    if (count == 0 && !needs_head_start) {
        return;
    }

    struct hearsay_stats stats = agent_stats(agent);
    if (stats.members == 1) {
        return;
    }

    uint64_t unasked_until = r->unasked_until;
    for (size_t i = 0; i < count; i++) {
        struct question *question = question_for(open[i], wait);
        if (question->ticket == 0 && (wait->count + 1) * (stats.alive + stats.suspect) <= QUESTIONS_MAX) {
            ask_members(agent, open[i], wait, now);
        }

        if (question->ticket != 0) {
            wait->tickets[wait->count++] = question->ticket;
        } else {
            unasked_until = max_u64(unasked_until, open[i]->head_start_until);
        }
    }
    wait->until = wait->grants_head_start ? unasked_until : 0;
}

void recent_writes_take_ticket(struct write_wait *wait, uint32_t ticket)
{
    for (size_t i = 0; i < wait->count; i++) {
        if (wait->tickets[i] == ticket) {
            wait->tickets[i] = wait->tickets[--wait->count];
            return;
        }
    }
}
