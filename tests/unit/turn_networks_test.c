/* SPDX-License-Identifier: MIT
 *
 * Lists of networks: what is refused, and which addresses a prefix of each length contains.
 */
#include "core/turn/networks.h"
#include "core/base/rng.h"

#include <arpa/inet.h>
#include <hearsay/hearsay.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static bool contains(const char *networks, const struct hearsay_address *address)
{
    struct buffer list = {.memory = &memory_system};
    assert_true(networks_read(networks, &list));
    bool is_inside = networks_contain(&list, address);
    buffer_deinit(&list);
    return is_inside;
}

static void malformed_lists_are_refused(void **)
{
    static const char *const wrong[] = {"",       ",",           "host",        "10.0.0.0/",   "10.0.0.0/33",         "::/129",
                                        "10.0/8", "10.0.0.1:80", "10.0.0.0/8,", "10.0.0.0/-1", "10.0.0.0/4294967304", "10.0.0.0/8 ::1"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        if (networks_read(wrong[i], NULL)) {
            fail_msg("'%s' is accepted", wrong[i]);
        }
    }
}

static void families_stay_apart_and_mapped_networks_are_ipv4(void **)
{
    const struct hearsay_address four = {.size = 4, .bytes = {10, 1, 2, 3}}, six = {.size = 16, .bytes = {0xfd}};
    assert_false(contains("::/0", &four) || contains("0.0.0.0/0", &six) || contains("10.1.2.2", &four));
    assert_true(contains("fd00::/8,::ffff:10.1.0.0/112", &four) && contains("10.1.2.3,fd00::/8", &six) && contains("10.1.2.3", &four));
}

static void an_address_is_inside_if_it_differs_behind_the_prefix(void **)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned round = 0; round < 20000; round++) {
        struct hearsay_address address = {.size = round % 2 == 0 ? 4 : 16};
        char host[INET6_ADDRSTRLEN], text[64];
        bytes_put_u64(address.bytes, rng_next(&rng));
        bytes_put_u64(address.bytes + 8, rng_next(&rng));
        unsigned bits = (unsigned)rng_below(&rng, UINT64_C(8) * address.size + 1);
        unsigned flipped = (unsigned)rng_below(&rng, UINT64_C(8) * address.size);
        snprintf(text, sizeof text, "%s/%u", inet_ntop(address.size == 4 ? AF_INET : AF_INET6, address.bytes, host, sizeof host), bits);
        address.bytes[flipped / 8] ^= (uint8_t)(0x80 >> flipped % 8);
        if (contains(text, &address) != (flipped >= bits)) {
            fail_msg("%s with bit %u flipped; every run of this program repeats it", text, flipped);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(malformed_lists_are_refused),
        cmocka_unit_test(families_stay_apart_and_mapped_networks_are_ipv4),
        cmocka_unit_test(an_address_is_inside_if_it_differs_behind_the_prefix),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
