/* SPDX-License-Identifier: MIT
 *
 * Wrong arguments: NULL with a size is refused by every call, a ticket may be NULL, and an error names its option and its limit.
 */
#include <hearsay/hearsay_uv.h>
#include <hearsay/inspect.h>
#include <hearsay/services.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const struct hearsay_bytes missing = {NULL, 5};
static const struct hearsay_address somewhere = {.bytes = {127, 0, 0, 1}, .port = 7946, .size = 4};
static const uint8_t much[HEARSAY_VALUE_MAX + 1];

static struct hearsay_options options_of(enum hearsay_personality personality)
{
    struct hearsay_options options;
    hearsay_options_lan(&options);
    options.name = "a", options.advertise = somewhere, options.store = 1, options.personality = personality;
    return options;
}

static struct hearsay_node *node_of(enum hearsay_personality personality)
{
    struct hearsay_options options = options_of(personality);
    struct hearsay_node *node = hearsay_create(&options, 1, NULL);
    hearsay_set_wall_clock(node, 1, 1700000000000);
    assert_int_equal(hearsay_put(node, 1, hearsay_string("colour"), hearsay_string("red"), 0, 0, NULL), HEARSAY_OK);
    return node;
}

static void requests_refuse_null_with_a_size(void **)
{
    struct hearsay_node *node = node_of(HEARSAY_SERF), *plain = node_of(HEARSAY_MEMBERLIST);
    struct hearsay_bytes key = hearsay_string("k");
    assert_int_equal(hearsay_send_event(node, 2, "e", NULL, 5, false), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_send_large_event(node, 2, "e", NULL, 5), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_query(node, 2, &(struct hearsay_question){.name = "q", .payload = missing}, NULL), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_query(node, 2, &(struct hearsay_question){.name = "q", .node_count = 1}, NULL), HEARSAY_ERR_NAME);
    assert_int_equal(hearsay_respond(node, 2, 1, NULL, 5), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_join(node, 2, NULL, 1, false, NULL), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_set_tags(node, 2, NULL, 1), HEARSAY_ERR_TAG);
    assert_int_equal(hearsay_put(node, 2, key, missing, 0, 0, NULL), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_delete(node, 2, (struct hearsay_bytes){NULL, 50}, 0, NULL), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_store_load(node, &(struct hearsay_entry){.key = key, .value = missing}), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_broadcast(plain, 2, NULL, 5), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_set_meta(plain, 2, missing), HEARSAY_ERR_NULL);
    struct hearsay_options options = options_of(HEARSAY_MEMBERLIST);
    options.meta = missing;
    assert_null(hearsay_create(&options, 1, NULL));
    hearsay_destroy(node);
    hearsay_destroy(plain);
}

static void inputs_and_views_survive_null_with_a_size(void **)
{
    struct hearsay_node *node = node_of(HEARSAY_SERF);
    struct hearsay_entry entry;
    hearsay_receive_packet(node, 2, &somewhere, NULL, 5);
    hearsay_receive_stream(node, 2, hearsay_stream_accepted(node, 2, &somewhere), NULL, 5);
    assert_int_equal(hearsay_counters(node)->drop_malformed, 2);
    assert_false(hearsay_get(node, missing, &entry));
    assert_false(hearsay_next_entry(node, missing, &(struct hearsay_bytes){NULL, 0}, &entry));
    assert_int_equal(hearsay_next_change(node, missing, &(uint64_t){0}, &entry), HEARSAY_CHANGE_NONE);

    struct hearsay_service service;
    struct hearsay_services *services = hearsay_services_create(node, NULL);
    assert_false(hearsay_service_decode(missing, &service));
    assert_non_null(hearsay_service_problem(&(struct hearsay_service_definition){.name = "web", .tag_count = 1}));
    assert_non_null(hearsay_service_problem(&(struct hearsay_service_definition){.name = "web", .output = missing}));
    assert_int_equal(hearsay_services_find(services, 2, &(struct hearsay_services_query){.name = missing}, NULL, NULL), 0);
    hearsay_services_destroy(services);
    hearsay_destroy(node);

    struct hearsay_datagram_facts facts;
    struct hearsay_inspection *inspection = hearsay_inspect_create(&(struct hearsay_inspect_options){.label = NULL});
    hearsay_inspect_datagram(inspection, NULL, 5, &facts, NULL, NULL);
    assert_non_null(facts.fault);
    assert_false(hearsay_inspect_is_ack(inspection, NULL, 5, 1, NULL));
    assert_int_equal(hearsay_inspect_feed(inspection, NULL, 5), HEARSAY_INSPECT_BAD);
    hearsay_inspect_destroy(inspection);
}

static void note_failure(struct hearsay_uv *, size_t contacted, const char *error, void *user)
{
    *(bool *)user = contacted == 0 && error != NULL;
}

