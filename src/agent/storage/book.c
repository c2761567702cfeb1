/* SPDX-License-Identifier: MIT
 *
 * See book.h.
 */
#include "agent/storage/book.h"

#include "agent/base/disk.h"

#include <hearsay/hearsay_uv.h>
#include <unistd.h>

#define BOOK_BYTES_MAX ((size_t)64 << 20)

static bool replay_line(const char *line, size_t size, uint64_t now_s, struct places *places)
{
    char name[HEARSAY_NAME_MAX + 1];
    struct hearsay_address address;
    const char *space = memchr(line, ' ', size);
    if (space == NULL || !places_parse(line, (size_t)(space - line), &address)) {
        return false;
    }
    uint64_t seen = 0;
    const char *p = space + 1, *end = line + size;
    for (; p < end && *p >= '0' && *p <= '9' && seen < UINT64_MAX / 20; p++) {
        seen = seen * 10 + (uint64_t)(*p - '0');
    }
    size_t length = p < end ? (size_t)(end - p) - 1 : 0;
    bool is_shaped = p > space + 1 && p < end && *p == ' ' && length > 0 && length <= HEARSAY_NAME_MAX;
    if (!is_shaped || memchr(p, '\0', length + 1) != NULL) {
        return false;
    }
    memcpy(name, p + 1, length);
    name[length] = '\0';
    if (seen + BOOK_SECONDS >= now_s) {
        places_set(places, name, &address, false, seen < now_s ? seen : now_s);
    }
    return true;
}

void book_replay(const char *data, size_t size, uint64_t now_s, struct places *places, struct lines_skipped *skipped)
{
    struct lines lines;
    char *line;
    size_t length;
    lines_begin_memory(&lines, data, size);
    while (lines_next(&lines, &line, &length)) {
        bool is_note = strspn(line, " \t") == length || line[0] == '#';
        if (!lines.has_end || (!is_note && !replay_line(line, length, now_s, places))) {
            lines_skip(&lines);
        }
    }
    *skipped = lines.skipped;
    lines_close(&lines);
}

bool book_read(const char *path, uint64_t now_s, struct places *places, struct lines_skipped *skipped, char *error, size_t size)
{
    size_t length;
    *skipped = (struct lines_skipped){0};
    if (disk_is_missing(path)) {
        return true;
    }
    char *data = disk_read(path, BOOK_BYTES_MAX, &length, error, size);
    if (data == NULL) {
        return false;
    }
    book_replay(data, length, now_s, places, skipped);
    free(data);
    return true;
}

struct page {
    struct text *text;
    uint64_t now_s;
    const char *own;
};

static void put_place(void *context, struct place *place)
{
    struct page *page = context;
    char address[56];
    if (place->is_alive) {
        place->seen_s = page->now_s;
    }
    if (place->seen_s + BOOK_SECONDS >= page->now_s && places_can_write(place->name) && strcmp(place->name, page->own) != 0) {
        hearsay_address_text(&place->address, address, sizeof address);
        text_printf(page->text, "%s %llu %s\n", address, (unsigned long long)place->seen_s, place->name);
    }
}

void book_write(struct text *out, uint64_t now_s, const struct places *places, const char *own)
{
    struct page page = {.text = out, .now_s = now_s, .own = own};
    text_puts(out, "# members known lately: address, unix time last seen, name\n");
    places_visit(places, put_place, &page);
}
