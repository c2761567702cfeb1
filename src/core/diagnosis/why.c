/* SPDX-License-Identifier: MIT
 *
 * What a node remembers about a member. Our own pauses and isolation belong to every answer: whoever was away or cut off judges badly.
 */
#include "core/diagnosis/diagnosis.h"

#include "core/wire/msgpack.h"

#define WHY_RECORDS_MOST 256

void why_evidence(const struct hearsay_cause *c, struct why_field out[RECALL_EVIDENCE_COUNT])
{
    const uint64_t numbers[] = {
        c->probe.relays_asked, c->probe.nacks,  c->probe.acks,   c->probe.waited_ms, c->confirmations, c->confirmations_wanted,
        c->timer_min_ms,       c->timer_max_ms, c->timer_ran_ms, c->own_health,      c->own_pause_ms,
    };
    const enum hearsay_path paths[] = {c->probe.direct, c->probe.indirect, c->probe.stream};
    out[0] = (struct why_field){c->reason == HEARSAY_BECAUSE_UNKNOWN ? NULL : hearsay_reason_text(c->reason), 0};
    out[1] = (struct why_field){c->accuser, 0};
    out[2] = (struct why_field){NULL, c->incarnation};
    for (size_t i = 0; i < 3; i++) {
        out[3 + i] = (struct why_field){paths[i] == HEARSAY_PATH_NOT_TRIED ? NULL : hearsay_path_text(paths[i]), 0};
    }
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        out[6 + i] = (struct why_field){NULL, numbers[i]};
    }
}

/* Returns false, and writes nothing, if the record does not fit. */
static bool put_record(struct writer *w, const struct why_field fields[RECALL_EVIDENCE + RECALL_EVIDENCE_COUNT])
{
    struct writer ahead = *w;
    uint32_t count = 0;
    for (size_t i = 0; i < RECALL_EVIDENCE + RECALL_EVIDENCE_COUNT; i++) {
        count += i == RECALL_AGE || fields[i].text != NULL || fields[i].number != 0;
    }
    msgpack_put_map(&ahead, count);
    for (size_t i = 0; i < RECALL_EVIDENCE + RECALL_EVIDENCE_COUNT; i++) {
        if (fields[i].text != NULL) {
            msgpack_put_uint(&ahead, i);
            msgpack_put_text(&ahead, fields[i].text);
        } else if (i == RECALL_AGE || fields[i].number != 0) {
            msgpack_put_uint(&ahead, i);
            msgpack_put_uint(&ahead, fields[i].number);
        }
    }
    *w = ahead.is_full ? *w : ahead;
    return !ahead.is_full;
}

/* A node works around a bad path, so that no probe fails and nothing is recorded. Its list of problems knows. */
static const char *current_problem(const struct diagnosis *d, struct hearsay_bytes name)
{
    static const char *const of_paths[] = {"udp-blocked", "tcp-blocked", "packet-loss", "address-unreachable", "send-refused"};
    for (const struct hearsay_problem *p = NULL; (p = hearsay_problems_next(d->problems, p)) != NULL;) {
        bool is_telling = p->kind->blocks_readiness;
        for (size_t i = 0; i < sizeof of_paths / sizeof of_paths[0]; i++) {
            is_telling |= msgpack_is(bytes_of_string(p->kind->id), of_paths[i]);
        }
        if (is_telling && msgpack_is(name, p->about[0] == '\0' ? d->name : p->about)) {
            return p->kind->id;
        }
    }
    return NULL;
}

size_t why_answer(const struct diagnosis *d, struct hearsay_bytes name, uint8_t *out, size_t size)
{
    struct writer records = writer_of((uint8_t[DIAGNOSIS_ANSWER_MAX]){0}, size > 8 ? size - 8 : 0), w = writer_of(out, size);
    struct why_field fields[RECALL_EVIDENCE + RECALL_EVIDENCE_COUNT] = {
        [RECALL_EVENT].text = "problem", [RECALL_EVIDENCE].text = current_problem(d, name)};
    struct hearsay_record r;
    size_t end = 0, count = fields[RECALL_EVIDENCE].text != NULL && put_record(&records, fields);
    while (hearsay_next_record(d->node, &end, &r)) {
    }
    for (bool fits = true; end > 0 && fits && count < WHY_RECORDS_MOST && hearsay_next_record(d->node, &(size_t){--end}, &r);) {
        bool is_asked = r.name != NULL && msgpack_is(name, r.name), is_ours = msgpack_is(bytes_of_string(r.name), d->name);
        if (is_asked || (is_ours && (r.cause.reason == HEARSAY_BECAUSE_PAUSED || r.cause.reason == HEARSAY_BECAUSE_ISOLATED))) {
            fields[RECALL_AGE].number = d->now > r.at_us ? (d->now - r.at_us) / 1000 : 0;
            fields[RECALL_EVENT].text = hearsay_event_text(r.type);
            fields[RECALL_NAME].text = is_asked ? NULL : r.name;
            why_evidence(&r.cause, fields + RECALL_EVIDENCE);
            count += fits = put_record(&records, fields);
        }
    }
    msgpack_put_array(&w, (uint32_t)count + 1);
    msgpack_put_uint(&w, RECALL_VERSION);
    writer_put(&w, records.data, records.size);
    return w.is_full ? 0 : w.size;
}
