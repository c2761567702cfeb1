/* SPDX-License-Identifier: MIT
 *
 * hearsay_uv_parse_key reads what `hearsay keygen` prints, also after an editor has saved it, and nothing else.
 */
#include <hearsay/hearsay_uv.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <nettle/base64.h>

#define KEY "MDEyMzQ1Njc4OWFiY2RlZg==" /* of "0123456789abcdef" */

static void a_key_may_have_white_space_around_it(void **)
{
    const char *texts[] = {KEY, KEY "\n", " " KEY "\r\n\r\n", "\xef\xbb\xbf" KEY "\r\n"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct hearsay_key key;
        assert_true(hearsay_uv_parse_key(texts[i], &key));
        assert_int_equal(key.size, 16);
        assert_memory_equal(key.bytes, "0123456789abcdef", 16);
    }
}

static void other_texts_leave_no_key(void **)
{
    const char *texts[] = {NULL, "", "\n", "secret", "MDEyMzQ1Njc4OWFiY2RlZg", KEY KEY, "\"" KEY "\"", KEY "\n" KEY, KEY "\xff"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct hearsay_key key = {.size = 16, .bytes = {1}};
        assert_false(hearsay_uv_parse_key(texts[i], &key));
        assert_memory_equal(&key, &(struct hearsay_key){0}, sizeof key);
    }
}

static void random_bytes_come_back_if_they_have_the_size_of_a_key(void **)
{
    unsigned seed = 1;
    for (size_t round = 0; round < 10000; round++) {
        uint8_t bytes[64];
        size_t size = round % sizeof bytes;
        for (size_t i = 0; i < size; i++) {
            bytes[i] = (uint8_t)rand_r(&seed);
        }

        char text[100] = "";
        base64_encode_raw(text, size, bytes);

        struct hearsay_key key;
        bool is_key = hearsay_uv_parse_key(text, &key);
        assert_int_equal(is_key, size == 16 || size == 24 || size == 32);
        assert_int_equal(key.size, is_key ? size : 0);
        assert_memory_equal(key.bytes, bytes, key.size);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_may_have_white_space_around_it),
        cmocka_unit_test(other_texts_leave_no_key),
        cmocka_unit_test(random_bytes_come_back_if_they_have_the_size_of_a_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
