/* SPDX-License-Identifier: MIT
 *
 * See plain.h.
 */
#include "cli/plain.h"

#include "common/escape.h"

#include <stdlib.h>
#include <string.h>

static const char replacement[] = "\xef\xbf\xbd";

void plain_into(char *out, size_t size, struct hearsay_bytes bytes)
{
    size_t used = 0;
    for (size_t at = 0; at < bytes.size;) {
        size_t length = bytes.data[at] == 0 ? 0 : utf8_size(bytes.data + at, bytes.size - at);
        const void *from = length == 0 ? (const void *)replacement : bytes.data + at;
        size_t needed = length == 0 ? 3 : length;
        if (size - used <= needed) {
            break;
        }
        memcpy(out + used, from, needed);
        used += needed;
        at += length == 0 ? 1 : length;
    }
    out[used] = 0;
}

char *plain_copy(struct hearsay_bytes bytes)
{
    size_t size = bytes.size * 3 + 1;
    char *text = malloc(size);
    if (text != NULL) {
        plain_into(text, size, bytes);
    }
    return text;
}

void plain_tame(char *text)
{
    text_tame(text, "");
}

void plain_tame_lines(char *text)
{
    text_tame(text, "\n\t");
}

/* Such characters are in strings only, and jansson hands a run of them over whole. */
static int put_json(const char *text, size_t size, void *out)
{
    const uint8_t *p = (const uint8_t *)text;
    for (size_t i = 0; i < size; i++) {
        bool is_c1 = p[i] == 0xc2 && i + 1 < size && p[i + 1] >= 0x80 && p[i + 1] < 0xa0;
        if (is_c1 || p[i] == 0x7f) {
            i += is_c1;
            fprintf(out, "\\u%04x", p[i]);
        } else {
            putc(p[i], out);
        }
    }
    return ferror(out) ? -1 : 0;
}

void plain_print_json(const struct field *fields, int indent)
{
    struct text json = {0};
    json_lay_out(&json, fields, indent);
    text_puts(&json, "\n");
    (void)put_json(json.data, json.size, stdout);
    text_deinit(&json);
}

void plain_put_json(FILE *out, const json_t *value, size_t flags)
{
    (void)json_dump_callback(value, put_json, out, flags);
}
