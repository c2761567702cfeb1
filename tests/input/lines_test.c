/* SPDX-License-Identifier: MIT
 *
 * Text files: however an editor or a shell saved the lines, and in whatever pieces they arrive, the same lines come out.
 */
#include "property.h"

#include "common/input/lines.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINES_MOST 12

static char saved[4000];
static size_t size, given;
static struct rng *chance;

static ssize_t in_pieces(void *, void *room, size_t most)
{
    size_t piece = 1 + rng_below(chance, 9), left = size - given;
    piece = piece < left ? piece : left;
    piece = piece < most ? piece : most;
    memcpy(room, saved + given, piece);
    given += piece;
    return (ssize_t)piece;
}

static void put(uint32_t c, char encoding)
{
    uint32_t units[] = {c < 0x10000 ? c : 0xd800 + ((c - 0x10000) >> 10), 0xdc00 + ((c - 0x10000) & 0x3ff)};
    if (encoding == '8') {
        size += (size_t)sprintf(saved + size, "%s", c == 0xfc ? "\xc3\xbc" : c > 0xffff ? "\xf0\x9f\x98\x80" : (char[]){(char)c, '\0'});
        return;
    }
    for (size_t i = 0; i < (c < 0x10000 ? 1 : 2); i++) {
        saved[size++] = (char)(encoding == 'b' ? units[i] >> 8 : units[i] & 0xff);
        saved[size++] = (char)(encoding == 'b' ? units[i] & 0xff : units[i] >> 8);
    }
}

static void save(const char *mark, char encoding, const char *end, uint64_t count, bool has_last_end, char lines[LINES_MOST][80])
{
    static const uint32_t letters[] = {'a', ' ', '{', 0xfc, 0x1f600};
    static const char *const texts[] = {"a", " ", "{", "\xc3\xbc", "\xf0\x9f\x98\x80"};
    size = (size_t)sprintf(saved, "%s", mark);
    for (uint64_t i = 0; i < count; i++) {
        lines[i][0] = '\0';
        for (uint64_t n = rng_below(chance, 6) + (i + 1 == count); n > 0; n--) {
            size_t which = rng_below(chance, 5);
            strcat(lines[i], texts[which]);
            put(letters[which], encoding);
        }
        for (const char *c = i + 1 < count || has_last_end ? end : ""; *c != '\0'; c++) {
            put((uint32_t)*c, encoding);
        }
    }
}

static void lines_are_the_same_however_they_were_saved(struct rng *rng)
{
    static const struct {
        const char *name, *mark;
        char encoding;
    } ways[] = {
        {"UTF-8", "", '8'}, {"UTF-8 with a mark", "\xef\xbb\xbf", '8'}, {"UTF-16LE", "\xff\xfe", 'l'}, {"UTF-16BE", "\xfe\xff", 'b'}};
    static const char *const ends[] = {"\n", "\r\n", "\r"};
    size_t way = rng_below(rng, sizeof ways / sizeof ways[0]);
    const char *end = PICK(rng, ends);
    char lines[LINES_MOST][80], *line;
    uint64_t count = rng_below(rng, LINES_MOST);
    bool has_last_end = rng_below(rng, 2) == 0;
    size_t length;
    struct lines l;
    chance = rng;
    given = 0;
    save(ways[way].mark, ways[way].encoding, end, count, has_last_end, lines);
    lines_begin(&l, in_pieces, NULL);
    for (uint64_t i = 0; i < count; i++) {
        HOLDS(lines_next(&l, &line, &length), "%s: line %d of %d is missing: %s", ways[way].name, (int)i + 1, (int)count, l.problem);
        HOLDS(strcmp(line, lines[i]) == 0 && length == strlen(line), "%s: '%s' was read as '%s'", ways[way].name, lines[i], line);
        HOLDS(l.number == i + 1 && l.has_end == (has_last_end || i + 1 < count), "line %d is number %d", (int)i + 1, (int)l.number);
    }
    HOLDS(!lines_next(&l, &line, &length) && l.problem == NULL, "%s: a line too much, or %s", ways[way].name, l.problem);
    HOLDS(l.taken == size, "%zu bytes were %d", size, (int)l.taken);
    HOLDS(count < 2 || l.is_edited == (way > 0 || end[0] == '\r'), "%s is edited: %d", ways[way].name, l.is_edited);
    lines_close(&l);
}

static void damaged_utf16_is_told(struct rng *rng)
{
    static const char *const damaged[] = {"\xff\xfe"
                                          "a",
                                          "\xff\xfe\x01\xd8",
                                          "\xff\xfe\x01\xdc"
                                          "abcdef",
                                          "\xfe\xff\xd8\x01xyz\x01\x02"};
    const char *text = PICK(rng, damaged);
    struct lines l;
    char *line;
    size_t length, count = 0;
    lines_begin_memory(&l, text, strlen(text));
    while (lines_next(&l, &line, &length)) {
        count++;
    }
    HOLDS(count == 0 && l.problem != NULL && strstr(l.problem, "UTF-16") != NULL && l.number == 1, "%zu lines, %s", count, l.problem);
    lines_close(&l);
}

static void memory_stays_bounded(struct rng *rng)
{
    static bool was_tried;
    size_t most = LINES_LENGTH_MAX + ((size_t)1 << 20), length = LINES_LENGTH_MAX - rng_below(rng, 2);
    char *text = was_tried ? NULL : malloc(most), *line;
    struct lines l;
    if (text == NULL) {
        return; /* once is enough for so much memory */
    }
    was_tried = true;
    memset(text, 'x', most);
    text[length] = '\n';
    lines_begin_memory(&l, text, most);
    HOLDS(lines_next(&l, &line, &length) && length >= LINES_LENGTH_MAX - 1, "a long line is cut");
    HOLDS(lines_next(&l, &line, &length) && l.problem == NULL, "the rest: %s", l.problem);
    lines_close(&l);
    memset(text, 'x', most);
    lines_begin_memory(&l, text, most);
    HOLDS(!lines_next(&l, &line, &length) && l.problem != NULL && l.capacity < 4 * LINES_LENGTH_MAX, "a line may have %zu bytes",
          l.capacity);
    lines_close(&l);
    free(text);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"lines are the same however they were saved", lines_are_the_same_however_they_were_saved},
                                                 {"damaged UTF-16 is told", damaged_utf16_is_told},
                                                 {"memory stays bounded", memory_stays_bounded}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
