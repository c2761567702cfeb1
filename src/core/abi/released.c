/* SPDX-License-Identifier: MIT
 *
 * Exports the symbols that programs built against 0.1.0 call, so that these programs still link. The headers now use the same names for
 * inline functions, so this file names the symbols explicitly. Calls that are newer than 0.1.0 need nothing here.
 */
#include "core/abi/released.h"

#include <hearsay/inspect.h>
#include <hearsay/services.h>

#include <stdatomic.h>

/* Programs of 0.1.0 and 0.2.0 call the same symbol for the number of options, but expect different answers. Only those of 0.1.0 fill in
 * their options through the calls below, so such a call shows which release this process was built for. */
static atomic_bool is_first_release;

void released_fill_options(void)
{
    atomic_store_explicit(&is_first_release, true, memory_order_relaxed);
}

#ifdef __GNUC__ /* with other compilers, no such programs exist */
#define TEXT(x) #x
#define PREFIX(x) TEXT(x)
/* The head of a function whose symbol is hearsay_NAME. Only a declaration can name a symbol. */
#define RELEASED(type, name, parameters)                                                                                                   \
    HEARSAY_API type released_##name parameters __asm__(PREFIX(__USER_LABEL_PREFIX__) "hearsay_" #name);                                   \
    type released_##name parameters

RELEASED(size_t, number_count, (void))
{
    return atomic_load_explicit(&is_first_release, memory_order_relaxed) ? RELEASED_NUMBERS : RELEASED_2_NUMBERS;
}

RELEASED(void, options_lan, (struct hearsay_options * options))
{
    released_fill_options();
    hearsay_options_lan_as(options, released_options_layout());
}

RELEASED(void, options_wan, (struct hearsay_options * options))
{
    released_fill_options();
    hearsay_options_wan_as(options, released_options_layout());
}

RELEASED(void, options_local, (struct hearsay_options * options))
{
    released_fill_options();
    hearsay_options_local_as(options, released_options_layout());
}

RELEASED(void, options_memberlist, (struct hearsay_options * options))
{
    hearsay_options_memberlist_as(options, released_options_layout());
}

RELEASED(void, options_cassandra, (struct hearsay_options * options))
{
    hearsay_options_cassandra_as(options, released_options_layout());
}

RELEASED(hearsay_err, options_set, (struct hearsay_options * options, const char *name, uint64_t value))
{
    return hearsay_options_set_as(options, name, value, released_options_layout());
}

RELEASED(uint32_t, options_get, (const struct hearsay_options *options, const char *name))
{
    return hearsay_options_get_as(options, name, released_options_layout());
}

RELEASED(hearsay_err, options_check, (const struct hearsay_options *options, const char **what))
{
    return hearsay_options_check_as(options, what, released_options_layout());
}

RELEASED(void, get_store_stats, (const struct hearsay_node *node, struct hearsay_store_stats *stats))
{
    hearsay_get_store_stats_as(node, stats, RELEASED_SIZE(struct hearsay_store_stats, is_clock_astray));
}

RELEASED(bool, next_store_peer, (const struct hearsay_node *node, size_t *position, struct hearsay_store_peer *peer))
{
    return hearsay_next_store_peer_as(node, position, peer, RELEASED_SIZE(struct hearsay_store_peer, entries_out));
}

RELEASED(struct hearsay_node *, create, (const struct hearsay_options *options, uint64_t now, hearsay_err *err))
{
    return hearsay_create_as(options, now, err, released_options_layout());
}

RELEASED(bool, next_output, (struct hearsay_node * node, struct hearsay_output *output))
{
    return hearsay_next_output_as(node, output, released_output_layout());
}

RELEASED(hearsay_err, query, (struct hearsay_node * node, uint64_t now, const struct hearsay_question *question, uint32_t *ticket))
{
    return hearsay_query_as(node, now, question, ticket, RELEASED_SIZE(struct hearsay_question, timeout_us));
}

