/* SPDX-License-Identifier: MIT
 *
 * The driver's list of items when it is full. The test enters the records itself, since sending thousands of files would take minutes.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "driver/items/item_list.h"

#include <stdio.h>

static struct item_list list;

static struct manifest version(unsigned number)
{
    struct manifest m = {.name = "app", .sent_ms = number};
    (void)snprintf(m.id, sizeof m.id, "%064x", number);
    return m;
}

static struct item_record *enter(unsigned number)
{
    struct manifest m = version(number);
    return item_list_enter(&list, &m);
}

static struct item_record *find(unsigned number)
{
    struct manifest m = version(number);
    return item_list_find(&list, m.id);
}

static void the_oldest_record_without_files_makes_room(void **)
{
    for (unsigned number = 1; number <= ITEM_LIST_MAX; number++) {
        enter(number)->stage = STAGE_PAUSED;
    }
    assert_null(enter(ITEM_LIST_MAX + 1));
    assert_ptr_equal(enter(1), find(1));

    find(10)->stage = find(20)->stage = find(30)->stage = STAGE_DROPPED;
    find(10)->memory = MEMORY_KNOWN;
    assert_non_null(enter(ITEM_LIST_MAX + 1));
    assert_null(find(20));
    assert_true(find(10) != NULL && find(30) != NULL);

    assert_int_equal(list.count, ITEM_LIST_MAX);
    for (size_t i = 1; i < list.count; i++) {
        assert_true(manifest_is_newer(&list.records[i - 1]->manifest, &list.records[i]->manifest));
    }
    item_list_deinit(&list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_oldest_record_without_files_makes_room)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
