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

void print_pieces(struct printer *p, const char *const *pieces)
{
    while (*pieces != nullptr) {
        print_text(p, *pieces++);
    }
}

const char *print_digits(char out[24], uint64_t number)
{
    print_number(&(struct printer){out, 24}, number, 10);
    return out;
}

void print_limit(struct printer *p, const char *what, const char *limit_name, uint64_t limit, const char *unit)
{
    PRINT(p, what, " is too large: ", limit_name, " allows ", NUMBER_PIECE(limit), " ", unit);
}
