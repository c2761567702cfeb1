/* SPDX-License-Identifier: MIT
 *
 * JSON as files have it: parsed, and then every value's line is within the text; or refused with one line that names the file.
 * Mending changes nothing that was valid.
 */
#include "fuzz.h"

#include "common/escape.h"
#include "common/input/document.h"

#include <string.h>

static unsigned lines;

static void look_up(const struct document *d, const json_t *value, const struct document_path *path, unsigned least)
{
    const char *key;
    json_t *child;
    size_t i;
    unsigned line = document_line(d->text, path);
    FUZZ_CHECK(line >= least && line <= lines);
    json_object_foreach((json_t *)value, key, child)
    {
        struct document_path inner = *path;
        document_down(&inner, key);
        look_up(d, child, &inner, 1);
    }
    json_array_foreach((json_t *)value, i, child)
    {
        struct document_path inner = *path;
        document_down_to(&inner, i);
        look_up(d, child, &inner, line);
    }
}

static void check_mending(const uint8_t *data, size_t size)
{
    struct text mended = {0};
    text_puts(&mended, "");
    text_json_mend(&mended, bytes_of(data, size));

    json_t *valid = document_load_request(data, size, JSON_ALLOW_NUL, NULL);
    FUZZ_CHECK(valid == NULL || bytes_equal(text_bytes(&mended), bytes_of(data, size)));
    json_decref(valid);
    text_deinit(&mended);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct document d;
    char error[300] = "";
    if (size > 2000) {
        return 0; /* looking up every line takes quadratic time */
    }
    check_mending(data, size);
    if (!document_parse(&d, "x.json", (const char *)data, size, 0, error, sizeof error)) {
        FUZZ_CHECK(strncmp(error, "x.json:", 7) == 0 && strchr(error, '\n') == NULL);
        return 0;
    }
    lines = 1;
    for (size_t i = 0; i < d.length; i++) {
        lines += d.text[i] == '\n';
    }
    look_up(&d, d.root, &(struct document_path){""}, 1);
    document_close(&d);
    return 0;
}
