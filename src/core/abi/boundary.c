/* SPDX-License-Identifier: MIT
 *
 * Converts the public structs that may grow, so that programs built against any release work with this library. Each call gets the size
 * or the layout of the caller's struct, and hands today's struct to its implementation (inside.h). If both are the same, as for a
 * program built with this version, the implementation works directly on the caller's memory.
 */
#include "core/abi/inside.h"
#include "core/abi/layout.h"

#include "core/base/bytes.h"

/* ---- plain structs: the caller's is a prefix of ours, or ours is a prefix of the caller's ---- */

/* Gives the caller a result if is_filled, and returns is_filled. `view` holds the result. It is the caller's own struct, or ours if the
 * caller's is shorter. Fields that we do not know are zeroed. */
static bool hand_out(bool is_filled, void *theirs, size_t their_size, const void *view, size_t size)
{
    if (!is_filled) {
        return false;
    }

    if (view != theirs) {
        memcpy(theirs, view, their_size);
    } else if (their_size > size) {
        memset((char *)theirs + size, 0, their_size - size);
    }
    return true;
}

/* Copies the caller's struct into ours. Fields that the caller does not know are zeroed. */
static void take_in(void *ours, size_t size, const void *theirs, size_t their_size)
{
    memset(ours, 0, size);
    memcpy(ours, theirs, their_size < size ? their_size : size);
}

void hearsay_get_store_stats_as(const struct hearsay_node *node, struct hearsay_store_stats *stats, size_t struct_size)
{
    struct hearsay_store_stats ours, *view = struct_size < sizeof ours ? &ours : stats;
    hearsay_inside_get_store_stats(node, view);
    (void)hand_out(true, stats, struct_size, view, sizeof ours);
}

bool hearsay_next_store_peer_as(const struct hearsay_node *node, size_t *position, struct hearsay_store_peer *peer, size_t struct_size)
{
    struct hearsay_store_peer ours, *view = struct_size < sizeof ours ? &ours : peer;
    return hand_out(hearsay_inside_next_store_peer(node, position, view), peer, struct_size, view, sizeof ours);
}

hearsay_err hearsay_query_as(struct hearsay_node *node, uint64_t now, const struct hearsay_question *question, uint32_t *ticket,
                             size_t struct_size)
{
    struct hearsay_question ours;
    take_in(&ours, sizeof ours, question, struct_size);
    return hearsay_inside_query(node, now, &ours, ticket);
}

bool hearsay_next_member_as(const struct hearsay_node *node, size_t *position, struct hearsay_member *member, size_t struct_size)
{
    struct hearsay_member ours, *view = struct_size < sizeof ours ? &ours : member;
    return hand_out(hearsay_inside_next_member(node, position, view), member, struct_size, view, sizeof ours);
}

bool hearsay_find_member_as(const struct hearsay_node *node, const char *name, struct hearsay_member *member, size_t struct_size)
{
    struct hearsay_member ours, *view = struct_size < sizeof ours ? &ours : member;
    return hand_out(hearsay_inside_find_member(node, name, view), member, struct_size, view, sizeof ours);
}

void hearsay_get_stats_as(const struct hearsay_node *node, struct hearsay_stats *stats, size_t struct_size)
{
    struct hearsay_stats ours, *view = struct_size < sizeof ours ? &ours : stats;
    hearsay_inside_get_stats(node, view);
    (void)hand_out(true, stats, struct_size, view, sizeof ours);
}

bool hearsay_next_hearing_as(const struct hearsay_node *node, uint64_t *position, struct hearsay_hearing *hearing, size_t struct_size)
{
    struct hearsay_hearing ours, *view = struct_size < sizeof ours ? &ours : hearing;
    return hand_out(hearsay_inside_next_hearing(node, position, view), hearing, struct_size, view, sizeof ours);
}

struct hearsay_inspection *hearsay_inspect_create_as(const struct hearsay_inspect_options *options, size_t struct_size)
{
    struct hearsay_inspect_options ours;
    take_in(&ours, sizeof ours, options, struct_size);
    return hearsay_inside_inspect_create(&ours);
}

void hearsay_inspect_get_facts_as(const struct hearsay_inspection *inspection, struct hearsay_inspect_facts *facts, size_t struct_size)
{
    struct hearsay_inspect_facts ours, *view = struct_size < sizeof ours ? &ours : facts;
    hearsay_inside_inspect_get_facts(inspection, view);
    (void)hand_out(true, facts, struct_size, view, sizeof ours);
}

bool hearsay_inspect_next_member_as(const struct hearsay_inspection *inspection, size_t *position, struct hearsay_member *member,
                                    size_t struct_size)
{
    struct hearsay_member ours, *view = struct_size < sizeof ours ? &ours : member;
    return hand_out(hearsay_inside_inspect_next_member(inspection, position, view), member, struct_size, view, sizeof ours);
}

