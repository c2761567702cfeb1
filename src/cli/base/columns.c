/* SPDX-License-Identifier: MIT
 *
 * See columns.h.
 */
#include "cli/base/columns.h"

#include "core/base/bytes.h"
#include "cli/base/plain.h"

#include <locale.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

#define GAP 2
#define NARROWEST 3
#define LEFT_TO_RIGHT_MARK "\xe2\x80\x8e"

struct glyph {
    size_t size;
    int width;
    bool is_right_to_left;
};

/* Names are UTF-8, whatever the user's locale is. */
static struct glyph glyph_at(const char *text)
{
    static locale_t utf8;
    struct glyph glyph = {.size = 1, .width = 1};
    if ((unsigned char)*text < 0x80) {
        return glyph;
    }

    while (((unsigned char)text[glyph.size] & 0xc0) == 0x80) {
        glyph.size++;
    }

    utf8 = utf8 != NULL ? utf8 : newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    locale_t before = uselocale(utf8);
    wchar_t c;
    if (mbrtowc(&c, text, glyph.size, &(mbstate_t){0}) == glyph.size && wcwidth(c) >= 0) {
        glyph.width = wcwidth(c);
        glyph.is_right_to_left = (c >= 0x590 && c < 0x900) || c == 0x200f || (c >= 0xfb1d && c < 0xff00) || (c >= 0x1e800 && c < 0x1f000);
    }
    uselocale(before);
    return glyph;
}

/* The longest beginning of text that fits into the width, as if it were one glyph. */
static struct glyph measure(const char *text, int width)
{
    struct glyph all = {0};
    while (text[all.size] != '\0') {
        struct glyph next = glyph_at(text + all.size);
        if (all.width + next.width > width) {
            break;
        }
        all = (struct glyph){all.size + next.size, all.width + next.width, all.is_right_to_left || next.is_right_to_left};
    }
    return all;
}

int columns_width(const char *text)
{
    return measure(text, INT32_MAX).width;
}

size_t columns_cut(const char *text, int width)
{
    return measure(text, width).size;
}

const char *columns_age(char out[16], uint64_t ms)
{
    unsigned long long s = ms / 1000;
    snprintf(out, 16,
             s < 120      ? "%llus"
             : s < 7200   ? "%llum"
             : s < 172800 ? "%lluh"
                          : "%llud",
             s < 120      ? s
             : s < 7200   ? s / 60
             : s < 172800 ? s / 3600
                          : s / 86400);
    return out;
}

void columns_add(struct columns *t, const char *const *cells, size_t count)
{
    t->count = t->count > 0 ? t->count : count < COLUMNS_MAX ? count : COLUMNS_MAX;
    if ((t->rows + 1) * t->count > t->capacity) {
        t->capacity = 2 * (t->rows + 1) * t->count;
        t->cells = must(realloc(t->cells, t->capacity * sizeof *t->cells));
    }

    for (size_t c = 0; c < t->count; c++) {
        char *cell = plain_tame_copy(bytes_of_string(c < count ? cells[c] : NULL));
        int width = columns_width(cell);
        t->widths[c] = width > t->widths[c] ? width : t->widths[c];
        t->cells[t->rows * t->count + c] = cell;
    }
    t->rows++;
}

static void narrow(struct columns *t, int terminal_width)
{
    for (;;) {
        int total = -GAP, *widest = t->widths;
        for (size_t c = 0; c < t->count; c++) {
            total += GAP + t->widths[c];
            widest = t->widths[c] >= *widest ? &t->widths[c] : widest;
        }
        if (total <= terminal_width || *widest <= NARROWEST) {
            return;
        }
        --*widest;
    }
}

/* Leaves out the middle, because names often differ only at their ends. Returns the width that it wrote. */
static int write_shortened(FILE *out, const char *cell, int width)
{
    struct glyph head = measure(cell, width / 2);
    int room = width - head.width - 1;
    const char *tail = cell + columns_cut(cell, columns_width(cell) - room);
    tail += columns_width(tail) > room ? columns_cut(tail, 2) : 0;
    fprintf(out, "%.*s…%s", (int)head.size, cell, tail);
    return head.width + 1 + columns_width(tail);
}

static void write_row(const struct columns *t, char *const *cells, FILE *out, bool is_terminal)
{
    int blanks = 0;
    for (size_t c = 0; c < t->count; c++) {
        struct glyph cell = measure(cells[c], INT32_MAX);
        int spare = t->widths[c] - cell.width, before = (t->right >> c & 1) && spare > 0 ? spare : 0;
        const char *mark = is_terminal && cell.is_right_to_left ? LEFT_TO_RIGHT_MARK : ""; /* else the next cell changes sides */

        fprintf(out, "%*s%s", blanks + before, "", mark);
        if (spare < 0) {
            spare = t->widths[c] - write_shortened(out, cells[c], t->widths[c]);
        } else {
            fputs(cells[c], out);
        }
        fputs(mark, out);

        blanks = spare - before + GAP;
    }
    putc('\n', out);
}

void columns_write(struct columns *t, FILE *out, int terminal_width)
{
    bool is_empty = t->rows <= (t->is_headless ? 0u : 1u);
    if (terminal_width > 0) {
        narrow(t, terminal_width);
    }

    if (is_empty && terminal_width > 0 && t->what != NULL) {
        fprintf(out, "No %s.\n", t->what);
    }
    for (size_t row = 0; row < t->rows && !is_empty; row++) {
        write_row(t, t->cells + row * t->count, out, terminal_width > 0);
    }

    for (size_t i = 0; i < t->rows * t->count; i++) {
        free(t->cells[i]);
    }
    free(t->cells);
    t->cells = NULL;
    t->rows = t->capacity = 0;
    t->is_headless = true;
    t->what = NULL;
}

void columns_print(struct columns *t)
{
    struct winsize size;
    bool is_terminal = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;
    columns_write(t, stdout, !is_terminal ? 0 : size.ws_col > 0 ? size.ws_col : INT32_MAX);
}
