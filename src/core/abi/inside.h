/* SPDX-License-Identifier: MIT
 *
 * The implementations of the public calls whose structs may grow. hearsay_inside_x does what hearsay_x promises, and knows only today's
 * structs. boundary.c converts the structs of older and newer programs and then calls these; see <hearsay/compat.h>.
 */
#ifndef HEARSAY_ABI_INSIDE_H
#define HEARSAY_ABI_INSIDE_H

#include <hearsay/hearsay.h>
#include <hearsay/inspect.h>
#include <hearsay/services.h>

void hearsay_inside_options_lan(struct hearsay_options *options);
void hearsay_inside_options_wan(struct hearsay_options *options);
void hearsay_inside_options_local(struct hearsay_options *options);
void hearsay_inside_options_memberlist(struct hearsay_options *options);
void hearsay_inside_options_cassandra(struct hearsay_options *options);
hearsay_err hearsay_inside_options_set(struct hearsay_options *options, const char *name, uint64_t value);
uint32_t hearsay_inside_options_get(const struct hearsay_options *options, const char *name);
hearsay_err hearsay_inside_options_check(const struct hearsay_options *options, const char **what);
const char *hearsay_inside_options_error(const struct hearsay_options *options, char *text, size_t size);
void hearsay_inside_get_store_stats(const struct hearsay_node *node, struct hearsay_store_stats *stats);
/* How many entries hearsay_next_entry gives. The statistics also count those that have expired and still wait for their tombstones. */
uint64_t hearsay_inside_key_count(const struct hearsay_node *node);
bool hearsay_inside_next_store_peer(const struct hearsay_node *node, size_t *position, struct hearsay_store_peer *peer);
struct hearsay_node *hearsay_inside_create(const struct hearsay_options *options, uint64_t now, hearsay_err *err);
bool hearsay_inside_next_output(struct hearsay_node *node, struct hearsay_output *output);
hearsay_err hearsay_inside_query(struct hearsay_node *node, uint64_t now, const struct hearsay_question *question, uint32_t *ticket);
bool hearsay_inside_next_key(const struct hearsay_event *event, size_t *position, struct hearsay_key *key, bool *is_primary);
bool hearsay_inside_next_member(const struct hearsay_node *node, size_t *position, struct hearsay_member *member);
bool hearsay_inside_find_member(const struct hearsay_node *node, const char *name, struct hearsay_member *member);
/* A hash of the member's site; 0 if it has none. */
uint32_t hearsay_inside_site_of(const struct hearsay_node *node, const char *name);
void hearsay_inside_get_stats(const struct hearsay_node *node, struct hearsay_stats *stats);
bool hearsay_inside_next_record(const struct hearsay_node *node, size_t *position, struct hearsay_record *record);
bool hearsay_inside_next_hearing(const struct hearsay_node *node, uint64_t *position, struct hearsay_hearing *hearing);
struct hearsay_inspection *hearsay_inside_inspect_create(const struct hearsay_inspect_options *options);
void hearsay_inside_inspect_get_facts(const struct hearsay_inspection *inspection, struct hearsay_inspect_facts *facts);
bool hearsay_inside_inspect_next_member(const struct hearsay_inspection *inspection, size_t *position, struct hearsay_member *member);
void hearsay_inside_inspect_datagram(struct hearsay_inspection *inspection, const void *data, size_t size,
                                     struct hearsay_datagram_facts *facts,
                                     void (*show)(void *context, const struct hearsay_dissection *message), void *context);
const char *hearsay_inside_service_problem(const struct hearsay_service_definition *definition);
size_t hearsay_inside_service_value(const struct hearsay_service_definition *definition, uint8_t value[HEARSAY_SERVICE_VALUE_MAX]);
bool hearsay_inside_service_decode(struct hearsay_bytes value, struct hearsay_service *service);
size_t hearsay_inside_services_find(struct hearsay_services *services, uint64_t now, const struct hearsay_services_query *query,
                                    hearsay_services_visit visit, void *context);
bool hearsay_inside_services_next_name(struct hearsay_services *services, size_t *position, struct hearsay_services_name *name);
void hearsay_inside_services_get_stats(const struct hearsay_services *services, struct hearsay_services_stats *stats);

#endif
