/* SPDX-License-Identifier: MIT
 *
 * Tags as users give them: one without a value is refused, and of one given twice the last value counts.
 */
#include <hearsay/hearsay.h>
#include <hearsay/problems.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct hearsay_node *create(const struct hearsay_tag *tags, size_t count, hearsay_err *err)
{
    struct hearsay_options options;
    hearsay_options_lan(&options);
    options.name = "a";
    options.advertise = (struct hearsay_address){.bytes = {127, 0, 0, 1}, .port = 7946, .size = 4};
    options.tags = tags;
    options.tag_count = count;
    return hearsay_create(&options, 1, err);
}

/* "key=value " for each tag of the member. */
static void expect_tags(const struct hearsay_node *node, const char *expected)
{
    struct hearsay_member member;
    struct hearsay_bytes key, value;
    char text[256] = "";
    size_t position = 0;
    assert_true(hearsay_find_member(node, "a", &member));
    while (hearsay_next_tag(&member, &position, &key, &value)) {
        strncat(text, (const char *)key.data, key.size);
        strcat(text, "=");
        strncat(text, (const char *)value.data, value.size);
        strcat(text, " ");
    }
    assert_string_equal(text, expected);
}

static void a_tag_or_member_without_a_text_is_refused(void **)
{
    static const struct hearsay_tag bad[][2] = {{{"role", "web"}, {"version", NULL}}, {{"role", "web"}, {NULL, "7"}}};
    hearsay_err err = HEARSAY_OK;
    struct hearsay_node *node = create(bad[0], 1, &err);
    assert_non_null(node);
    for (size_t i = 0; i < 2; i++) {
        assert_null(create(bad[i], 2, &err));
        assert_int_equal(err, HEARSAY_ERR_TAG);
        assert_int_equal(hearsay_set_tags(node, 2, bad[i], 2), HEARSAY_ERR_TAG);
        struct hearsay_question question = {.name = "load", .tags = bad[i], .tag_count = 2};
        uint32_t ticket;
        assert_int_equal(hearsay_query(node, 3, &question, &ticket), HEARSAY_ERR_TAG);
    }
    static const char *const nobody[] = {"a", NULL};
    uint32_t ticket;
    struct hearsay_question question = {.name = "load", .nodes = nobody, .node_count = 2};
    assert_int_equal(hearsay_query(node, 3, &question, &ticket), HEARSAY_ERR_NAME);
    question.nodes = NULL;
    assert_int_equal(hearsay_query(node, 3, &question, &ticket), HEARSAY_ERR_NAME);
    assert_int_equal(hearsay_set_tags(node, 4, NULL, 1), HEARSAY_ERR_TAG);
    expect_tags(node, "role=web ");
    hearsay_destroy(node);
}

static void the_last_value_of_a_tag_counts(void **)
{
    static const struct hearsay_tag tags[] = {{"role", "web"}, {"zone", "a"}, {"role", "db"}, {"role", "cache"}};
    struct hearsay_node *node = create(tags, 4, NULL);
    assert_non_null(node);
    expect_tags(node, "zone=a role=cache ");
    assert_int_equal(hearsay_set_tags(node, 2, tags, 3), HEARSAY_OK);
    expect_tags(node, "zone=a role=db ");
    hearsay_destroy(node);
}

/* The node is alone, so its unannounced store is no problem. */
static void expect_ignored(enum hearsay_personality protocol, const char *expected)
{
    struct hearsay_options options;
    hearsay_options_lan(&options);
    hearsay_options_memberlist(&options);
    hearsay_options_protocol(&options, protocol);
    options.name = "a";
    options.advertise = (struct hearsay_address){.bytes = {127, 0, 0, 1}, .port = 7946, .size = 4};
    options.tags = &(struct hearsay_tag){"zone", "a"};
    options.tag_count = options.store = 1;
    options.site_tag = "zone";
    options.meta = hearsay_string("meta");
    struct hearsay_node *node = hearsay_create(&options, 1, NULL);
    assert_non_null(node);

    char text[256] = "";
    struct hearsay_problems *problems = hearsay_node_problems(node);
    hearsay_problems_check(problems, 1, node, NULL);
    for (const struct hearsay_problem *p = NULL; (p = hearsay_problems_next(problems, p)) != NULL;) {
        assert_string_equal(p->kind->id, "setting-ineffective");
        strncat(text, p->about, 20);
        strncat(text, " ", 2);
    }
    assert_string_equal(text, expected);
    hearsay_destroy(node);
}

static void options_of_the_other_protocol_are_reported(void **)
{
    expect_ignored(HEARSAY_SERF, "meta ");
    expect_ignored(HEARSAY_MEMBERLIST, "tags site_tag ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_tag_or_member_without_a_text_is_refused),
        cmocka_unit_test(the_last_value_of_a_tag_counts),
        cmocka_unit_test(options_of_the_other_protocol_are_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
