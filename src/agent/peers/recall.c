/* SPDX-License-Identifier: MIT
 *
 * See recall.h. Our own pauses and isolation belong to every answer: whoever was away or cut off judges badly.
 */
#include "agent/peers/recall.h"

#include "agent/log/eventlog.h"
#include "agent/log/problems.h"
#include "common/explain/recall.h"
#include "core/wire/msgpack.h"

#define RECORDS_MOST 256
#define RECORD_BYTES 1536

struct fields {
    struct writer w;
    uint32_t count;
};

static void add(struct fields *f, uint64_t key)
{
    msgpack_put_uint(&f->w, key);
    f->count++;
}

static void add_evidence(void *context, const char *key, const char *text, uint64_t number)
{
    struct fields *f = context;
    for (uint32_t i = 0; i < RECALL_EVIDENCE_COUNT; i++) {
        if (strcmp(recall_evidence[i], key) != 0) {
            continue;
        }
        add(f, RECALL_EVIDENCE + i);
        if (text != NULL) {
            msgpack_put_raw(&f->w, bytes_of_string(text));
        } else {
            msgpack_put_uint(&f->w, number);
        }
    }
}

static size_t put_record(const struct hearsay_record *record, struct hearsay_bytes asked, uint64_t age_ms, uint8_t *room, size_t size)
{
    uint8_t content[RECORD_BYTES];
    struct fields f = {.w = writer_of(content, sizeof content)};
    struct writer w = writer_of(room, size);
    add(&f, RECALL_AGE);
    msgpack_put_uint(&f.w, age_ms);
    add(&f, RECALL_EVENT);
    msgpack_put_text(&f.w, record->type == HEARSAY_EVENT_COUNT ? "note" : hearsay_event_text(record->type));
    if (!bytes_equal(bytes_of_string(record->name), asked)) {
        add(&f, RECALL_NAME);
        msgpack_put_raw(&f.w, bytes_of_string(record->name));
    }
    eventlog_visit_cause(&record->cause, add_evidence, &f);
    msgpack_put_map(&w, f.count);
    writer_put(&w, content, f.w.size);
    return w.is_full || f.w.is_full ? 0 : w.size;
}

static bool is_wanted(const struct agent *agent, const struct hearsay_record *record, struct hearsay_bytes name)
{
    return record->name != NULL && (bytes_equal(bytes_of_string(record->name), name) ||
                                    ((record->cause.reason == HEARSAY_BECAUSE_PAUSED || record->cause.reason == HEARSAY_BECAUSE_ISOLATED) &&
                                     strcmp(record->name, agent->name) == 0));
}

/* A node works around a bad path, so that no probe fails and nothing is recorded. Its list of problems knows. */
static const char *current_problem(const struct agent *agent, struct hearsay_bytes name)
{
    static const char *const of_paths[] = {"udp-blocked", "tcp-blocked", "packet-loss", "address-unreachable", "send-refused"};
    for (const struct hearsay_problem *p = problems_next(NULL); p != NULL; p = problems_next(p)) {
        bool is_telling = p->kind->blocks_readiness;
        for (size_t i = 0; i < sizeof of_paths / sizeof of_paths[0]; i++) {
            is_telling |= strcmp(p->kind->id, of_paths[i]) == 0;
        }
        if (is_telling && msgpack_is(name, p->about[0] == '\0' ? agent->name : p->about)) {
            return p->kind->id;
        }
    }
    return NULL;
}

static void put_problem(struct writer *w, const char *id)
{
    msgpack_put_map(w, 3);
    msgpack_put_uint(w, RECALL_AGE);
    msgpack_put_uint(w, 0);
    msgpack_put_uint(w, RECALL_EVENT);
    msgpack_put_text(w, "problem");
    msgpack_put_uint(w, RECALL_EVIDENCE); /* the reason */
    msgpack_put_text(w, id);
}

size_t recall_answer(const struct agent *agent, struct hearsay_bytes name, uint8_t *out, size_t size)
{
    uint8_t *room = must(malloc(size)); /* records, oldest first; the oldest give way */
    size_t starts[RECORDS_MOST + 1] = {0}, count = 0;
    struct hearsay_record record;
    const char *problem = current_problem(agent, name);
    const size_t head = problem == NULL ? 8 : 24 + strlen(problem);
    for (size_t position = 0; size > head && hearsay_next_record(agent->node, &position, &record);) {
        uint8_t one[RECORD_BYTES];
        size_t first = 0, length = !is_wanted(agent, &record, name)
                                       ? 0
                                       : put_record(&record, name, agent_ago_ms(agent, record.at_us), one, sizeof one);
        if (length == 0 || length > size - head) {
            continue;
        }
        while (starts[count] - starts[first] + length > size - head || count - first == RECORDS_MOST) {
            first++;
        }
        size_t dropped = starts[first];
        memmove(room, room + dropped, starts[count] - dropped);
        count -= first;
        for (size_t i = 0; i <= count; i++) {
            starts[i] = starts[i + first] - dropped;
        }
        memcpy(room + starts[count], one, length);
        starts[count + 1] = starts[count] + length;
        count++;
    }
    struct writer w = writer_of(out, size);
    msgpack_put_array(&w, (uint32_t)count + 1 + (problem != NULL));
    msgpack_put_uint(&w, RECALL_VERSION);
    if (problem != NULL) {
        put_problem(&w, problem);
    }
    for (size_t i = count; i > 0; i--) {
        writer_put(&w, room + starts[i - 1], starts[i] - starts[i - 1]);
    }
    free(room);
    return w.size;
}