struct sized_visitor {
    void *facts;
    size_t size;
    const struct hearsay_datagram_facts *view;
    void (*show)(void *context, const struct hearsay_dissection *message);
    void *context;
};

static void show_message(void *context, const struct hearsay_dissection *message)
{
    struct sized_visitor *s = context;
    (void)hand_out(true, s->facts, s->size, s->view, sizeof *s->view); /* the visitor may read the facts during its call */
    s->show(s->context, message);
}

void hearsay_inspect_datagram_as(struct hearsay_inspection *inspection, const void *data, size_t size, struct hearsay_datagram_facts *facts,
                                 void (*show)(void *context, const struct hearsay_dissection *message), void *context, size_t struct_size)
{
    struct hearsay_datagram_facts ours, *view = struct_size < sizeof ours ? &ours : facts;
    struct sized_visitor s = {.facts = facts, .size = struct_size, .view = view, .show = show, .context = context};
    hearsay_inside_inspect_datagram(inspection, data, size, view, show_message, &s);
    (void)hand_out(true, facts, struct_size, view, sizeof ours);
}

const char *hearsay_service_problem_as(const struct hearsay_service_definition *definition, size_t struct_size)
{
    struct hearsay_service_definition ours;
    take_in(&ours, sizeof ours, definition, struct_size);
    return hearsay_inside_service_problem(&ours);
}

size_t hearsay_service_value_as(const struct hearsay_service_definition *definition, uint8_t value[HEARSAY_SERVICE_VALUE_MAX],
                                size_t struct_size)
{
    struct hearsay_service_definition ours;
    take_in(&ours, sizeof ours, definition, struct_size);
    return hearsay_inside_service_value(&ours, value);
}

bool hearsay_service_decode_as(struct hearsay_bytes value, struct hearsay_service *service, size_t struct_size)
{
    struct hearsay_service ours, *view = struct_size < sizeof ours ? &ours : service;
    return hand_out(hearsay_inside_service_decode(value, view), service, struct_size, view, sizeof ours);
}

size_t hearsay_services_find_as(struct hearsay_services *services, uint64_t now, const struct hearsay_services_query *query,
                                hearsay_services_visit visit, void *context, size_t struct_size)
{
    struct hearsay_services_query ours;
    take_in(&ours, sizeof ours, query, struct_size);
    return hearsay_inside_services_find(services, now, &ours, visit, context);
}

bool hearsay_services_next_name_as(struct hearsay_services *services, size_t *position, struct hearsay_services_name *name,
                                   size_t struct_size)
{
    struct hearsay_services_name ours, *view = struct_size < sizeof ours ? &ours : name;
    return hand_out(hearsay_inside_services_next_name(services, position, view), name, struct_size, view, sizeof ours);
}

void hearsay_services_get_stats_as(const struct hearsay_services *services, struct hearsay_services_stats *stats, size_t struct_size)
{
    struct hearsay_services_stats ours, *view = struct_size < sizeof ours ? &ours : stats;
    hearsay_inside_services_get_stats(services, view);
    (void)hand_out(true, stats, struct_size, view, sizeof ours);
}

/* ---- options ---- */

/* Converts the caller's options to ours. Options that the caller does not know get the defaults of its profile. */
static void take_options(struct hearsay_options *ours, const struct hearsay_options *theirs, const struct hearsay_layout *layout)
{
    hearsay_inside_options_lan(ours);
    if (theirs->personality == HEARSAY_MEMBERLIST) {
        hearsay_inside_options_memberlist(ours);
    }

    layout_copy(ours, hearsay_options_layout(), theirs, layout);

    layout_keep_meanings(ours, layout);
    if (!LAYOUT_HAS_NUMBER(layout, extensions)) {
        ours->extensions = ours->healing || ours->announce_abilities; /* the memberlist profile clears both */
    }

    /* A wrong size shows that no profile has filled in the options. It must stay wrong, so that the check rejects them. */
    ours->size = theirs->size == layout->size ? sizeof *ours : 0;
}

static void give_options(struct hearsay_options *theirs, const struct hearsay_layout *layout, const struct hearsay_options *ours)
{
    layout_copy(theirs, layout, ours, hearsay_options_layout());
    theirs->size = layout->size;
}

/* Applies a profile that sets all options. */
static void fill(struct hearsay_options *options, const struct hearsay_layout *layout, void (*inside)(struct hearsay_options *options))
{
    struct hearsay_options ours;
    if (layout_same(layout, hearsay_options_layout())) {
        inside(options);
        return;
    }

    inside(&ours);
    memset((void *)options, 0, layout->size);
    give_options(options, layout, &ours);
}

/* Applies a profile that changes only some of the options. */
static void amend(struct hearsay_options *options, const struct hearsay_layout *layout, void (*inside)(struct hearsay_options *options))
{
    struct hearsay_options ours;
    take_options(&ours, options, layout);
    inside(&ours);
    give_options(options, layout, &ours);
}

