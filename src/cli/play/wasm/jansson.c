/* SPDX-License-Identifier: MIT
 *
 * See jansson.h. The reader works on a copy of the text, in which it ends each string in place.
 */
#include "cli/play/wasm/jansson.h"

#include "common/text.h"

#define DEPTH_MAX 64

static json_t *create(json_type type)
{
    json_t *json = must(calloc(1, sizeof *json));
    json->type = type;
    return json;
}

static void skip(char **at, const char *word)
{
    if (strncmp(*at, word, strlen(word)) == 0) {
        *at += strlen(word);
    }
}

/* Escapes stay as they are: no key or word of a request has one, and no answer repeats a description. */
static const char *read_string(char **at)
{
    char *first = *at + 1, *end = first;
    while (*end != '"') {
        end += *end == '\\' ? 2 : 1;
    }

    *end = '\0';
    *at = end + 1;
    return first;
}

static json_t *read_value(char **at, int depth);

static json_t *read_items(char **at, json_type type, int depth)
{
    if (depth == DEPTH_MAX) {
        return NULL;
    }

    json_t *json = create(type), **end = &json->first;
    (*at)++;
    while (**at != '}' && **at != ']') {
        const char *key = type == JSON_OBJECT ? read_string(at) : NULL;
        skip(at, ":");
        json_t *item = read_value(at, depth + 1);
        if (item == NULL) {
            return NULL;
        }
        skip(at, ",");

        item->key = key;
        *end = item;
        end = &item->next;
        json->count++;
    }
    (*at)++;
    return json;
}

static json_t *read_value(char **at, int depth)
{
    json_t *json;
    switch (**at) {
    case '{':
        return read_items(at, JSON_OBJECT, depth);
    case '[':
        return read_items(at, JSON_ARRAY, depth);
    case 't':
        skip(at, "true");
        return create(JSON_TRUE);
    case 'f':
        skip(at, "false");
        return create(JSON_FALSE);
    case 'n':
        skip(at, "null");
        return create(JSON_NULL);
    case '"':
        json = create(JSON_STRING);
        json->text = read_string(at);
        return json;
    default:
        json = create(JSON_REAL);
        json->number = strtod(*at, at);
        return json;
    }
}

json_t *json_loads(const char *text, size_t, json_error_t *why)
{
    if (why != NULL) {
        *why = (json_error_t){.line = 1, .column = 1, .text = "it is nested too deeply"};
    }

    char *at = must(strdup(text));
    return read_value(&at, 0);
}

json_t *json_integer(long long value)
{
    json_t *json = create(JSON_REAL);
    json->number = (double)value;
    return json;
}

json_t *json_array_get(const json_t *array, size_t index)
{
    json_t *item = json_is_array(array) ? array->first : NULL;
    for (size_t i = 0; item != NULL && i < index; i++) {
        item = item->next;
    }
    return item;
}

json_t *json_object_get(const json_t *object, const char *key)
{
    json_t *item = json_is_object(object) ? object->first : NULL;
    while (item != NULL && strcmp(item->key, key) != 0) {
        item = item->next;
    }
    return item;
}
