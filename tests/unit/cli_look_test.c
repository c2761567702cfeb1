/* SPDX-License-Identifier: MIT
 *
 * `inspect` and `doctor` must not harm the node that they look at, even if their key does not fit it.
 */
#include "cli/doctor/look.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* A memberlist without a key takes the version of encryption for the type of a message, and decodes the rest as MessagePack. */
static void an_encrypted_ping_opens_no_map_or_array_for_a_node_without_a_key(void **)
{
    struct hearsay_inspect_options options;
    int timeout_ms;
    look_keys = (struct command_keys){.at = {{.size = 16}}, .count = 1};
    assert_true(look_read_flags(&options, &timeout_ms));
    struct hearsay_inspection *look = hearsay_inspect_create(&options);
    assert_non_null(look);

    uint8_t seen_bits = 0;
    for (uint32_t sequence = 1; sequence <= 1000; sequence++) {
        struct hearsay_bytes ping = hearsay_inspect_ping(look, "n1", sequence);
        assert_true(ping.size > 13);
        seen_bits |= ping.data[1];
    }
    assert_int_equal(seen_bits, 0x7f);

    hearsay_inspect_destroy(look);
    look_forget(&options);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_encrypted_ping_opens_no_map_or_array_for_a_node_without_a_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
