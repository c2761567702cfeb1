/* SPDX-License-Identifier: MIT
 *
 * See text.h.
 */
#include "common/text.h"

#include <stdarg.h>

void text_deinit(struct text *t)
{
    free(t->data);
    *t = (struct text){0};
}

void text_shrink(struct text *t)
{
    t->size = 0;
    if (t->capacity > 4096) {
        text_deinit(t);
    }
}

static void reserve(struct text *t, size_t size)
{
    if (t->capacity - t->size > size) {
        return;
    }
    size_t capacity = t->capacity < 64 ? 64 : t->capacity;
    while (capacity - t->size <= size) {
        capacity *= 2;
    }
    t->data = must(realloc(t->data, capacity));
    t->capacity = capacity;
}

char *text_extend(struct text *t, size_t size)
{
    reserve(t, size);
    t->size += size;
    t->data[t->size] = '\0';
    return t->data + t->size - size;
}

void text_put(struct text *t, const void *data, size_t size)
{
    char *to = text_extend(t, size);
    if (size > 0) {
        memcpy(to, data, size);
    }
}

void text_puts(struct text *t, const char *string)
{
    text_put(t, string, strlen(string));
}

void text_printf(struct text *t, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    int size = vsnprintf(NULL, 0, format, list);
    va_end(list);
    if (size < 0) {
        return;
    }
    reserve(t, (size_t)size);
    va_start(list, format);
    vsnprintf(t->data + t->size, (size_t)size + 1, format, list);
    va_end(list);
    t->size += (size_t)size;
}
