/* SPDX-License-Identifier: MIT
 *
 * The messages of `hearsay query --batch`: any bytes are read without harm, and what is understood survives being written again. No answer
 * passes for a success unless it has the exit code 0.
 */
#include "fuzz.h"

#include "common/rpc/batch_wire.h"

static void try_question(struct hearsay_bytes bytes, struct text *room)
{
    struct batch_question q, again;
    if (batch_wire_read_question(bytes, &q)) {
        batch_wire_put_question(room, &q);
        FUZZ_CHECK(batch_wire_read_question(text_bytes(room), &again));
        FUZZ_CHECK(q.run == again.run && q.left_ms == again.left_ms && q.stamp_count == again.stamp_count);
        FUZZ_CHECK(memcmp(q.stamps, again.stamps, sizeof q.stamps) == 0);
        FUZZ_CHECK(bytes_equal(q.name, again.name) && bytes_equal(q.payload, again.payload));
    }
}

static void try_answer(struct hearsay_bytes bytes, struct text *room)
{
    struct batch_answer a, again;
    if (!batch_wire_read_answer(bytes, &a)) {
        return;
    }

    batch_wire_put_answer(room, &a);
    FUZZ_CHECK(batch_wire_read_answer(text_bytes(room), &again) && a.run == again.run && a.has_result == again.has_result);
    if (a.has_result) {
        FUZZ_CHECK(a.result.failure.size > 0 || a.result.exit_code == 0);
        FUZZ_CHECK(a.result.exit_code == again.result.exit_code && bytes_equal(a.result.failure, again.result.failure));
        FUZZ_CHECK(bytes_equal(a.result.output, again.result.output));
    } else {
        FUZZ_CHECK(memcmp(&a.greeting, &again.greeting, sizeof a.greeting) == 0);
    }
}

static void try_claims(struct hearsay_bytes rest)
{
    size_t before = rest.size;
    for (struct batch_claim claim; batch_wire_next_claim(&rest, &claim); before = rest.size) {
        FUZZ_CHECK(rest.size < before && claim.run != 0);
        for (struct hearsay_bytes name; batch_wire_next_host(&claim.hosts, &name);) {
            FUZZ_CHECK(memchr(name.data, '\0', name.size) == nullptr);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct text room = {0};
    try_question(bytes_of(data, size), &room);
    text_clear(&room);
    try_answer(bytes_of(data, size), &room);
    text_deinit(&room);
    try_claims(bytes_of(data, size));
    return 0;
}
