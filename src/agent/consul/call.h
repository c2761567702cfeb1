/* SPDX-License-Identifier: MIT
 *
 * One request to Consul's API, and what the files of this folder share. consul.c finds the route and checks the parameters. find.c,
 * register.c and store.c answer. call.c and shapes.c help them all.
 */
#ifndef HEARSAY_CONSUL_CALL_H
#define HEARSAY_CONSUL_CALL_H

#include "agent/consul/consul.h"
#include "agent/services/extras.h"
#include "common/rpc/json.h"
#include "core/base/bytes.h"

#define CONSUL_TEXT "text/plain; charset=utf-8"

struct call {
    struct consul *consul;
    struct web *web;
    struct agent *agent;
    const struct http_request *request;
    struct http_answer *answer;
    const char *name; /* the rest of the path */
    uint64_t index;   /* ?index */
    int64_t wait_ms;
    struct text body;
    bool is_digest; /* the body is written only to compare it, so it has no indexes */
};

/* ---- call.c ---- */

/* The next value of a parameter, or NULL. Start with *position = 0. */
const char *call_next(const struct call *call, const char *name, size_t *position);
/* The first value, or NULL. */
const char *call_argument(const struct call *call, const char *name);
void call_fail(struct call *call, int status, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Answers with call->body as JSON. */
void call_give(struct call *call);
/* A blocking read. write appends the result to call->body. False if the request waits; otherwise call->body has the result. */
bool call_read(struct call *call, const struct web_read *read, void (*write)(struct call *call));
/* True if the store is on. With is_complete, it must also have all entries. False after an answer. */
bool call_has_store(struct call *call, bool is_complete);
/* Why the catalog may lack services, or NULL. */
const char *call_catalog_gap(const struct call *call);

/* ---- shapes.c: Consul's JSON ---- */

/* An instance, or with an empty service.name a node alone. */
struct row {
    struct hearsay_member member;
    struct hearsay_service service;
    double distance;
};

struct consul_check {
    char id[HEARSAY_SERVICE_ID_MAX + 300], name[300];
    struct hearsay_bytes notes, output, type;
    enum hearsay_service_state state;
};

#define CONSUL_CHECKS_MAX (DEFINITION_CHECKS_MAX + 1) /* with that of maintenance */
#define CONSUL_ID_SIZE 37

/* A UUID that follows from these bytes. */
void shapes_id(struct hearsay_bytes seed, char id[CONSUL_ID_SIZE]);
void shapes_member(struct call *call, const struct hearsay_member *member);
/* Each appends members to the open object. */
void shapes_node(struct call *call, const struct hearsay_member *member, const char *meta_key);
void shapes_service(struct call *call, const struct hearsay_service *service, struct hearsay_bytes value, bool is_flat);
void shapes_indexes(struct call *call, uint64_t index);
/* The checks of a service with these extras, in their order, and then that of maintenance. Returns their number. */
size_t shapes_checks(const struct hearsay_service *service, const struct extras *extras, struct consul_check checks[CONSUL_CHECKS_MAX]);
struct consul_check shapes_node_check(const struct hearsay_member *member);
/* An object. service is NULL for the check of a node. */
void shapes_check(struct call *call, const char *node, const struct hearsay_service *service, const struct consul_check *check);

/* ---- routes ---- */

typedef void consul_route(struct call *call);
consul_route find_services, find_service, find_nodes, find_node, find_health, find_checks, find_node_checks, find_state;
consul_route register_service, register_remove, register_maintain, register_pass, register_warn, register_fail, register_update,
    register_services, register_checks;
consul_route store_read, store_write, store_erase;

#endif
