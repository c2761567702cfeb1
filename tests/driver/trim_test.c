/* SPDX-License-Identifier: MIT
 *
 * The driver moves entries and trims the process's heap only if the program has asked for that.
 */
#include "world.h"

#include <stdio.h>

#ifdef __GLIBC__
#include <malloc.h>

#define KEYS 8000

static unsigned trims;

/* Takes the place of the C library's. */
__attribute__((visibility("default"))) int malloc_trim(size_t)
{
    trims++;
    return 0;
}

static struct hearsay_bytes key_of(unsigned number, char text[16])
{
    return (struct hearsay_bytes){(const uint8_t *)text, (size_t)snprintf(text, 16, "k%u", number)};
}

static struct told *start_and_delete_most(struct world *w)
{
    static const uint8_t value[1000] = {42};
    struct hearsay_uv_options options;
    char text[16];
    world_options(w, 0, &options, "a", "127.44.26.1:0");
    options.node.store = 1;
    struct told *a = world_start(w, 0, &options);
    trims = 0;

    for (unsigned i = 0; i < KEYS; i++) {
        assert_int_equal(hearsay_uv_put(a->uv, key_of(i, text), (struct hearsay_bytes){value, sizeof value}, 0, 0, NULL), HEARSAY_OK);
    }
    for (unsigned i = KEYS / 10; i < KEYS; i++) {
        assert_int_equal(hearsay_uv_delete(a->uv, key_of(i, text), 0, NULL), HEARSAY_OK);
    }
    hearsay_uv_flush(a->uv);
    return a;
}

static uintptr_t address_of_value(struct told *a, unsigned number)
{
    struct hearsay_entry entry;
    char text[16];
    assert_true(hearsay_get(hearsay_uv_node(a->uv), key_of(number, text), &entry));
    assert_true(entry.value.size == 1000 && entry.value.data[0] == 42);
    return (uintptr_t)entry.value.data;
}

static bool is_sealed(struct told *a)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(hearsay_uv_node(a->uv), &stats);
    return stats.unsettled == 0;
}

static void the_heap_is_trimmed_only_on_request(void **state)
{
    struct world *w = *state;
    struct told *a = start_and_delete_most(w);
    uintptr_t before = address_of_value(a, 0);

    world_until(w, is_sealed(a)); /* the timer has fired several times by then */
    assert_int_equal(trims, 0);
    assert_int_equal(address_of_value(a, 0), before);

    hearsay_uv_trim_heap(a->uv);
    world_until(w, address_of_value(a, 0) != before);
    world_until(w, trims > 0);
    assert_false(hearsay_compact_store(hearsay_uv_node(a->uv)));
    for (unsigned i = 0; i < KEYS / 10; i++) {
        (void)address_of_value(a, i);
    }
}

static void a_node_may_stop_during_a_compaction(void **state)
{
    struct world *w = *state;
    struct told *a = start_and_delete_most(w);
    uintptr_t before = address_of_value(a, 0);

    hearsay_uv_trim_heap(a->uv);
    world_until(w, address_of_value(a, 0) != before);
    world_stop(a);
    assert_int_equal(trims, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_heap_is_trimmed_only_on_request, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_node_may_stop_during_a_compaction, world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
#else
int main(void)
{
    puts("skipped: only glibc has malloc_trim");
    return 77;
}
#endif
