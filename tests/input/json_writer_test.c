/* SPDX-License-Identifier: MIT
 *
 * The shortcuts of the JSON writer give the same bytes as the slow and obvious way. Mended JSON can be read.
 */
#include "property.h"

#include "common/escape.h"
#include "common/rpc/json.h"

#include <jansson.h>

static void expect_same(struct text *written, struct text *expected)
{
    HOLDS(written->size == expected->size && strcmp(written->data, expected->data) == 0, "%s instead of %s", written->data, expected->data);
    text_deinit(written);
    text_deinit(expected);
}

static void strings_are_escaped_piece_by_piece(struct rng *rng)
{
    static const struct piece {
        const char *raw, *escaped;
    } pieces[] = {
        {"plain text", "plain text"}, {"~", "~"},          {"\"", "\\\""},          {"\\", "\\\\"},           {"\x1f", "\\u001f"},
        {"\x7f", "\\u007f"},          {"\xff", "\\ufffd"}, {"\xc2\x9b", "\\u009b"}, {"\xc3\xa4", "\xc3\xa4"},
    };
    struct text raw = {0}, written = {0}, expected = {0};
    text_puts(&expected, "\"");
    for (uint64_t count = rng_below(rng, 8); count > 0; count--) {
        struct piece piece = PICK(rng, pieces);
        text_puts(&raw, piece.raw);
        text_puts(&expected, piece.escaped);
    }
    text_puts(&expected, "\"");

    text_json(&written, text_bytes(&raw));
    expect_same(&written, &expected);
    text_deinit(&raw);
}

static void numbers_and_bytes_are_as_printf_and_the_keys_encoder_write_them(struct rng *rng)
{
    uint64_t number = rng_below(rng, 10) == 0 ? UINT64_MAX : rng_next(rng) >> rng_below(rng, 64);
    uint8_t bytes[20];
    size_t size = rng_below(rng, sizeof bytes + 1);
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (uint8_t)rng_below(rng, 256);
    }

    struct text written = {0}, expected = {0};
    json_put(&written, FIELDS(field_uint("n", number), field_base64("b", bytes_of(bytes, size))));
    text_printf(&expected, "{\"n\":%llu,\"b\":\"", (unsigned long long)number);
    text_base64(&expected, bytes_of(bytes, size));
    text_puts(&expected, "\"}");
    expect_same(&written, &expected);
}

static void formatted_text_of_any_length_is_whole(struct rng *rng)
{
    struct text written = {0}, expected = {0};
    size_t width = rng_below(rng, 300);
    text_printf(&written, "%*s", (int)width, "");
    memset(text_extend(&expected, width), ' ', width);
    expect_same(&written, &expected);
}

static void any_bytes_in_a_string_are_mended(struct rng *rng)
{
    static const struct piece {
        const char *raw, *meant;
    } pieces[] = {
        {"plain", "plain"},
        {"\\\"", "\""},
        {"\\\\", "\\"},
        {"\\\\ud800", "\\ud800"},
        {"\n", "\n"},
        {"\xc3\xa4", "\xc3\xa4"},
        {"\xff", "\xef\xbf\xbd"},
        {"\\ud83d\\uDE00", "\xf0\x9f\x98\x80"},
        {"\\uD800-", "\xef\xbf\xbd-"},
        {"\\udfff", "\xef\xbf\xbd"},
    };
    struct text raw = {0}, mended = {0}, expected = {0};
    text_puts(&raw, "\n\"");
    text_puts(&expected, "");
    for (uint64_t count = rng_below(rng, 8); count > 0; count--) {
        struct piece piece = PICK(rng, pieces);
        text_puts(&raw, piece.raw);
        text_puts(&expected, piece.meant);
    }
    text_puts(&raw, "\"\n");

    text_json_mend(&mended, text_bytes(&raw));
    json_t *string = json_loads(mended.data, JSON_DECODE_ANY, NULL);
    HOLDS(string != NULL && strcmp(json_string_value(string), expected.data) == 0, "%s became %s", raw.data, mended.data);

    text_clear(&mended);
    text_json_mend(&mended, bytes_of(raw.data, rng_below(rng, raw.size))); /* a cut one only has to end */
    json_decref(string);
    text_deinit(&raw);
    text_deinit(&mended);
    text_deinit(&expected);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {
        {"strings are escaped piece by piece", strings_are_escaped_piece_by_piece},
        {"numbers and bytes are as printf and the keys' encoder write them",
         numbers_and_bytes_are_as_printf_and_the_keys_encoder_write_them},
        {"formatted text of any length is whole", formatted_text_of_any_length_is_whole},
        {"any bytes in a string are mended", any_bytes_in_a_string_are_mended},
    };
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
