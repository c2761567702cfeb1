/* SPDX-License-Identifier: MIT
 *
 * Tables are straight and fit the terminal, whatever script their cells use.
 */
#include "cli/base/columns.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static char *table_with(const char *name, int terminal_width)
{
    static char text[1024];
    struct columns table = {.what = "members", .right = 1 << 1};
    text[0] = '\0';
    FILE *out = fmemopen(text, sizeof text, "w");
    COLUMNS_ADD(&table, "NAME", "AGE");
    if (name != NULL) {
        COLUMNS_ADD(&table, name, "5s");
    }
    columns_write(&table, out, terminal_width);
    fclose(out);
    return text;
}

static void cells_are_measured_as_terminals_show_them(void **)
{
    assert_string_equal(table_with("東京都", 0), "NAME    AGE\n東京都   5s\n");
    assert_string_equal(table_with("cafe\u0301", 0), "NAME  AGE\ncafe\u0301   5s\n");
    assert_string_equal(table_with("שרת", 80), "NAME  AGE\n\u200eשרת\u200e    5s\n");
    assert_string_equal(table_with("\033\xe2\x80\xae", 80), "NAME  AGE\n?\ufffd     5s\n");
}

static void only_terminals_get_shortened_cells(void **)
{
    assert_string_equal(table_with("frontend-west-17", 12), "NAME     AGE\nfro…-17   5s\n");
    assert_non_null(strstr(table_with("frontend-west-17", 0), "frontend-west-17"));
    for (int width = 8; width < 24; width++) {
        char *row = strchr(table_with("東京a都東京都b東京都", width), '\n') + 1;
        assert_int_equal(columns_width(row), width + 1); /* with the end of the line */
    }
}

static void only_terminals_hear_of_an_empty_table(void **)
{
    assert_string_equal(table_with(NULL, 80), "No members.\n");
    assert_string_equal(table_with(NULL, 0), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(cells_are_measured_as_terminals_show_them),
                                       cmocka_unit_test(only_terminals_get_shortened_cells),
                                       cmocka_unit_test(only_terminals_hear_of_an_empty_table)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
