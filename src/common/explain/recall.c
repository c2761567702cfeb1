/* SPDX-License-Identifier: MIT
 *
 * See recall.h. Times are ages, so no two clocks are compared: a record is placed by the asker's clock at the moment its answer came.
 */
#include "common/explain/recall.h"

#include "common/explain/symptoms.h"
#include "core/wire/msgpack.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OBSERVERS_MOST 100000

static bool add_observer(struct recall *recall, struct hearsay_bytes from)
{
    bool is_full = recall->observer_count >= OBSERVERS_MOST;
    void *more = is_full ? NULL : realloc(recall->observers, (recall->observer_count + 1) * sizeof *recall->observers);
    if (more == NULL) {
        return false;
    }
    recall->observers = more;
    recall->copy_text(recall->observers[recall->observer_count++], sizeof *recall->observers, from);
    return true;
}

static bool read_record(const struct recall *recall, struct reader *r, struct recall_record *one, const char *name, uint64_t now_ms)
{
    struct story_record *s = &one->record;
    snprintf(s->name, sizeof s->name, "%s", name);
    for (uint32_t n = msgpack_get_map(r); n > 0 && !r->is_bad; n--) {
        uint64_t field = msgpack_get_uint(r, UINT64_MAX);
        if (field == RECALL_AGE) {
            uint64_t age = msgpack_get_uint(r, UINT64_MAX);
            s->at_ms = age < now_ms ? now_ms - age : 0;
        } else if (field == RECALL_EVENT) {
            recall->copy_text(s->event, sizeof s->event, msgpack_get_raw(r));
        } else if (field == RECALL_NAME) {
            recall->copy_text(s->name, sizeof s->name, msgpack_get_raw(r));
        } else if (field - RECALL_EVIDENCE < RECALL_EVIDENCE_COUNT) {
            story_read_value(r, s, bytes_of_string(recall_evidence[field - RECALL_EVIDENCE]), recall->copy_text);
        } else {
            msgpack_skip(r);
        }
    }
    return !r->is_bad;
}

void recall_add(struct recall *recall, const char *name, struct hearsay_bytes from, struct hearsay_bytes payload, uint64_t now_ms)
{
    struct reader r = reader_of(payload);
    uint32_t count = msgpack_get_array(&r);
    if (count == 0 || msgpack_get_uint(&r, UINT64_MAX) != RECALL_VERSION || r.is_bad || !add_observer(recall, from)) {
        return;
    }
    recall->is_silent &= strcmp(recall->observers[recall->observer_count - 1], name) != 0;
    for (; count > 1; count--) {
        if (recall->count == recall->capacity) {
            size_t capacity = recall->capacity == 0 ? 64 : recall->capacity * 2;
            void *more = realloc(recall->at, capacity * sizeof *recall->at);
            if (more == NULL) {
                return;
            }
            recall->at = more;
            recall->capacity = capacity;
        }
        struct recall_record *one = &recall->at[recall->count];
        *one = (struct recall_record){.place = recall->count};
        snprintf(one->observer, sizeof one->observer, "%s", recall->observers[recall->observer_count - 1]);
        if (!read_record(recall, &r, one, name, now_ms)) {
            return;
        }
        recall->count++;
    }
}

static int by_time(const void *left, const void *right)
{
    const struct recall_record *a = left, *b = right;
    if (a->record.at_ms != b->record.at_ms) {
        return a->record.at_ms < b->record.at_ms ? -1 : 1;
    }
    int order = strcmp(a->observer, b->observer);
    return order != 0 ? order : a->place > b->place ? -1 : 1;
}

void recall_finish(struct recall *recall, const char *name)
{
    size_t i = 0;
    while (i < recall->count && strcmp(recall->at[i].record.name, name) != 0) {
        i++;
    }
    if (i == recall->count) {
        recall->count = 0;
    } else {
        qsort(recall->at, recall->count, sizeof recall->at[0], by_time);
    }
}

void recall_free(struct recall *recall)
{
    free(recall->at);
    free(recall->observers);
}

/* ---- records as facts ---- */

static void add_record(struct evidence *e, const struct recall_record *one)
{
    static const struct {
        const char *event, *reason; /* NULL = any */
        enum fact_kind kind;
        enum hearsay_status status; /* HEARSAY_NONE = unchanged */
    } meanings[] = {
        {"member-join", NULL, FACT_BACK, HEARSAY_ALIVE},
        {"member-suspect", NULL, FACT_SILENT, HEARSAY_SUSPECT},
        {"member-alive", NULL, FACT_REFUTED, HEARSAY_ALIVE},
        {"member-failed", NULL, FACT_FAILED, HEARSAY_FAILED},
        {"member-failed", "process-gone", FACT_REFUSED, HEARSAY_FAILED},
        {"member-learned", NULL, FACT_OTHER, HEARSAY_FAILED},
        {"member-learned", "goodbye", FACT_OTHER, HEARSAY_LEFT},
        {"member-leave", NULL, FACT_OTHER, HEARSAY_LEFT},
        {"member-leave", "leave-intent", FACT_REMOVED, HEARSAY_LEFT},
        {"member-leave", "goodbye", FACT_GOODBYE, HEARSAY_LEFT},
        {"note", "paused", FACT_PAUSED, HEARSAY_NONE},
    };
    const struct story_record *r = &one->record;
    struct fact fact = {FACT_OTHER, evidence_party(e, one->observer), e->focus, (int64_t)r->at_ms, (int64_t)r->at_ms, .count = 1, .total = 1};
    for (size_t i = 0; i < sizeof meanings / sizeof meanings[0]; i++) {
        if (strcmp(r->event, meanings[i].event) != 0 || (meanings[i].reason != NULL && strcmp(r->reason, meanings[i].reason) != 0)) {
            continue;
        }
        fact.kind = meanings[i].kind;
        fact.first_ms -= fact.kind == FACT_PAUSED ? (uint32_t)r->own_pause_ms : 0;
        evidence_add(e, fact);
        if (meanings[i].status != HEARSAY_NONE) {
            e->parties[e->focus].status = meanings[i].status;
            e->parties[e->focus].since_ms = fact.last_ms;
        }
    }
    if (strcmp(r->event, "problem") == 0 || strcmp(r->stream, "refused") == 0) {
        fact.kind = r->stream[0] == '\0' ? symptom_of(r->reason)->kind : FACT_REFUSED;
        evidence_add(e, fact);
    }
}

struct evidence *recall_as_evidence(const struct recall *recall, const char *name, int64_t now_ms)
{
    struct evidence *e = evidence_create("", now_ms);
    e->focus = evidence_party(e, name);
    e->parties[e->focus].status = recall->count > 0 ? HEARSAY_ALIVE : HEARSAY_NONE;
    e->parties[e->focus].reply = recall->is_silent ? REPLY_MISSING : REPLY_UNKNOWN;
    for (size_t i = 0; i < recall->count; i++) {
        if (strcmp(recall->at[i].record.name, name) == 0) {
            add_record(e, &recall->at[i]);
        }
    }
    return e;
}
