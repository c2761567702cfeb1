/* SPDX-License-Identifier: MIT
 *
 * See facts.h.
 */
#include "cli/kv/facts.h"

#include "cli/base/columns.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"
#include "core/wire/msgpack.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEPTH 8

static json_t *read_value(struct reader *r, unsigned depth);

static json_t *read_map(struct reader *r, unsigned depth)
{
    json_t *object = json_object();
    for (uint32_t n = msgpack_get_map(r); n > 0 && !r->is_bad; n--) {
        char *key = plain_copy(msgpack_get_raw(r));
        json_t *value = read_value(r, depth + 1);
        r->is_bad |= value == NULL || json_object_set_new(object, key, value) != 0;
        free(key);
    }
    return object;
}

static json_t *read_array(struct reader *r, unsigned depth)
{
    json_t *array = json_array();
    for (uint32_t n = msgpack_get_array(r); n > 0 && !r->is_bad; n--) {
        json_t *value = read_value(r, depth + 1);
        r->is_bad |= value == NULL || json_array_append_new(array, value) != 0;
    }
    return array;
}

static json_t *read_value(struct reader *r, unsigned depth)
{
    if (reader_left(r) == 0 || depth > DEPTH) {
        r->is_bad = true;
        return NULL;
    }
    uint8_t kind = r->at[0];
    if ((kind & 0xf0) == 0x80 || kind == 0xde || kind == 0xdf) {
        return read_map(r, depth);
    }
    if ((kind & 0xf0) == 0x90 || kind == 0xdc || kind == 0xdd) {
        return read_array(r, depth);
    }
    if ((kind & 0xe0) == 0xa0 || (kind >= 0xd9 && kind <= 0xdb) || (kind >= 0xc4 && kind <= 0xc6)) {
        char *text = plain_copy(msgpack_get_raw(r));
        json_t *value = json_string(text);
        free(text);
        return value;
    }
    if (kind == 0xc2 || kind == 0xc3) {
        return json_boolean(msgpack_get_bool(r));
    }
    return kind == 0xca || kind == 0xcb ? json_real(msgpack_get_double(r)) : json_integer((json_int_t)msgpack_get_int(r));
}

/* A plain value in words. */
static void describe(const json_t *value, char *out, size_t size)
{
    if (json_is_string(value)) {
        snprintf(out, size, "%s", json_string_value(value));
        plain_tame(out);
    } else if (json_is_integer(value)) {
        snprintf(out, size, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    } else if (json_is_real(value)) {
        snprintf(out, size, "%.3f", json_real_value(value));
    } else {
        snprintf(out, size, "%s", json_is_true(value) ? "true" : json_is_false(value) ? "false" : "-");
    }
}

static bool is_plain(const json_t *value)
{
    return !json_is_object(value) && !json_is_array(value);
}

json_t *facts_next(struct client *client)
{
    struct hearsay_bytes object;
    if (!client_next(client, &object, false)) {
        return NULL;
    }
    struct reader r = reader_of(object);
    json_t *answer = read_value(&r, 0);
    if (r.is_bad || answer == NULL) {
        json_decref(answer);
        command_fail("the agent sent an invalid answer");
        return NULL;
    }
    return answer;
}

void facts_print(const json_t *object, const char *indent)
{
    const char *key;
    json_t *value;
    char text[300];
    int width = 0;
    json_object_foreach((json_t *)object, key, value)
    {
        width = is_plain(value) && (int)strlen(key) > width ? (int)strlen(key) : width;
    }
    json_object_foreach((json_t *)object, key, value)
    {
        if (is_plain(value)) {
            describe(value, text, sizeof text);
            printf("%s%*s = %s\n", indent, width, key, text);
        }
    }
}

void facts_print_table(const json_t *array)
{
    struct columns table = {.what = "members"};
    const char *keys[COLUMNS_MAX], *cells[COLUMNS_MAX], *key;
    size_t count = 0, i;
    json_t *row, *value;
    char texts[COLUMNS_MAX][300];
    json_object_foreach(json_array_get(array, 0), key, value)
    {
        if (is_plain(value) && count < COLUMNS_MAX) {
            keys[count++] = key;
        }
    }
    columns_add(&table, keys, count);
    json_array_foreach((json_t *)array, i, row)
    {
        for (size_t c = 0; c < count; c++) {
            describe(json_object_get(row, keys[c]), texts[c], sizeof texts[c]);
            cells[c] = texts[c];
        }
        columns_add(&table, cells, count);
    }
    columns_print(&table);
}

void facts_print_json(const json_t *value)
{
    plain_put_json(stdout, value, JSON_INDENT(2));
    putchar('\n');
}
