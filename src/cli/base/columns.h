/* SPDX-License-Identifier: MIT
 *
 * Tables and ages, alike in all commands. On a terminal, a table shortens its widest cells to fit, and an empty one says so. Files and
 * pipes get every cell whole, and nothing for an empty table.
 */
#ifndef HEARSAY_CLI_COLUMNS_H
#define HEARSAY_CLI_COLUMNS_H

#include <stdint.h>
#include <stdio.h>

#define COLUMNS_MAX 16

struct columns {
    const char *what; /* "members": an empty table says "No members." */
    unsigned right;   /* bit n: column n is aligned to the right */
    bool is_headless; /* the first row is data, too */
    size_t count, rows, capacity;
    int widths[COLUMNS_MAX];
    char **cells;
};

/* Adds a row; the first one is the head. It copies the cells and makes them safe for a terminal. */
void columns_add(struct columns *table, const char *const *cells, size_t count);
#define COLUMNS_ADD(table, ...) columns_add(table, (const char *[]){__VA_ARGS__}, sizeof(const char *[]){__VA_ARGS__} / sizeof(char *))
/* Prints the rows to stdout and frees them. A long list may then add and print its next page. */
void columns_print(struct columns *table);
/* The same for a terminal of this width; 0 = no terminal. */
void columns_write(struct columns *table, FILE *out, int terminal_width);

/* The width of UTF-8 text on a terminal. */
int columns_width(const char *text);
/* How many bytes of text fit into this width. */
size_t columns_cut(const char *text, int width);
/* Writes "45s", "12m", "5h" or "3d", and returns out. */
const char *columns_age(char out[16], uint64_t ms);

#endif
