/* SPDX-License-Identifier: MIT
 *
 * See wrap.h.
 */
#include "cli/base/wrap.h"

#include "core/base/bytes.h"
#include "cli/base/columns.h"
#include "cli/base/plain.h"

#include <sys/ioctl.h>
#include <unistd.h>

int wrap_width(int in_a_pipe)
{
    struct winsize size;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) {
        return in_a_pipe;
    }
    return size.ws_col < WRAP_WIDEST ? size.ws_col : WRAP_WIDEST;
}

static size_t word_size(const char *text)
{
    size_t command = text[0] == '`' ? 1 + strcspn(text + 1, "`\n") : 0;
    return command + strcspn(text + command, " \n");
}

static size_t clause_size(const char *text)
{
    size_t size = word_size(text);
    while (size > 0 && text[size] == ' ' && strchr(",.:;", text[size - 1]) == NULL) {
        size += 1 + word_size(text + size + 1);
    }
    return size;
}

void wrap_text(struct text *out, const char *text, struct wrap wrap)
{
    int column = wrap.column;
    const char *clause_end = text;
    for (char before = '\0'; *text != '\0'; text += before != '\0') {
        size_t size = word_size(text);
        while (wrap.keeps_flags && strncmp(text + size, " --", 3) == 0) {
            size += 1 + word_size(text + size + 1);
        }
        if (wrap.keeps_clauses && text >= clause_end) {
            clause_end = text + clause_size(text);
            size = clause_end - text <= wrap.width - wrap.indent ? (size_t)(clause_end - text) : size;
        }
        char *piece = plain_tame_copy(bytes_of(text, size));

        if (before == '\n' || (before == ' ' && column + 1 + columns_width(piece) > wrap.width)) {
            text_printf(out, "\n%*s", wrap.indent, "");
            column = wrap.indent;
        } else if (before == ' ') {
            text_puts(out, " ");
            column++;
        }

        text_puts(out, piece);
        column += columns_width(piece);
        free(piece);

        text += size;
        before = *text;
    }
    text_puts(out, "\n");
}

void wrap_print(FILE *out, const char *text, struct wrap wrap)
{
    struct text lines = {0};
    wrap_text(&lines, text, wrap);
    fputs(lines.data, out);
    text_deinit(&lines);
}

int wrap_count_lines(const struct text *text)
{
    int count = 0;
    for (size_t i = 0; i < text->size; i++) {
        count += text->data[i] == '\n';
    }
    return count;
}
