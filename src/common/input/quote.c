/* SPDX-License-Identifier: MIT
 *
 * See quote.h.
 */
#include "common/input/quote.h"

#include <string.h>

constexpr size_t HEAD_BYTES = 64;
constexpr size_t TAIL_BYTES = 32; /* the end of a path says the most */
static constexpr char GAP[] = "...";

/* Measures the first line, but no further than one byte beyond the limit. */
static size_t line_size(const char *text)
{
    size_t size = 0;
    while (size <= QUOTE_BYTES && text[size] != '\0' && text[size] != '\n') {
        size++;
    }
    return size;
}

static bool is_short_line(const char *text)
{
    size_t size = line_size(text);
    return size <= QUOTE_BYTES && text[size] == '\0';
}

static bool is_inside_character(char byte)
{
    return (byte & 0xc0) == 0x80;
}

/* Writes the short form of a text that is no short line, and returns its size. */
static size_t shorten(const char *text, size_t size, char room[QUOTE_BYTES + 1])
{
    size_t head = line_size(text);
    if (head > HEAD_BYTES) {
        head = HEAD_BYTES;
    }
    while (head > 0 && is_inside_character(text[head])) {
        head--;
    }

    size_t tail = 0;
    if (memchr(text, '\n', size) == nullptr) {
        tail = TAIL_BYTES;
    }
    while (tail > 0 && is_inside_character(text[size - tail])) {
        tail--;
    }

    memcpy(room, text, head);
    strcpy(room + head, GAP);
    strncat(room, text + size - tail, tail);
    return strlen(room);
}

const char *quote_line(const char *input, char room[QUOTE_BYTES + 1])
{
    if (is_short_line(input)) {
        return input;
    }

    (void)shorten(input, strlen(input), room);
    return room;
}

/* How many bytes at the beginning of the text are from the input, if they are more than a line. Otherwise 0. */
static size_t quoted_size(const char *text, const char *input, size_t input_size)
{
    if (is_short_line(text)) {
        return 0;
    }

    size_t size = line_size(text);
    size += size <= QUOTE_BYTES; /* the newline */
    const char *source = memmem(input, input_size, text, size);
    if (source == nullptr) {
        return 0;
    }

    while (text[size] != '\0' && text[size] == source[size]) {
        size++;
    }
    return size;
}

void quote_shorten(char *message, const char *input)
{
    if (is_short_line(input)) {
        return;
    }

    size_t input_size = strlen(input);
    const char *from = message;
    char *to = message;

    while (*from != '\0') {
        size_t size = quoted_size(from, input, input_size);
        if (size == 0) {
            *to++ = *from++;
            continue;
        }

        char room[QUOTE_BYTES + 1];
        size_t kept = shorten(from, size, room);
        if (kept > size) { /* after a short line, there may be no room for all dots */
            kept = size;
        }
        memcpy(to, room, kept);
        to += kept;
        from += size;
    }
    *to = '\0';
}
