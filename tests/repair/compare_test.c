/* SPDX-License-Identifier: MIT
 *
 * The comparison alone: for any two tables, ranges and sizes of sums, both sides learn exactly the positions that differ. Damaged bytes,
 * wrong listings and failed allocations give errors.
 */
#include "model.h"

#include "core/compare/comparison.h"
#include "core/compare/sums.h"
#include "tests/input/property.h"
#include "tests/lib/allocator_counting.h"
#include "core/wire/set_message.h"

#include <stdio.h>
#include <stdlib.h>

#define GIVES(call, err) HOLDS((call) == (err), "%s gives %s", #call, #err)

static struct side {
    struct model model;
    struct hearsay_range range;
    struct allocator_counting memory;
    struct hearsay_sums *sums;
    struct hearsay_comparison *comparison;
    struct buffer found;
    bool is_done;
} sides[2];
static struct buffer transcript;

static struct hearsay_range draw_range(struct rng *rng, uint64_t mask)
{
    uint64_t a = rng_next(rng) & mask, b = rng_next(rng) & mask;
    return rng_below(rng, 3) > 0 ? MODEL_EVERYWHERE : (struct hearsay_range){a < b ? a : b, a < b ? b : a};
}

static void begin(struct rng *rng, size_t keys, uint64_t mask, bool has_ranges)
{
    static const uint64_t expected[] = {1, 3000, 40000, 0}, odds[] = {1, 2, 30, 1000, 1000000};
    uint64_t seed = rng_next(rng);
    buffer_init(&transcript, &memory_system);
    for (struct side *s = sides; s < sides + 2; s++) {
        uint64_t lacks = has_ranges ? PICK(rng, odds) : 100, differs = has_ranges ? PICK(rng, odds) : 100;
        struct hearsay_range held = has_ranges ? draw_range(rng, mask) : MODEL_EVERYWHERE;
        struct hearsay_range wanted = has_ranges ? draw_range(rng, mask) : MODEL_EVERYWHERE;
        *s = (struct side){.range = range_common(held, wanted), .found.memory = &memory_system};
        model_init(&s->model, keys, seed, mask);
        for (size_t key = 0; key < keys; key++) {
            s->model.versions[key] = rng_below(rng, lacks) == 0 ? 0 : 1 + 2 * key + (rng_below(rng, differs) == 0);
        }
        struct hearsay_allocator allocator = allocator_counting_of(&s->memory);
        s->sums = model_sums(&s->model, held, PICK(rng, expected), &allocator);
        GIVES(hearsay_comparison_create(s->sums, wanted, s == sides, (uint32_t)rng_next(rng), &s->comparison), HEARSAY_OK);
    }
}

static void begin_any(struct rng *rng)
{
    static const uint64_t masks[] = {UINT64_MAX, UINT64_MAX, 0xfff, 0xffffff, 0x8000000000000001, 0xff000000000000ff, 0};
    static const size_t sizes[] = {0, 1, 30, 300, 3000, 20000};
    size_t keys = PICK(rng, sizes);
    begin(rng, keys, PICK(rng, masks), true);
}

static void end(void)
{
    buffer_deinit(&transcript);
    for (struct side *s = sides; s < sides + 2; s++) {
        hearsay_comparison_destroy(s->comparison);
        hearsay_sums_destroy(s->sums);
        HOLDS(s->memory.blocks == 0 && s->memory.bytes_most < 4 << 20, "%zu blocks left, %zu bytes", s->memory.blocks,
              s->memory.bytes_most);
        buffer_deinit(&s->found);
        model_deinit(&s->model);
    }
}

static hearsay_err carry(struct rng *rng, struct hearsay_bytes message, struct side *to, bool damages)
{
    hearsay_err err = HEARSAY_OK;
    GIVES(buffer_append(&transcript, message.data, message.size), true);
    uint8_t *copy = transcript.data + transcript.size - message.size;
    if (damages && rng_below(rng, 4) == 0) {
        size_t at = rng_below(rng, message.size);
        copy[at] ^= (uint8_t)(1 << rng_below(rng, 8));
    }
    for (size_t at = 0, piece; at < message.size && err == HEARSAY_OK; at += piece) {
        piece = 1 + rng_below(rng, message.size - at);
        err = hearsay_comparison_receive(to->comparison, copy + at, piece);
    }
    return err;
}