static void the_driver_refuses_it_while_it_records(void **)
{
    struct hearsay_uv_options options;
    bool has_failed = false;
    hearsay_uv_options(&options);
    options.node.name = "a", options.bind = "127.0.0.1:0", options.tape = "/dev/null";
    struct hearsay_uv *uv = hearsay_uv_start(uv_default_loop(), &options, NULL, 0);
    assert_int_equal(hearsay_uv_set_tags(uv, NULL, 1), HEARSAY_ERR_TAG);
    assert_int_equal(hearsay_uv_send_event(uv, "e", NULL, 5, false), HEARSAY_ERR_NULL);
    hearsay_uv_join(uv, NULL, 1, false, note_failure, &has_failed);
    hearsay_uv_stop(uv, NULL, NULL);
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    assert_true(has_failed);
}

static void a_ticket_may_be_null(void **)
{
    struct hearsay_node *node = node_of(HEARSAY_SERF);
    assert_int_equal(hearsay_join(node, 2, &(struct hearsay_target){.address = somewhere}, 1, false, NULL), HEARSAY_OK);
    assert_int_equal(hearsay_query(node, 2, &(struct hearsay_question){.name = "q"}, NULL), HEARSAY_OK);
    assert_int_equal(hearsay_query_keys(node, 2, HEARSAY_KEYS_LIST, NULL, 0, NULL), HEARSAY_OK);
    assert_int_equal(hearsay_add_seeds(node, 2, HEARSAY_SEEDS_REPEATED, 1, false, false, NULL), HEARSAY_OK);
    assert_int_equal(hearsay_send_reliable(node, 2, "a", "x", 1, NULL), HEARSAY_OK);
    assert_int_equal(hearsay_delete(node, 2, hearsay_string("colour"), 0, NULL), HEARSAY_OK);
    assert_int_equal(hearsay_repair(node, 2, NULL, NULL), hearsay_repair(node, 2, NULL, &(uint32_t){0}));
    hearsay_destroy(node);
}

static void explains(struct hearsay_node *node, hearsay_err err, const char *words)
{
    if (strstr(hearsay_last_error(node, err), words) == NULL) {
        fail_msg("\"%s\" lacks \"%s\"", hearsay_last_error(node, err), words);
    }
}

static void errors_name_option_and_limit(void **)
{
    char text[HEARSAY_ERROR_MAX];
    struct hearsay_node *node = node_of(HEARSAY_SERF);
    struct hearsay_bytes large = {much, sizeof much};
    explains(node, hearsay_send_event(node, 2, "e", much, 600, false), "event_bytes_max allows 512 bytes");
    explains(node, hearsay_send_large_event(node, 2, "e", much, sizeof much), "large event allows 1048576 bytes");
    explains(node, hearsay_query(node, 2, &(struct hearsay_question){.name = "q", .payload = large}, NULL), "query_bytes_max allows 1024");
    explains(node, hearsay_put(node, 2, hearsay_string("k"), large, 0, 0, NULL), "store_value_max allows 1048576 bytes");
    explains(node, hearsay_store_tune(node, 2, HEARSAY_PUSH, 0, 1000), "store_fanout is 0; choose 1 to 255");
    explains(node, hearsay_force_leave(node, 2, "", false), "a name must have");
    hearsay_destroy(node);

    struct hearsay_options options = options_of(HEARSAY_SERF);
    assert_string_equal(hearsay_options_error(&options, text, sizeof text), "");
    options.gossip_nodes = 300;
    assert_string_equal(hearsay_options_error(&options, text, sizeof text), "option gossip_nodes is 300; choose 0 to 255 members");
    assert_string_equal(hearsay_options_set_error("colour", 1, text, 28), "there is no option \"colour\"");
}

static void small_calls_work(void **)
{
    struct hearsay_node *node = node_of(HEARSAY_SERF);
    struct hearsay_member self;
    struct hearsay_bytes value;
    char version[16];
    assert_int_equal(hearsay_set_tags(node, 2, (struct hearsay_tag[]){{"dc", "east"}, {"role", "web"}}, 2), HEARSAY_OK);
    assert_true(hearsay_find_member(node, "a", &self));
    assert_false(hearsay_find_tag(&self, "rol", &value));
    assert_true(hearsay_find_tag(&self, "role", &value) && value.size == 3 && memcmp(value.data, "web", 3) == 0);
    snprintf(version, sizeof version, "%d.%d.%d", HEARSAY_VERSION_NUMBER / 10000, HEARSAY_VERSION_NUMBER / 100 % 100,
             HEARSAY_VERSION_NUMBER % 100);
    assert_string_equal(version, hearsay_version());
    hearsay_destroy(node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_refuse_null_with_a_size),       cmocka_unit_test(inputs_and_views_survive_null_with_a_size),
        cmocka_unit_test(the_driver_refuses_it_while_it_records), cmocka_unit_test(a_ticket_may_be_null),
        cmocka_unit_test(errors_name_option_and_limit),           cmocka_unit_test(small_calls_work),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
