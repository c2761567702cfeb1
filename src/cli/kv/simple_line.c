/* SPDX-License-Identifier: MIT
 *
 * See simple_line.h.
 */
#include "cli/kv/simple_line.h"

#include "common/escape.h"
#include "core/base/base64.h"

#define DIGITS_MAX 15 /* a double holds so many exactly */
#define NO_LETTER 0xff

enum { HAS_KEY = 1, HAS_VALUE = 2, HAS_TTL = 4, HAS_EXPIRY = 8, HAS_FLAGS = 16 };

struct scan {
    const uint8_t *at, *end;
    uint8_t *room;
    size_t capacity;
};

/* ---- tokens ---- */

static void skip_blanks(struct scan *s)
{
    while (s->at < s->end && *s->at == ' ') {
        s->at++;
    }
}

static bool take(struct scan *s, char mark)
{
    skip_blanks(s);
    bool is_there = s->at < s->end && *s->at == (uint8_t)mark;
    s->at += is_there;
    return is_there;
}

/* Takes all up to the next quote. The caller declines a backslash, so that quote is the end. */
static bool take_string(struct scan *s, struct hearsay_bytes *string)
{
    const uint8_t *quote = take(s, '"') ? memchr(s->at, '"', (size_t)(s->end - s->at)) : NULL;
    if (quote == NULL) {
        return false;
    }

    *string = bytes_of(s->at, (size_t)(quote - s->at));
    s->at = quote + 1;
    return true;
}

/* Returns their count. It stops when there are too many. */
static size_t take_digits(struct scan *s, uint64_t *number)
{
    const uint8_t *first = s->at;
    for (; s->at < s->end && *s->at >= '0' && *s->at <= '9' && s->at - first <= DIGITS_MAX; s->at++) {
        *number = *number * 10 + (uint64_t)(*s->at - '0');
    }
    return (size_t)(s->at - first);
}

/* Returns the count of digits, or 0 if this is no whole number that we take. JSON forbids leading zeros. */
static size_t take_whole(struct scan *s, uint64_t *number)
{
    skip_blanks(s);
    const uint8_t *first = s->at;
    *number = 0;
    size_t count = take_digits(s, number);
    return count > DIGITS_MAX || (count > 1 && *first == '0') ? 0 : count;
}

static bool take_decimal(struct scan *s, double *real)
{
    const uint8_t *first = s->at;
    uint64_t digits;
    if (take_whole(s, &digits) == 0) {
        return false;
    }
    if (s->at < s->end && *s->at == '.') {
        s->at++;
        if (take_digits(s, &(uint64_t){0}) == 0) {
            return false;
        }
    }

    char text[2 * DIGITS_MAX + 8] = "";
    if ((size_t)(s->at - first) >= sizeof text) {
        return false;
    }
    *real = strtod(memcpy(text, first, (size_t)(s->at - first)), NULL);
    return true;
}

/* ---- base64 ---- */

/* Values need no constant time, unlike encryption keys, so they may use a table. base64_decode supplies it. */
static const uint8_t *letter_values(void)
{
    static uint8_t values[256];
    static bool is_filled;
    for (int c = 0; c < 256 && !is_filled; c++) {
        uint8_t group[4] = {'A', 'A', 'A', (uint8_t)c}, bytes[3];
        values[c] = base64_decode(bytes_of(group, sizeof group), bytes, sizeof bytes) == 3 ? bytes[2] : NO_LETTER;
    }

    is_filled = true;
    return values;
}

static bool decode(struct hearsay_bytes text, uint8_t *room, size_t capacity, struct hearsay_bytes *value)
{
    const uint8_t *values = letter_values();
    size_t size = 0;
    for (; text.size >= 4 && capacity - size >= 3; text.data += 4, text.size -= 4) {
        unsigned a = values[text.data[0]], b = values[text.data[1]], c = values[text.data[2]], d = values[text.data[3]];
        if ((a | b | c | d) == NO_LETTER) {
            break;
        }
        room[size++] = (uint8_t)(a << 2 | b >> 4);
        room[size++] = (uint8_t)(b << 4 | c >> 2);
        room[size++] = (uint8_t)(c << 6 | d);
    }

    /* Only a group with padding may be left. Four characters that give a byte have no white space, which JSON might not allow. */
    int rest = text.size == 4 ? base64_decode(text, room + size, capacity - size) : 0;
    *value = bytes_of(room, size + (rest > 0 ? (size_t)rest : 0));
    return text.size == 0 || rest > 0;
}

/* ---- fields ---- */

static bool is_plain_key(struct hearsay_bytes key)
{
    uint8_t all = 0;
    for (size_t i = 0; i < key.size; i++) {
        if (key.data[i] < ' ' || key.data[i] == '\\') {
            return false;
        }
        all |= key.data[i];
    }
    return key.size > 0 && (all < 0x80 || text_is_utf8(key));
}

/* Returns the field's bit, or 0 to decline the line. */
static unsigned take_field(struct scan *s, struct simple_line *line)
{
    struct hearsay_bytes name, coded;
    uint64_t flags;
    if (!take_string(s, &name) || !take(s, ':')) {
        return 0;
    }

    if (bytes_equal(name, bytes_of_string("key"))) {
        return take_string(s, &line->key) && is_plain_key(line->key) ? HAS_KEY : 0;
    }
    if (bytes_equal(name, bytes_of_string("value"))) {
        return take_string(s, &coded) && decode(coded, s->room, s->capacity, &line->value) ? HAS_VALUE : 0;
    }
    if (bytes_equal(name, bytes_of_string("ttl_s"))) {
        return take_decimal(s, &line->ttl_s) && line->ttl_s > 0 ? HAS_TTL : 0;
    }
    if (bytes_equal(name, bytes_of_string("expires_ms"))) {
        return take_whole(s, &line->expires_ms) > 0 && line->expires_ms > 0 ? HAS_EXPIRY : 0;
    }
    return bytes_equal(name, bytes_of_string("flags")) && take_whole(s, &flags) > 0 && flags == 0 ? HAS_FLAGS : 0;
}

bool simple_line_read(struct simple_line *line, struct hearsay_bytes text, uint8_t *room, size_t capacity)
{
    struct scan s = {text.data, text.data + text.size, room, capacity};
    unsigned fields = 0;
    *line = (struct simple_line){.ttl_s = 0};
    if (!take(&s, '{')) {
        return false;
    }

    do {
        unsigned field = take_field(&s, line);
        if (field == 0 || (fields & field) != 0) {
            return false;
        }
        fields |= field;
    } while (take(&s, ','));

    bool is_closed = take(&s, '}');
    skip_blanks(&s);
    return is_closed && s.at == s.end && (fields & HAS_KEY) != 0 && (fields & HAS_VALUE) != 0;
}
