/* SPDX-License-Identifier: MIT
 *
 * A line of an import gives the entry that it was written from, up to the limits of the store.
 */
#include "property.h"

#include "cli/kv/array.h"
#include "cli/kv/lines.h"
#include "common/escape.h"

static bool is_read_back(const char *key, struct hearsay_bytes value, const char *further_fields, uint64_t ttl_ms)
{
    struct text text = {0};
    text_printf(&text, "{\"key\":\"%s\", \"value\": \"", key);
    text_base64(&text, value);
    text_printf(&text, "\"%s}", further_fields);

    struct line line;
    json_t *object;
    bool is_read = line_parse(&line, &object, text.data, text.size, false) == NULL;
    HOLDS(!is_read || (bytes_equal(line.key, bytes_of_string(key)) && bytes_equal(line.value, value) && line.ttl_ms == ttl_ms), "%.200s",
          text.data);

    json_decref(object);
    text_deinit(&text);
    return is_read;
}

static void entries_come_back(struct rng *rng)
{
    static const char *const keys[] = {"a", "app/mode", "with space", "k\xc3\xa4se", "\xf0\x9f\x98\x80", "{,}:"};
    static const struct {
        const char *fields;
        uint64_t ttl_ms;
    } ends[] = {{"", 0}, {",\"ttl_s\":60", 60000}, {",\"ttl_s\":0.0001", 1}, {",\"ttl_s\":null,\"flags\":0", 0}};

    uint8_t value[40];
    size_t size = rng_below(rng, sizeof value + 1), end = rng_below(rng, sizeof ends / sizeof ends[0]);
    for (size_t i = 0; i < size; i++) {
        value[i] = (uint8_t)rng_below(rng, 256);
    }

    HOLDS(is_read_back(PICK(rng, keys), bytes_of(value, size), ends[end].fields, ends[end].ttl_ms), "%s is refused", ends[end].fields);
}

static bool fits(size_t key_size, size_t value_size)
{
    static const uint8_t zeros[KV_VALUE_MAX + 2];
    char key[KV_KEY_MAX + 2] = "";
    memset(key, 'k', key_size);
    return is_read_back(key, bytes_of(zeros, value_size), "", 0);
}

static void the_limits_hold(struct rng *)
{
    static bool was_tried; /* once is enough for such long lines */
    if (was_tried) {
        return;
    }

    was_tried = true;
    HOLDS(fits(KV_KEY_MAX, KV_VALUE_MAX), "the largest entry is refused");
    HOLDS(!fits(KV_KEY_MAX + 1, 0), "a key is too long");
    HOLDS(!fits(1, KV_VALUE_MAX + 1) && !fits(1, KV_VALUE_MAX + 2), "a value is too long");
}

/* Returns how many objects the text has, or -1 if it has a problem. Each must be equal to `meant`. */
static int count_objects(struct hearsay_bytes text, const json_t *meant)
{
    struct lines in;
    struct array array;
    char *line;
    size_t size;
    lines_begin_memory(&in, text.data, text.size);
    HOLDS(lines_next(&in, &line, &size) && array_begins(line, size), "it begins no array");
    array_open(&array, &in, line, size);

    int count = 0;
    for (json_t *object; (object = array_next(&array)) != nullptr; json_decref(object), count++) {
        HOLDS(json_equal(object, meant), "object %d differs", count);
    }

    count = array.problem == nullptr ? count : -1;
    array_close(&array);
    lines_close(&in);
    return count;
}

static void an_array_is_read_in_any_layout_unless_it_is_cut_off(struct rng *rng)
{
    static const char *const blanks[] = {"", "", " ", "\n\t", "\r\n", "\r", "\n\n"};
    static const char *const tokens[] = {"{", "\"key\"", ":", "\"}],\\\"{\"", ",", "\"more\"", ":", "{", "}", "}"};
    json_t *meant = json_pack("{s:s,s:{}}", "key", "}],\"{", "more");

    struct text text = {};
    int count = (int)rng_below(rng, 5);
    text_puts(&text, "[");
    for (int i = 0; i < count; i++) {
        text_printf(&text, "%s%s", PICK(rng, blanks), i == 0 ? "" : ",");
        for (size_t t = 0; t < sizeof tokens / sizeof tokens[0]; t++) {
            text_printf(&text, "%s%s", PICK(rng, blanks), tokens[t]);
        }
    }
    text_printf(&text, "%s]", PICK(rng, blanks));

    HOLDS(count_objects(text_bytes(&text), meant) == count, "%s", text.data);
    HOLDS(count_objects(bytes_of(text.data, 1 + rng_below(rng, text.size - 1)), meant) == -1, "a part of %s passes", text.data);
    text_deinit(&text);
    json_decref(meant);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {
        {"entries come back", entries_come_back},
        {"the limits hold", the_limits_hold},
        {"an array is read in any layout unless it is cut off", an_array_is_read_in_any_layout_unless_it_is_cut_off}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
