/* SPDX-License-Identifier: MIT
 *
 * What `hearsay top` reads out of the agent's answer: the last record about a member is shown, but no late note hides how it went.
 */
#include "cli/status/overview.h"
#include "core/wire/msgpack.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

static void put_texts(struct writer *w, const char *const (*pairs)[2], uint32_t count)
{
    msgpack_put_map(w, count);
    for (uint32_t i = 0; i < count; i++) {
        msgpack_put_text(w, pairs[i][0]);
        msgpack_put_text(w, pairs[i][1]);
    }
}

/* An answer with one member and these records about it, oldest first. */
static struct overview overview_after(const char *const *events, uint32_t count)
{
    static uint8_t room[4096];
    struct writer w = writer_of(room, sizeof room);
    struct overview o;
    msgpack_put_map(&w, 3);
    msgpack_put_text(&w, "Node");
    put_texts(&w, (const char *const[][2]){{"Name", "n1"}, {"Version", "1"}}, 2);
    msgpack_put_text(&w, "Members");
    msgpack_put_array(&w, 1);
    put_texts(&w, (const char *const[][2]){{"Name", "n2"}, {"Address", "127.0.0.2:7946"}, {"Status", "failed"}, {"Tags", ""}}, 4);
    msgpack_put_text(&w, "Records");
    msgpack_put_array(&w, count);
    for (uint32_t i = 0; i < count; i++) {
        put_texts(&w, (const char *const[][2]){{"Name", "n2"}, {"Event", events[i]}}, 2);
    }
    assert_false(w.is_full);
    assert_true(overview_read(&o, writer_bytes(&w)));
    assert_int_equal(o.count, 1);
    return o;
}

#define AFTER(...) overview_after((const char *const[]){__VA_ARGS__}, sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *))

static void the_last_record_is_shown(void **state)
{
    (void)state;
    struct overview o = AFTER("member-join", "note");
    assert_string_equal(o.members[0].event, "note");
    overview_free(&o);
    o = AFTER("member-join", "member-failed", "member-join");
    assert_string_equal(o.members[0].event, "member-join");
    overview_free(&o);
}

static void no_late_note_hides_how_a_member_went(void **state)
{
    (void)state;
    struct overview o = AFTER("member-suspect", "member-failed", "note");
    assert_string_equal(o.members[0].event, "member-failed");
    overview_free(&o);
    o = AFTER("member-leave", "note", "note");
    assert_string_equal(o.members[0].event, "member-leave");
    overview_free(&o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_record_is_shown),
        cmocka_unit_test(no_late_note_hides_how_a_member_went),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
