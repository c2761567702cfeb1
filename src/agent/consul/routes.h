/* SPDX-License-Identifier: MIT
 *
 * What the files of this folder share. consul.c has the routes; find.c, register.c and store.c answer them, with the help of shapes.c.
 */
#ifndef HEARSAY_CONSUL_ROUTES_H
#define HEARSAY_CONSUL_ROUTES_H

#include "agent/consul/consul.h"
#include "agent/services/extras.h"
#include "common/rpc/json.h"
#include "core/base/bytes.h"

/* ---- shapes.c: Consul's JSON ---- */

struct consul_check {
    char id[DEFINITION_ID_SIZE], name[300];
    struct hearsay_bytes notes, output, type;
    enum hearsay_service_state state;
};

#define CONSUL_CHECKS_MAX (DEFINITION_CHECKS_MAX + 1) /* with that of maintenance */
#define CONSUL_ID_SIZE 37

/* A UUID that follows from these bytes. */
void shapes_id(struct hearsay_bytes seed, char id[CONSUL_ID_SIZE]);
/* Leaves the object open. */
void shapes_open_tags(struct text *out, const char *name, const struct hearsay_member *member);
void shapes_member(struct call *call, const struct hearsay_member *member);
/* Each appends members to the open object. */
void shapes_node(struct call *call, const struct hearsay_member *member, const char *meta_key);
void shapes_service(struct call *call, const struct hearsay_service *service, struct hearsay_bytes value, bool is_flat);
void shapes_indexes(struct call *call, uint64_t index);
/* The checks of a service with these extras, in their order, and then that of maintenance. Returns their number. */
size_t shapes_checks(const struct hearsay_service *service, const struct extras *extras, struct consul_check checks[CONSUL_CHECKS_MAX]);
struct consul_check shapes_node_check(const struct hearsay_member *member);
struct consul_check shapes_node_maintenance(struct hearsay_bytes reason);
/* An object. service is NULL for the check of a node. */
void shapes_check(struct call *call, const char *node, const struct hearsay_service *service, const struct consul_check *check);

/* ---- routes ---- */

web_route find_in_catalog, find_health, find_checks;
web_route register_service, register_remove, register_maintain, register_check, register_remove_check, register_report, register_health,
    register_services, register_checks;
web_route store_read, store_write, store_erase;

#endif
