/* SPDX-License-Identifier: MIT
 *
 * The services of all nodes as JSON: the names, or the instances. It asks the library's catalog and knows neither RPC nor HTTP.
 */
#include "agent/views/view.h"

#include "agent/services/extras.h"
#include "agent/services/instances.h"
#include "core/services/weights.h"

/* The fields `check` and `output` tell only of the first check that is in the instance's state. */
static void list_other_failing(const struct extras *extras, enum hearsay_service_state state, struct text *items)
{
    bool has_skipped = false;
    for (const struct extra_check *check = extras->checks; check < extras->checks + extras->check_count; check++) {
        if (!has_skipped && check->state == state) {
            has_skipped = true;
        } else if (check->state != HEARSAY_SERVICE_PASSING) {
            struct hearsay_bytes label = check->name.size > 0 ? check->name : check->id.size > 0 ? check->id : check->type;
            json_item(items, FIELDS(field_text("check", label), field_str("state", hearsay_service_state_text(check->state))));
        }
    }
}

void view_instance(const struct agent *agent, const struct hearsay_service *service, struct text *out)
{
    struct extras extras;
    struct text failing = {};
    struct hearsay_service_detail detail = instances_detail(agent, service);
    json_next(out, "\n ");
    json_open(out, FIELDS(field_text("name", service->name), field_str("node", service->node), field_text("id", service->id),
                          field_str("address", HOST_TEXT(&service->address)), field_uint("port", service->address.port),
                          field_bool("healthy", service->is_healthy), field_str("state", hearsay_service_state_text(service->state)),
                          field_str("node_status", hearsay_status_text(service->node_status)),
                          FIELD_IF(service->rtt >= 0, field_fixed("rtt_ms", service->rtt * 1000, 3))));
    struct hearsay_service_weights weights = hearsay_services_weights(agent->catalog, service);
    json_add(out, FIELDS(field_bool("offered", instances_is_offered(agent, service)), field_bool("standby", weights.is_standby),
                         field_uint("weight", weights_in_state(weights, service->state)),
                         field_map("weights", FIELDS(field_uint("passing", weights.passing), field_uint("warning", weights.warning)))));
    instances_put_labels(service, "tags", "meta", out);
    json_add(out, FIELDS(field_text("output", service->output), field_uint("since_ms", detail.since_ms), field_text("check", detail.check)));
    extras_read(instances_value(agent, service), &extras);
    list_other_failing(&extras, service->state, &failing);
    json_add(out, FIELDS(FIELD_IF(extras.host.size > 0, field_text("host", extras.host)),
                         FIELD_IF(failing.size > 0, field_list("also_failing", &failing))));
    text_deinit(&failing);
    text_puts(out, "}");
}

static void write_instances(struct agent *agent, struct listing *rows, struct text *out)
{
    for (struct row row; ops_next_row(agent, rows, out, &row);) {
        view_instance(agent, &row.service, out);
    }
}

/* The only mark is the last name, with its NUL. */
static void write_names(struct agent *agent, struct listing *rows, struct text *out)
{
    while (listing_goes_on(rows, out)) {
        const char *name = hearsay_services_name_after(agent->catalog, text_bytes(&rows->marks));
        struct hearsay_services_counts counts = hearsay_services_count(agent->catalog, bytes_of_string(name));
        text_set(&rows->marks, bytes_of(name, name == NULL ? 0 : strlen(name) + 1));
        if (name != NULL && counts.instances > 0 && ops_is_lower_case(name)) {
            json_next(out, "\n ");
            json_put(out, FIELDS(field_str("name", name), field_uint("instances", counts.instances), field_uint("healthy", counts.healthy),
                                 field_uint("warning", counts.warning)));
        }
    }
}

void view_catalog(const struct agent *agent, const struct catalog_query *query, struct listing *rows, struct text *out)
{
    const char *gap = ops_gap(agent, NEED_ALL_ENTRIES);
    rows->is_json = true;
    listing_open(rows, ops_wants_instances(query) ? write_instances : write_names, out,
                 FIELDS(field_uint("index", ops_catalog_index(agent, query->name)), FIELD_IF(gap != NULL, field_bool("complete", false)),
                        field_str_if_any("warning", gap), LISTING_ROWS(rows, "services")));
    if (ops_wants_instances(query)) {
        ops_list_instances(rows, agent, query);
    } else {
        text_put(&rows->marks, "", 1);
        rows->added = hearsay_services_count(agent->catalog, query->name).names;
    }
}