/* Runs until neither side has anything to do. */
static hearsay_err talk(struct rng *rng, bool damages)
{
    struct hearsay_step step;
    hearsay_err err = HEARSAY_OK;
    for (int i = 0, idle = 0; idle < 2 && err == HEARSAY_OK && (err = hearsay_comparison_next(sides[i].comparison, &step)) == HEARSAY_OK;) {
        struct side *s = &sides[i];
        if (step.type == HEARSAY_STEP_SEND) {
            err = carry(rng, step.bytes, &sides[1 - i], damages);
            comparison_adapt_width(s->comparison, true);
            idle = 0;
        } else if (step.type == HEARSAY_STEP_LIST) {
            HOLDS(range_has(s->range, step.range.first) && range_has(s->range, step.range.last), "listings stay in the range");
            size_t count = model_answer(&s->model, &(struct hearsay_set_request){.range = step.range, .count = step.count});
            GIVES(hearsay_comparison_list(s->comparison, s->model.rows, count), HEARSAY_OK);
        } else if (step.type == HEARSAY_STEP_FOUND) {
            GIVES(buffer_append(&s->found, step.differences, step.count * sizeof *step.differences), true);
        } else {
            s->is_done = step.type == HEARSAY_STEP_DONE;
            i = 1 - i;
            idle++;
        }
    }
    return err;
}

static int by_position(const void *a, const void *b)
{
    const struct hearsay_difference *x = a, *y = b;
    return (x->position > y->position) - (x->position < y->position);
}

static void check_found(const struct side *s, const struct side *other)
{
    struct hearsay_difference *found = (void *)s->found.data;
    size_t count = s->found.size / sizeof *found, next = 0;
    if (count > 0) {
        qsort(found, count, sizeof *found, by_position);
    }
    for (size_t key = 0; key < s->model.keys;) {
        uint64_t position = s->model.positions[key];
        unsigned type = 0, differs = 0;
        for (; key < s->model.keys && s->model.positions[key] == position; key++) {
            type |= (s->model.versions[key] != 0) * HEARSAY_ONLY_HERE | (other->model.versions[key] != 0) * HEARSAY_ONLY_THERE;
            differs |= s->model.versions[key] != other->model.versions[key];
        }
        if (differs && range_has(s->range, position) && range_has(other->range, position)) {
            HOLDS(next < count && found[next].position == position && found[next].type == type, "key %zu differs as %u", key - 1, type);
            next++;
        }
    }
    HOLDS(s->is_done && next == count, "%zu differences, %zu found", next, count);
}

static void both_sides_learn_exactly_the_differences(struct rng *rng)
{
    begin_any(rng);
    GIVES(talk(rng, false), HEARSAY_OK);
    check_found(&sides[0], &sides[1]);
    check_found(&sides[1], &sides[0]);
    end();
}

/* Only large tables fill a wide turn. */
static void wide_turns_find_the_same_differences(struct rng *rng)
{
    if (rng_below(rng, 40) == 0) {
        begin(rng, 100000 + rng_below(rng, 400000), UINT64_MAX, true);
    } else {
        begin_any(rng);
    }
    comparison_allow_wide_turns(sides[0].comparison);
    comparison_allow_wide_turns(sides[1].comparison);

    GIVES(talk(rng, false), HEARSAY_OK);
    check_found(&sides[0], &sides[1]);
    check_found(&sides[1], &sides[0]);
    end();
}

static void damaged_messages_do_no_harm(struct rng *rng)
{
    begin(rng, 1000, UINT64_MAX, false);
    hearsay_err err = talk(rng, true);
    HOLDS(err == HEARSAY_OK || err == HEARSAY_ERR_MALFORMED, "error %d", err);
    end();
}

static void a_failed_allocation_is_reported(struct rng *rng)
{
    begin(rng, 1000, UINT64_MAX, false);
    struct allocator_counting *memory = &sides[rng_below(rng, 2)].memory;
    memory->fail_from = memory->calls + 1 + rng_below(rng, 20);
    memory->fail_once = true;
    hearsay_err err = talk(rng, false);
    HOLDS(err == (memory->failures > 0 ? HEARSAY_ERR_NO_MEMORY : HEARSAY_OK), "error %d", err);
    end();
}

