/* SPDX-License-Identifier: MIT
 *
 * See book.h.
 */
#include "agent/storage/book.h"

#include "agent/base/disk.h"

#include <hearsay/hearsay_uv.h>
#include <ctype.h>
#include <unistd.h>

#define BOOK_BYTES_MAX ((size_t)64 << 20)

static bool replay_line(char *line, uint64_t now_s, struct places *places)
{
    struct hearsay_address address;
    char *rest = line;
    if (!places_parse(strsep(&rest, " "), &address) || rest == NULL || !isdigit((unsigned char)*rest)) {
        return false;
    }
    uint64_t seen = strtoull(rest, &rest, 10);
    const char *name = rest + 1;
    if (seen > INT64_MAX || *rest != ' ' || *name == '\0' || strlen(name) > HEARSAY_NAME_MAX) {
        return false;
    }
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
        if (!lines.has_end || (!is_note && (strlen(line) != length || !replay_line(line, now_s, places)))) {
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
    char *data = file_read(path, BOOK_BYTES_MAX, &length, error, size);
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

static void put_place(void *context, void *item)
{
    struct place *place = item;
    struct page *page = context;
    if (place->is_alive) {
        place->seen_s = page->now_s;
    }
    if (place->seen_s + BOOK_SECONDS >= page->now_s && places_can_write(place->name) && strcmp(place->name, page->own) != 0) {
        text_printf(page->text, "%s %llu %s\n", ADDRESS_TEXT(&place->address), (unsigned long long)place->seen_s, place->name);
    }
}

void book_write(struct text *out, uint64_t now_s, const struct places *places, const char *own)
{
    struct page page = {.text = out, .now_s = now_s, .own = own};
    text_puts(out, "# members known lately: address, unix time last seen, name\n");
    places_visit(places, put_place, &page);
}
