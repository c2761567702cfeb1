/* SPDX-License-Identifier: MIT
 *
 * Maps of RPC: their size follows from the fields that are there, and a reader finds the values whatever stands around them.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/rpc/fields.h"

static uint8_t room[4096];

static struct hearsay_bytes encoded(const struct field *fields)
{
    struct writer w = writer_of(room, sizeof room);
    fields_write(&w, fields);
    assert_false(w.is_full);
    assert_true(w.size <= fields_size(fields));
    return writer_bytes(&w);
}

static void only_fields_that_are_there_count(void **)
{
    static const uint8_t expected[] = {0x82, 0xa1, 'a', 0x07, 0xa1, 'm', 0x81, 0xa1, 'l', 0x92, 0x01, 0x02};
    static const uint8_t items[] = {1, 2};
    struct hearsay_bytes map = encoded(
        FIELDS(field_uint("a", 7), field_none(), field_map("m", FIELDS(field_none(), field_array("l", 2, bytes_of(items, sizeof items))))));
    assert_int_equal(map.size, sizeof expected);
    assert_memory_equal(map.data, expected, sizeof expected);
}

static void maps_may_have_any_size(void **)
{
    struct field fields[101] = {{.kind = FIELD_END}};
    uint64_t value = 0;
    for (unsigned i = 0; i < 100; i++) {
        fields[i] = field_uint(i == 99 ? "last" : "other", i);
    }
    struct reader r = reader_of(encoded(fields));
    assert_true(FIELDS_READ(&r, INTO("last", &value)));
    assert_int_equal(value, 99);
}

static void every_kind_comes_back(void **)
{
    struct hearsay_bytes text = {NULL, 0}, bin = {NULL, 0};
    uint64_t large = 0;
    uint32_t number = 0;
    int64_t negative = 0;
    bool is_on = false, is_untouched = true;
    struct reader r = reader_of(encoded(FIELDS(field_str("text", "hello"), field_bin("bin", bytes_of("\0\1", 2)),
                                               field_double("unknown", 1.5), field_uint("large", UINT64_MAX),
                                               field_uint("number", UINT32_MAX), field_int("negative", -3), field_bool("is_on", true))));
    assert_true(FIELDS_READ(&r, INTO("text", &text), INTO("bin", &bin), INTO("large", &large), INTO("number", &number),
                            INTO("negative", &negative), INTO("is_on", &is_on), INTO("missing", &is_untouched)));
    assert_true(bytes_equal(text, bytes_of_string("hello")) && bytes_equal(bin, bytes_of("\0\1", 2)));
    assert_true(large == UINT64_MAX && number == UINT32_MAX && negative == -3 && is_on && is_untouched);
}

static void numbers_that_do_not_fit_make_no_sense(void **)
{
    uint32_t number = 5;
    struct reader r = reader_of(encoded(FIELDS(field_uint("number", (uint64_t)UINT32_MAX + 1))));
    assert_false(FIELDS_READ(&r, INTO("number", &number)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_fields_that_are_there_count),
        cmocka_unit_test(maps_may_have_any_size),
        cmocka_unit_test(every_kind_comes_back),
        cmocka_unit_test(numbers_that_do_not_fit_make_no_sense),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
