/* SPDX-License-Identifier: MIT
 *
 * What agents answer each other about events and about themselves: any bytes, cut into answers of members, are read without harm, what is
 * understood can be written again, and the spread that comes of it keeps its word: nobody before its teller, nobody before the sender,
 * figures in order.
 */
#include "fuzz.h"

#include "agent/peers/spread.h"
#include "agent/peers/vitals.h"

static void round_trip(struct hearsay_bytes bytes)
{
    uint8_t room[1024];
    struct hearing_question q, again_q;
    struct vital v, again_v;
    if (hearing_read_question(bytes, &q) && q.name.size < 512) {
        size_t size = hearing_put_question(&q, room, sizeof room);
        FUZZ_CHECK(size > 0 && hearing_read_question(bytes_of(room, size), &again_q));
        FUZZ_CHECK(q.ltime == again_q.ltime && q.payload == again_q.payload && bytes_equal(q.name, again_q.name));
    }
    if (vitals_read(bytes, &v)) {
        size_t size = diagnosis_put_vitals(&v, room, VITALS_BYTES);
        FUZZ_CHECK(size > 0 && vitals_read(bytes_of(room, size), &again_v) && memcmp(&v, &again_v, sizeof v) == 0);
    }
}

static void add(struct spread *s, unsigned number, struct hearsay_bytes bytes)
{
    uint8_t room[HEARING_BYTES];
    char name[16];
    struct hearing_answer a, again;
    round_trip(bytes);
    if (hearing_read_answer(bytes, &a)) {
        size_t size = hearing_put_answer(&a, room, sizeof room);
        FUZZ_CHECK(size > 0 && hearing_read_answer(bytes_of(room, size), &again));
        FUZZ_CHECK(a.has_heard == again.has_heard && a.age_us == again.age_us && a.how == again.how && bytes_equal(a.from, again.from));
        snprintf(name, sizeof name, "n%u", number);
        spread_add(s, name, &a, 1000000);
    }
}

static void check(const struct spread *s)
{
    FUZZ_CHECK(s->count <= s->answered && s->moved_us >= 0);
    FUZZ_CHECK(s->half_us <= s->most_us || s->most_us < 0);
    FUZZ_CHECK(s->most_us <= s->all_us || s->all_us < 0);
    for (size_t i = 0; i < s->count; i++) {
        const struct spread_node *n = &s->nodes[i];
        FUZZ_CHECK(n->after_us >= 0 && (i == 0 || n->after_us >= s->nodes[i - 1].after_us));
        FUZZ_CHECK(n->hops == SPREAD_NO_HOPS || n->hops <= s->hops);
        FUZZ_CHECK((n->hops == 0) == (n->how == HEARSAY_HEARD_OURS));
        for (size_t j = 0; j < s->count && n->hops != SPREAD_NO_HOPS && n->hops > 0; j++) {
            if (strcmp(s->nodes[j].name, n->from) == 0) {
                FUZZ_CHECK(s->nodes[j].hops + 1 == n->hops && s->nodes[j].at_us <= n->at_us);
            }
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct spread s = {.count = 0};
    unsigned number = 1;
    for (size_t at = 0; at < size && number < 64; number++) { /* a length, and so many bytes */
        size_t length = data[at] < size - at - 1 ? data[at] : size - at - 1;
        add(&s, number, bytes_of(data + at + 1, length));
        at += 1 + length;
    }
    spread_finish(&s);
    check(&s);
    spread_clear(&s);
    return 0;
}