void hearsay_options_lan_as(struct hearsay_options *options, const struct hearsay_layout *layout)
{
    fill(options, layout, hearsay_inside_options_lan);
}

void hearsay_options_wan_as(struct hearsay_options *options, const struct hearsay_layout *layout)
{
    fill(options, layout, hearsay_inside_options_wan);
}

void hearsay_options_local_as(struct hearsay_options *options, const struct hearsay_layout *layout)
{
    fill(options, layout, hearsay_inside_options_local);
}

void hearsay_options_memberlist_as(struct hearsay_options *options, const struct hearsay_layout *layout)
{
    amend(options, layout, hearsay_inside_options_memberlist);
}

void hearsay_options_cassandra_as(struct hearsay_options *options, const struct hearsay_layout *layout)
{
    amend(options, layout, hearsay_inside_options_cassandra);
}

/* Does the caller's struct have a field for this numeric option? Part 1 of the layout holds all numeric options. */
static bool has_field(const struct hearsay_layout *layout, const char *name)
{
    size_t count = layout->parts[1].size / sizeof(uint32_t);
    for (size_t i = 0; i < count && i < hearsay_number_count(); i++) {
        if (bytes_equal(bytes_of_string(hearsay_number_at(i)->name), bytes_of_string(name))) {
            return true;
        }
    }
    return false;
}

hearsay_err hearsay_options_set_as(struct hearsay_options *options, const char *name, uint64_t value, const struct hearsay_layout *layout)
{
    struct hearsay_options ours;
    if (layout_same(layout, hearsay_options_layout())) {
        return hearsay_inside_options_set(options, name, value);
    }

    take_options(&ours, options, layout);
    uint32_t before = hearsay_inside_options_get(&ours, name);
    hearsay_err err = hearsay_inside_options_set(&ours, name, value);
    if (err == HEARSAY_OK && !has_field(layout, name)) {
        return value == before ? HEARSAY_OK : HEARSAY_ERR_OPTION; /* the caller cannot store another value than the default */
    }

    give_options(options, layout, &ours);
    return err;
}

uint32_t hearsay_options_get_as(const struct hearsay_options *options, const char *name, const struct hearsay_layout *layout)
{
    struct hearsay_options ours;
    if (layout_same(layout, hearsay_options_layout())) {
        return hearsay_inside_options_get(options, name);
    }

    take_options(&ours, options, layout);
    return hearsay_inside_options_get(&ours, name);
}

hearsay_err hearsay_options_check_as(const struct hearsay_options *options, const char **what, const struct hearsay_layout *layout)
{
    struct hearsay_options ours;
    if (layout_same(layout, hearsay_options_layout())) {
        return hearsay_inside_options_check(options, what);
    }

    take_options(&ours, options, layout);
    return hearsay_inside_options_check(&ours, what);
}

const char *hearsay_options_error_as(const struct hearsay_options *options, char *text, size_t size, const struct hearsay_layout *layout)
{
    struct hearsay_options ours;
    take_options(&ours, options, layout);
    return hearsay_inside_options_error(&ours, text, size);
}

struct hearsay_node *hearsay_create_as(const struct hearsay_options *options, uint64_t now, hearsay_err *err,
                                       const struct hearsay_layout *layout)
{
    struct hearsay_options ours;
    if (layout_same(layout, hearsay_options_layout())) {
        return hearsay_inside_create(options, now, err);
    }

    take_options(&ours, options, layout);
    return hearsay_inside_create(&ours, now, err);
}

/* ---- events ---- */

bool hearsay_next_key_as(const struct hearsay_event *event, size_t *position, struct hearsay_key *key, bool *is_primary,
                         const struct hearsay_layout *layout)
{
    struct hearsay_event ours;
    if (layout_same(layout, hearsay_event_layout())) {
        return hearsay_inside_next_key(event, position, key, is_primary);
    }

    memset(&ours, 0, sizeof ours);
    layout_copy(&ours, hearsay_event_layout(), event, layout);
    return hearsay_inside_next_key(&ours, position, key, is_primary);
}

bool hearsay_next_record_as(const struct hearsay_node *node, size_t *position, struct hearsay_record *record,
                            const struct hearsay_layout *layout)
{
    struct hearsay_record ours;
    if (layout_same(layout, hearsay_record_layout())) {
        return hearsay_inside_next_record(node, position, record);
    }
    if (!hearsay_inside_next_record(node, position, &ours)) {
        return false;
    }

    if ((uint32_t)ours.type >= layout->event_types) {
        ours.type = HEARSAY_EVENT_COUNT;
    }
    layout_limit_reason(&ours.cause, layout);

    memset((void *)record, 0, layout->size);
    layout_copy(record, layout, &ours, hearsay_record_layout());
    return true;
}
