/* SPDX-License-Identifier: MIT
 *
 * See text.h.
 */
#include "agent/base/text.h"

#include "core/base/base64.h"

/* Length of the well-formed UTF-8 sequence at p, or 0. */
static size_t utf8_size(const uint8_t *p, size_t left)
{
    uint8_t c = p[0];
    size_t size = c < 0x80 ? 1 : c >= 0xc2 && c < 0xe0 ? 2 : c >= 0xe0 && c < 0xf0 ? 3 : c >= 0xf0 && c < 0xf5 ? 4 : 0;
    if (size == 0 || size > left) {
        return 0;
    }
    for (size_t i = 1; i < size; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    bool is_overlong = (c == 0xe0 && p[1] < 0xa0) || (c == 0xf0 && p[1] < 0x90);
    bool is_outside = (c == 0xed && p[1] >= 0xa0) || (c == 0xf4 && p[1] >= 0x90);
    return is_overlong || is_outside ? 0 : size;
}

bool text_is_utf8(struct hearsay_bytes string)
{
    size_t size = 1;
    for (size_t i = 0; i < string.size && size > 0; i += size) {
        size = utf8_size(string.data + i, string.size - i);
    }
    return size > 0;
}

void text_json(struct text *t, struct hearsay_bytes string)
{
    text_put(t, "\"", 1);
    for (size_t i = 0; i < string.size;) {
        uint8_t c = string.data[i];
        size_t size = utf8_size(string.data + i, string.size - i);
        if (size == 0) {
            text_puts(t, "\\ufffd");
            i++;
        } else if (c == '"' || c == '\\') {
            text_printf(t, "\\%c", c);
            i++;
        } else if (c < 0x20 || c == 0x7f) {
            text_printf(t, "\\u%04x", c);
            i++;
        } else if (c == 0xc2 && string.data[i + 1] < 0xa0) { /* U+0080 to U+009F steer terminals too */
            text_printf(t, "\\u%04x", string.data[i + 1]);
            i += 2;
        } else {
            text_put(t, string.data + i, size);
            i += size;
        }
    }
    text_put(t, "\"", 1);
}

void text_json_c(struct text *t, const char *string)
{
    text_json(t, (struct hearsay_bytes){(const uint8_t *)string, strlen(string)});
}

void text_base64(struct text *t, struct hearsay_bytes bytes)
{
    base64_encode(text_extend(t, 4 * ((bytes.size + 2) / 3)), bytes.data, bytes.size);
}

/* Levenshtein's distance; words longer than 63 are compared by their first 63 letters. */
static uint32_t distance(const char *a, const char *b)
{
    uint32_t row[64];
    size_t n = strlen(b) < 63 ? strlen(b) : 63;
    for (size_t j = 0; j <= n; j++) {
        row[j] = (uint32_t)j;
    }
    for (size_t i = 0; a[i] != '\0' && i < 63; i++) {
        uint32_t corner = row[0];
        row[0] = (uint32_t)i + 1;
        for (size_t j = 0; j < n; j++) {
            uint32_t change = corner + (a[i] != b[j]);
            corner = row[j + 1];
            uint32_t least = row[j + 1] < row[j] ? row[j + 1] + 1 : row[j] + 1;
            row[j + 1] = least < change ? least : change;
        }
    }
    return row[n];
}

bool text_is_nearer(const char *word, const char *candidate, uint32_t *best)
{
    uint32_t d = distance(word, candidate);
    if (d >= *best || d > 1 + strlen(word) / 2) {
        return false;
    }
    *best = d;
    return true;
}