RELEASED(bool, next_key, (const struct hearsay_event *event, size_t *position, struct hearsay_key *key, bool *is_primary))
{
    return hearsay_next_key_as(event, position, key, is_primary, released_event_layout());
}

RELEASED(bool, next_member, (const struct hearsay_node *node, size_t *position, struct hearsay_member *member))
{
    return hearsay_next_member_as(node, position, member, RELEASED_SIZE(struct hearsay_member, is_self));
}

RELEASED(bool, find_member, (const struct hearsay_node *node, const char *name, struct hearsay_member *member))
{
    return hearsay_find_member_as(node, name, member, RELEASED_SIZE(struct hearsay_member, is_self));
}

RELEASED(void, get_stats, (const struct hearsay_node *node, struct hearsay_stats *stats))
{
    hearsay_get_stats_as(node, stats, RELEASED_SIZE(struct hearsay_stats, is_leaving));
}

RELEASED(bool, next_record, (const struct hearsay_node *node, size_t *position, struct hearsay_record *record))
{
    return hearsay_next_record_as(node, position, record, released_record_layout());
}

RELEASED(bool, next_hearing, (const struct hearsay_node *node, uint64_t *position, struct hearsay_hearing *hearing))
{
    return hearsay_next_hearing_as(node, position, hearing, RELEASED_SIZE(struct hearsay_hearing, from));
}

RELEASED(struct hearsay_inspection *, inspect_create, (const struct hearsay_inspect_options *options))
{
    return hearsay_inspect_create_as(options, RELEASED_SIZE(struct hearsay_inspect_options, allocator));
}

RELEASED(void, inspect_get_facts, (const struct hearsay_inspection *inspection, struct hearsay_inspect_facts *facts))
{
    hearsay_inspect_get_facts_as(inspection, facts, RELEASED_SIZE(struct hearsay_inspect_facts, members));
}

RELEASED(bool, inspect_next_member, (const struct hearsay_inspection *inspection, size_t *position, struct hearsay_member *member))
{
    return hearsay_inspect_next_member_as(inspection, position, member, RELEASED_SIZE(struct hearsay_member, is_self));
}

RELEASED(void, inspect_datagram,
         (struct hearsay_inspection * inspection, const void *data, size_t size, struct hearsay_datagram_facts *facts,
          void (*show)(void *context, const struct hearsay_dissection *message), void *context))
{
    hearsay_inspect_datagram_as(inspection, data, size, facts, show, context, RELEASED_SIZE(struct hearsay_datagram_facts, fault));
}

RELEASED(const char *, service_problem, (const struct hearsay_service_definition *definition))
{
    return hearsay_service_problem_as(definition, RELEASED_SIZE(struct hearsay_service_definition, output));
}

RELEASED(size_t, service_value, (const struct hearsay_service_definition *definition, uint8_t value[HEARSAY_SERVICE_VALUE_MAX]))
{
    return hearsay_service_value_as(definition, value, RELEASED_SIZE(struct hearsay_service_definition, output));
}

RELEASED(bool, service_decode, (struct hearsay_bytes value, struct hearsay_service *service))
{
    return hearsay_service_decode_as(value, service, RELEASED_SIZE(struct hearsay_service, meta));
}

RELEASED(size_t, services_find,
         (struct hearsay_services * services, uint64_t now, const struct hearsay_services_query *query, hearsay_services_visit visit,
          void *context))
{
    return hearsay_services_find_as(services, now, query, visit, context, RELEASED_SIZE(struct hearsay_services_query, turn));
}

RELEASED(bool, services_next_name, (struct hearsay_services * services, size_t *position, struct hearsay_services_name *name))
{
    return hearsay_services_next_name_as(services, position, name, RELEASED_SIZE(struct hearsay_services_name, change));
}

RELEASED(void, services_get_stats, (const struct hearsay_services *services, struct hearsay_services_stats *stats))
{
    hearsay_services_get_stats_as(services, stats, RELEASED_SIZE(struct hearsay_services_stats, skipped));
}

#endif
