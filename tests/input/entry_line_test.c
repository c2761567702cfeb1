/* SPDX-License-Identifier: MIT
 *
 * The fast path for the lines of an import takes the usual ones, and never reads a line differently from the general path.
 */
#include "property.h"

#include "common/escape.h"
#include "entry_line_paths.h"

static const char *const usual_keys[] = {"a", "app/mode", "with space", "k\xc3\xa4se", "\xf0\x9f\x98\x80", "{,}:"};
static const char *const usual_extras[] = {
    "",
    ",\"ttl_s\":60",
    ", \"ttl_s\": 0.001",
    ",\"flags\":0",
    ",\"ttl_s\":59.997,\"expires_ms\":1800000059997",
    ",\"expires_ms\":1800000000000",
    ",\"expires_ms\":1,\"ttl_s\":1000000000",
};

static void put_usual_line(struct text *line, struct rng *rng)
{
    uint8_t value[40];
    size_t size = rng_below(rng, sizeof value + 1);
    for (size_t i = 0; i < size; i++) {
        value[i] = (uint8_t)rng_below(rng, 256);
    }

    const char *blank = rng_below(rng, 2) == 0 ? "" : " ";
    text_printf(line, "{\"key\":%s\"%s\",%s\"value\":%s\"", blank, PICK(rng, usual_keys), blank, blank);
    text_base64(line, bytes_of(value, size));
    text_printf(line, "\"%s}", PICK(rng, usual_extras));
}

static void expect_no_difference(struct text *line, struct rng *rng)
{
    HOLDS(compare_paths(line->data, line->size, rng_below(rng, 2) == 0) != PATHS_DIFFER, "%s", line->data);
    text_deinit(line);
}

static void usual_lines_take_the_fast_path(struct rng *rng)
{
    struct text line = {0};
    put_usual_line(&line, rng);
    HOLDS(compare_paths(line.data, line.size, rng_below(rng, 2) == 0) == PATHS_AGREE, "%s", line.data);
    text_deinit(&line);
}

static void damaged_lines_are_read_alike(struct rng *rng)
{
    static const char marks[] = "\"\\{}[]:,.=+-/ \t0019eEAQ\x7f\x80\xc3\xff"; /* its NUL counts too */
    for (int tries = 0; tries < 10; tries++) {
        struct text whole = {0}, line = {0};
        put_usual_line(&whole, rng);

        size_t at = rng_below(rng, whole.size), removed = rng_below(rng, 2);
        text_put(&line, whole.data, at);
        text_put(&line, &marks[rng_below(rng, sizeof marks)], rng_below(rng, 4) != 0);
        text_put(&line, whole.data + at + removed, whole.size - at - removed);

        expect_no_difference(&line, rng);
        text_deinit(&whole);
    }
}

static void odd_fields_are_read_alike(struct rng *rng)
{
    static const char *const names[] = {"ttl_s", "ttl_s", "expires_ms", "expires_ms", "flags", "key", "value", "key_base64", "size", "Key"};
    static const char *const numbers[] = {"0",   "0.0", "1", "01", "1.", "-1", "1e3", "0.0001", "1000000000.5", "18446744073709551617",
                                          "null"};
    static const char *const strings[] = {"\"\"",         "\"eA==\"",  "\"eB==\"",   "\"eA\"",
                                          "\"eA==eA==\"", "\"e A==\"", "\"a\\/bc\"", "\"\xed\xa0\x80\""};

    struct text line = {0};
    text_printf(&line, "{\"value\":%s", rng_below(rng, 2) == 0 ? "\"eA==\"" : PICK(rng, strings));
    for (uint64_t count = rng_below(rng, 3); count > 0; count--) {
        text_printf(&line, ",\"%s\":%s", PICK(rng, names), rng_below(rng, 4) != 0 ? PICK(rng, numbers) : PICK(rng, strings));
    }
    text_printf(&line, ",\"key\":%s}", rng_below(rng, 2) == 0 ? "\"k\"" : PICK(rng, strings));
    expect_no_difference(&line, rng);
}

static void expect_at_limits(size_t key_size, size_t value_size, enum paths expected)
{
    static const uint8_t zeros[KV_VALUE_MAX + 3];
    struct text line = {0};
    text_printf(&line, "{\"key\":\"%0*d\",\"value\":\"", (int)key_size, 0);
    text_base64(&line, bytes_of(zeros, value_size));
    text_puts(&line, "\"}");

    HOLDS(compare_paths(line.data, line.size, false) == expected, "a key of %zu bytes with a value of %zu", key_size, value_size);
    text_deinit(&line);
}

static void the_limits_are_the_same(struct rng *rng)
{
    static bool was_tried; /* once is enough for such long lines */
    (void)rng;
    if (was_tried) {
        return;
    }

    was_tried = true;
    expect_at_limits(KV_KEY_MAX, KV_VALUE_MAX, PATHS_AGREE);
    expect_at_limits(KV_KEY_MAX + 1, 0, PATHS_FAST_DECLINES);
    expect_at_limits(1, KV_VALUE_MAX + 1, PATHS_FAST_DECLINES);
    expect_at_limits(1, KV_VALUE_MAX + 2, PATHS_FAST_DECLINES);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"usual lines take the fast path", usual_lines_take_the_fast_path},
                                                 {"damaged lines are read alike", damaged_lines_are_read_alike},
                                                 {"odd fields are read alike", odd_fields_are_read_alike},
                                                 {"the limits are the same", the_limits_are_the_same}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