static void saved_sums_load_unless_they_are_damaged(struct rng *rng)
{
    static uint8_t saved[8192], again[sizeof saved];
    struct model model;
    size_t size;
    model_init(&model, 100, rng_next(rng), UINT64_MAX);
    memset(model.versions, 1, 100 * sizeof *model.versions);
    struct hearsay_sums *sums = model_sums(&model, draw_range(rng, UINT64_MAX), 3000, NULL), *loaded;
    GIVES(hearsay_sums_save(sums, saved, sizeof saved, &size), HEARSAY_OK);
    GIVES(hearsay_sums_load(saved, size, NULL, &loaded), HEARSAY_OK);
    GIVES(hearsay_sums_save(loaded, again, size, &size), HEARSAY_OK);
    HOLDS(memcmp(saved, again, size) == 0 && hearsay_sums_root(loaded) == hearsay_sums_root(sums), "the same sums");
    GIVES(hearsay_sums_load(saved, rng_below(rng, size), NULL, &loaded), HEARSAY_ERR_MALFORMED);
    saved[rng_below(rng, rng_below(rng, 2) ? 32 : size)] ^= 4;
    GIVES(hearsay_sums_load(saved, size, NULL, &loaded), HEARSAY_ERR_MALFORMED);
    hearsay_sums_destroy(sums);
    hearsay_sums_destroy(loaded);
    model_deinit(&model);
}

static void wrong_use_is_refused(void)
{
    struct hearsay_sums *sums;
    struct hearsay_comparison *a, *b;
    struct hearsay_step step;
    uint64_t hash;
    size_t size;
    GIVES(hearsay_hash((uint8_t[16]){0}, &(struct hearsay_bytes){NULL, 1}, 1, &hash), HEARSAY_ERR_NULL);
    GIVES(hearsay_hash((uint8_t[16]){0}, NULL, 1, &hash), HEARSAY_ERR_NULL);
    GIVES(hearsay_sums_load(NULL, 1, NULL, &sums), HEARSAY_ERR_NULL);
    GIVES(hearsay_sums_create((struct hearsay_range){2, 1}, 0, NULL, &sums), HEARSAY_ERR_RANGE);
    GIVES(hearsay_sums_create((struct hearsay_range){1, 9}, 0, NULL, &sums), HEARSAY_OK);
    GIVES(hearsay_sums_change(sums, 10, 0, 1), HEARSAY_ERR_RANGE);
    GIVES(hearsay_sums_save(sums, NULL, 1, &size), HEARSAY_ERR_NULL);
    GIVES(hearsay_comparison_create(sums, MODEL_EVERYWHERE, true, 1, &a), HEARSAY_OK);
    GIVES(hearsay_comparison_create(sums, MODEL_EVERYWHERE, false, 1, &b), HEARSAY_OK);
    GIVES(hearsay_sums_change(sums, 5, 0, 1), HEARSAY_OK);
    GIVES(hearsay_comparison_list(b, NULL, 0), HEARSAY_ERR_NOT_ASKED);
    GIVES(hearsay_comparison_receive(b, NULL, 1), HEARSAY_ERR_NULL);
    GIVES(hearsay_comparison_next(a, &step), HEARSAY_OK);
    GIVES(hearsay_comparison_receive(b, step.bytes.data, step.bytes.size), HEARSAY_OK);
    GIVES(hearsay_comparison_receive(a, step.bytes.data, step.bytes.size), HEARSAY_ERR_MALFORMED); /* two first sides */
    GIVES(hearsay_comparison_next(b, &step), HEARSAY_OK);
    GIVES(hearsay_comparison_list(b, NULL, 1), HEARSAY_ERR_NULL);
    GIVES(hearsay_comparison_list(b, (struct hearsay_row[]){{5, 1, {0}}, {4, 1, {0}}}, 2), HEARSAY_ERR_ROWS);
    GIVES(hearsay_comparison_list(b, (struct hearsay_row[]){{10, 1, {0}}}, 1), HEARSAY_ERR_ROWS);
    GIVES(hearsay_comparison_list(b, (struct hearsay_row[]){{5, 0, {0}}}, 1), HEARSAY_ERR_ROWS);
    GIVES(hearsay_comparison_list(b, (struct hearsay_row[]){{5, 1, {0}}}, 1), HEARSAY_OK);
    hearsay_comparison_destroy(a);
    hearsay_comparison_destroy(b);
    hearsay_sums_destroy(sums);
}

