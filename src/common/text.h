/* SPDX-License-Identifier: MIT
 *
 * Text that grows, for the storage and the agent. Memory that runs out ends the process: the writers bound these texts.
 */
#ifndef HEARSAY_DRIVER_TEXT_H
#define HEARSAY_DRIVER_TEXT_H

#include <hearsay/types.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* p, or the end of the process with one line. */
static inline void *must(void *p)
{
    if (p == NULL) {
        fputs("hearsay: out of memory\n", stderr);
        exit(1);
    }
    return p;
}

struct text {
    char *data; /* always NUL-terminated once something was put */
    size_t size, capacity;
};

void text_deinit(struct text *t);
static inline struct hearsay_bytes text_bytes(const struct text *t)
{
    return (struct hearsay_bytes){(const uint8_t *)t->data, t->size};
}
static inline void text_clear(struct text *t)
{
    t->size = 0;
}
/* Moves the text to the caller. */
static inline struct text text_take(struct text *t)
{
    struct text taken = *t;
    *t = (struct text){0};
    return taken;
}
/* Forgets content; gives memory back when much was held. */
void text_shrink(struct text *t);
void text_put(struct text *t, const void *data, size_t size);
/* Replaces the content, and returns the copy. */
static inline struct hearsay_bytes text_set(struct text *t, struct hearsay_bytes bytes)
{
    text_clear(t);
    text_put(t, bytes.data, bytes.size);
    return text_bytes(t);
}
/* Makes it so many bytes longer; answers where they are to be written. */
char *text_extend(struct text *t, size_t size);
void text_puts(struct text *t, const char *string);
void text_printf(struct text *t, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
