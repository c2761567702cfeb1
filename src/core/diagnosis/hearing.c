/* SPDX-License-Identifier: MIT
 *
 * How a member heard of a user event: see diagnosis.h.
 */
#include "core/diagnosis/diagnosis.h"

#include "core/wire/msgpack.h"

#define PAYLOAD_SEED 11 /* all must hash alike */

struct hearing_question hearing_of(const struct hearsay_hearing *hearing)
{
    return (struct hearing_question){hearing->ltime, bytes_hash(hearing->payload, PAYLOAD_SEED), hearing->name};
}

size_t hearing_put_question(const struct hearing_question *question, uint8_t *out, size_t size)
{
    struct writer w = writer_of(out, size);
    msgpack_put_array(&w, 4);
    msgpack_put_uint(&w, HEARING_VERSION);
    msgpack_put_uint(&w, question->ltime);
    msgpack_put_uint(&w, question->payload);
    msgpack_put_raw(&w, question->name);
    return w.is_full ? 0 : w.size;
}

size_t hearing_put_answer(const struct hearing_answer *answer, uint8_t *out, size_t size)
{
    struct writer w = writer_of(out, size);
    msgpack_put_array(&w, answer->has_heard ? 4 : 1);
    msgpack_put_uint(&w, HEARING_VERSION);
    if (answer->has_heard) {
        msgpack_put_uint(&w, answer->age_us);
        msgpack_put_uint(&w, answer->how);
        msgpack_put_raw(&w, answer->from);
    }
    return w.is_full ? 0 : w.size;
}

bool hearing_read_question(struct hearsay_bytes bytes, struct hearing_question *question)
{
    struct reader r = reader_of(bytes);
    uint32_t count = msgpack_get_array(&r);
    if (count < 4 || msgpack_get_uint(&r, UINT64_MAX) != HEARING_VERSION) {
        return false;
    }
    question->ltime = msgpack_get_uint(&r, UINT64_MAX);
    question->payload = msgpack_get_uint(&r, UINT64_MAX);
    question->name = msgpack_get_raw(&r);
    return !r.is_bad;
}

bool hearing_read_answer(struct hearsay_bytes bytes, struct hearing_answer *answer)
{
    struct reader r = reader_of(bytes);
    uint32_t count = msgpack_get_array(&r);
    *answer = (struct hearing_answer){.has_heard = count >= 4};
    if (count == 0 || msgpack_get_uint(&r, UINT64_MAX) != HEARING_VERSION) {
        return false;
    }
    if (answer->has_heard) {
        answer->age_us = msgpack_get_uint(&r, INT64_MAX / 4);
        answer->how = (enum hearsay_heard)msgpack_get_uint(&r, HEARSAY_HEARD_EXCHANGE);
        answer->from = msgpack_get_raw(&r);
    }
    return !r.is_bad && answer->from.size <= HEARSAY_NAME_MAX;
}

bool hearing_find(const struct hearsay_node *node, struct hearsay_bytes name, uint64_t ltime, struct hearsay_hearing *found)
{
    struct hearsay_hearing h;
    bool is_found = false;
    for (uint64_t position = 0; hearsay_next_hearing(node, &position, &h);) {
        if ((name.size == 0 || bytes_equal(h.name, name)) && (ltime == 0 || h.ltime == ltime)) {
            *found = h;
            is_found = true;
        }
    }
    return is_found;
}

size_t hearing_answer(const struct diagnosis *d, struct hearsay_bytes question, uint8_t *out, size_t size)
{
    struct hearing_question asked;
    struct hearing_answer answer = {.has_heard = false};
    struct hearsay_hearing h;
    if (!hearing_read_question(question, &asked)) {
        return 0;
    }
    for (uint64_t position = 0; !answer.has_heard && hearsay_next_hearing(d->node, &position, &h);) {
        if (h.ltime == asked.ltime && bytes_equal(h.name, asked.name) && hearing_of(&h).payload == asked.payload) {
            const char *from = hearsay_name_at(d->node, &h.from);
            answer = (struct hearing_answer){.has_heard = true,
                                             .age_us = d->now > h.at_us ? d->now - h.at_us : 0,
                                             .how = h.how,
                                             .from = bytes_of_string(from == NULL ? "" : from)};
        }
    }
    return hearing_put_answer(&answer, out, size);
}
