/* SPDX-License-Identifier: MIT
 *
 * The short cuts around walks over all members give what the walks give.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "parts.h"

#include <stdio.h>

static bool is_nobody(const struct members *, uint32_t, const void *)
{
    return false;
}

static void choosing_none_draws_as_often_as_finding_none(void **state)
{
    struct parts *p = *state;
    for (unsigned i = 1; i < 800; i++) {
        struct rng walked = p->rng, skipped = p->rng;
        uint32_t slots[8];
        char name[16];
        assert_int_equal(members_choose(&p->membership.members, &walked, 8, is_nobody, NULL, slots), 0);
        members_choose_none(&p->membership.members, &skipped, 8);
        assert_memory_equal(&walked, &skipped, sizeof walked);
        snprintf(name, sizeof name, "m%u", i);
        parts_alive(p, name, 1);
    }
}

static void nodes_of_one_pool_may_read_sites_from_different_tags(void **state)
{
    struct parts *p = *state;
    static const uint8_t tags[] = {0xff, 0x82, 0xa1, 'a', 0xa1, '1', 0xa1, 'b', 0xa1, '2'}, versions[6];
    struct hearsay_address address = {.size = 4};
    const struct identity *identity = pool_intern(p->pool, bytes_of_string("n"), &address, bytes_of(tags, sizeof tags), versions, 0);
    struct site_map a, b, c;
    site_map_init(&a, "a");
    site_map_init(&b, "b");
    site_map_init(&c, "c");
    uint32_t site = site_map_site(&a, identity);
    assert_int_not_equal(site_map_site(&b, identity), site);
    assert_int_equal(site_map_site(&c, identity), 0);
    assert_int_equal(site_map_site(&a, identity), site);
    assert_true(bytes_equal(pool_meta(identity), bytes_of(tags, sizeof tags)));
    pool_release(p->pool, identity);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(choosing_none_draws_as_often_as_finding_none, parts_setup, parts_teardown),
        cmocka_unit_test_setup_teardown(nodes_of_one_pool_may_read_sites_from_different_tags, parts_setup, parts_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