static struct hearsay_bytes sample(const char *path)
{
    static uint8_t bytes[8192];
    FILE *file = fopen(path, "rb");
    HOLDS(file != NULL, "%s can be read", path);
    size_t size = fread(bytes, 1, sizeof bytes, file);
    fclose(file);
    return bytes_of(bytes, size);
}

static void the_formats_stay_the_same(void)
{
    struct rng rng;
    struct hearsay_sums *loaded;
    rng_init(&rng, 1);
    begin(&rng, 500, UINT64_MAX, false);
    GIVES(talk(&rng, false), HEARSAY_OK);
    HOLDS(bytes_equal(buffer_bytes(&transcript), sample(SAMPLES "/comparison-1")), "the messages are those of version 1");
    struct hearsay_bytes saved = sample(SAMPLES "/sums-1");
    GIVES(hearsay_sums_load(saved.data, saved.size, NULL, &loaded), HEARSAY_OK);
    HOLDS(hearsay_sums_root(loaded) == hearsay_sums_root(sides[0].sums), "saved sums of format 1 have the same root");
    hearsay_sums_destroy(loaded);
    end();
}

/* The sample has one message of each kind, each behind a byte with its size. */
static void the_messages_of_sets_stay_the_same(void)
{
    static const size_t bodies[] = {[SET_MESSAGE_OFFER] = 24, [SET_MESSAGE_STEP] = 5, [SET_MESSAGE_ROWS] = 15, [SET_MESSAGE_WAIT] = 0};
    struct reader r = reader_of(sample(SAMPLES "/set-messages-1"));
    for (enum set_message_kind kind = SET_MESSAGE_OFFER; kind <= SET_MESSAGE_WAIT; kind++) {
        struct hearsay_bytes stored = reader_take(&r, reader_u8(&r));
        struct set_message m, meant = {kind, bytes_of_string("n1"), {1, 2, 5}, 3, 4, 6, 7, 8, {NULL, 0}};
        uint8_t bytes[256];
        struct writer w = writer_of(bytes, sizeof bytes);
        HOLDS(set_message_decode(stored, &m) && m.kind == kind && m.body.size == bodies[kind], "kind %d is read", kind);
        meant.body = m.body;
        set_message_encode(&w, &meant);
        HOLDS(bytes_equal(writer_bytes(&w), stored), "kind %d is written as before", kind);
        GIVES(set_message_decode(bytes_of(stored.data, stored.size - bodies[kind] - 1), &m), false);
    }
}

static void a_peer_cannot_repeat(const uint8_t *message)
{
    struct rng rng;
    struct hearsay_step step;
    hearsay_err err;
    rng_init(&rng, 1);
    begin(&rng, 500, UINT64_MAX, false);
    GIVES(hearsay_comparison_next(sides[0].comparison, &step), HEARSAY_OK);
    GIVES(carry(&rng, step.bytes, &sides[1], false), HEARSAY_OK);
    for (unsigned turns = 0; (err = hearsay_comparison_next(sides[1].comparison, &step)) == HEARSAY_OK && turns < 1000; turns++) {
        GIVES(hearsay_comparison_receive(sides[1].comparison, message, bytes_get_u32(message)), HEARSAY_OK);
    }
    GIVES(err, HEARSAY_ERR_MALFORMED);
    end();
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {
        {"both sides learn exactly the differences", both_sides_learn_exactly_the_differences},
        {"wide turns find the same differences", wide_turns_find_the_same_differences},
        {"damaged messages do no harm", damaged_messages_do_no_harm},
        {"a failed allocation is reported", a_failed_allocation_is_reported},
        {"saved sums load unless they are damaged", saved_sums_load_unless_they_are_damaged},
    };
    int status = property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
    wrong_use_is_refused();
    the_formats_stay_the_same();
    the_messages_of_sets_stay_the_same();
    a_peer_cannot_repeat((uint8_t[9]){0, 0, 0, 9, 17, 1 << 5});       /* all children of the root differ, and its backlog goes first */
    a_peer_cannot_repeat((uint8_t[14]){0, 0, 0, 14, 17, 4 << 5 | 2}); /* a difference that no print has shown */
    return status;
}
