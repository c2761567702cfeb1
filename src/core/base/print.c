/* SPDX-License-Identifier: MIT
 *
 * Appends texts and numbers to a string of fixed size, for the core's error messages. The string ends with a NUL after every call.
 */
#include "core/base/print.h"

struct printer print_begin(char *text, size_t size)
{
    if (text == NULL || size == 0) {
        return (struct printer){NULL, 0};
    }

    text[0] = '\0';
    return (struct printer){text, size};
}

void print_text(struct printer *p, const char *text)
{
    for (; *text != '\0' && p->left > 1; p->left--) {
        *p->at++ = *text++;
        *p->at = '\0';
    }
}

void print_number(struct printer *p, uint64_t number, unsigned base)
{
    char digits[21] = {0}, *first = digits + sizeof digits - 1;
    do {
        *--first = "0123456789abcdef"[number % base];
        number /= base;
    } while (number > 0);

    print_text(p, first);
}

void print_limit(struct printer *p, const char *what, const char *limit_name, uint64_t limit, const char *unit)
{
    print_text(p, what);
    print_text(p, " is too large: ");
    print_text(p, limit_name);
    print_text(p, " allows ");
    print_number(p, limit, 10);
    print_text(p, " ");
    print_text(p, unit);
}
