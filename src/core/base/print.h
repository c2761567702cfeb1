/* SPDX-License-Identifier: MIT
 *
 * Builds a C string in the caller's memory, because the core has no snprintf. The string is cut off when the memory is full.
 */
#ifndef HEARSAY_BASE_PRINT_H
#define HEARSAY_BASE_PRINT_H

#include "core/base/bytes.h"

struct printer {
    char *at;
    size_t left; /* including the byte for the NUL */
};

struct printer print_begin(char *text, size_t size);
void print_text(struct printer *p, const char *text);
/* base is 10 or 16. */
void print_number(struct printer *p, uint64_t number, unsigned base);
/* `pieces` ends with nullptr. */
void print_pieces(struct printer *p, const char *const *pieces);
#define PRINT(p, ...) print_pieces(p, (const char *const[]){__VA_ARGS__, nullptr})
/* A decimal number as a text, which lasts until the end of the block. */
const char *print_digits(char out[24], uint64_t number);
#define NUMBER_PIECE(number) print_digits((char[24]){}, number)
/* "WHAT is too large: LIMIT_NAME allows LIMIT UNIT" */
void print_limit(struct printer *p, const char *what, const char *limit_name, uint64_t limit, const char *unit);

#endif
