/* SPDX-License-Identifier: MIT
 *
 * Changes that come through Consul's API. There a check has an id and a life of its own. Here each change becomes a whole definition in our
 * own keys, with the ids and Consul's defaults written out. It therefore means the same after a restart, and other definitions keep theirs.
 */
#include "agent/services/own.h"

#include <strings.h>

static void raise_span(json_t *check, const char *key, int64_t least_s)
{
    const json_t *value = json_object_get(check, key);
    int64_t ms;
    bool is_span = definition_span(value, &ms) || json_is_number(value);
    if (is_span && ms >= 0 && ms < least_s * 1000) {
        json_object_set_new(check, key, json_sprintf("%ds", (int)least_s));
    }
}

static void add_header(json_t *check, const char *name, const char *value)
{
    json_t *headers = definition_fill(check, "header", json_object());
    for (void *at = json_object_iter(headers); at != NULL; at = json_object_iter_next(headers, at)) {
        if (strcasecmp(json_object_iter_key(at), name) == 0) {
            return;
        }
    }
    json_object_set_new(headers, name, json_string(value));
}

static void apply_defaults(json_t *check)
{
    json_int_t failures = json_integer_value(json_object_get(check, "failure_threshold"));
    json_int_t warnings = json_integer_value(json_object_get(check, "failures_before_warning"));
    json_object_del(check, "failures_before_warning");
    json_object_del(check, "failures_before_critical");
    json_object_set(check, "initial", json_object_get(check, "status")); /* only a file may have a status that is no state */

    raise_span(check, "interval", 1);
    raise_span(check, DEFINITION_DEREGISTER, 60);

    if (json_object_get(check, "ttl") != NULL) { /* each report counts */
        json_object_del(check, "success_threshold");
        json_object_del(check, "failure_threshold");
    } else if (failures > 1 || json_integer_value(json_object_get(check, "success_threshold")) > 1) {
        json_object_set_new(check, "warning_threshold", json_integer(warnings > 0 ? warnings : failures > 0 ? failures : 1));
    }

    if (json_object_get(check, "http") != NULL) {
        add_header(check, "User-Agent", "Consul Health Check");
        add_header(check, "Accept", "text/plain, text/*, */*");
    }
}

/* The size of the array if no check has this id. */
static size_t find_check(const json_t *checks, const char *id)
{
    size_t at = 0;
    while (at < json_array_size(checks) && strcmp(definition_text(json_array_get(checks, at), "id"), id) != 0) {
        at++;
    }
    return at;
}

/* The number of checks if none has this id. */
static size_t place_of(const struct own *own, const char *check_id)
{
    char room[DEFINITION_ID_SIZE];
    size_t at = 0;
    while (at < own->d.check_count && strcmp(registry_check_id(own, at, room), check_id) != 0) {
        at++;
    }
    return at;
}

/* NULL if own is. */
static json_t *definition_of(const struct own *own)
{
    return own == NULL ? NULL : definition_spell_out(json_loads(own->json, 0, NULL), &(struct complaint){.text = ""});
}

/* Registers the service and takes it over. The fresh checks join or replace its checks, and their ttl begins anew. */
static const char *admit(struct registry *r, json_t *service, const json_t *fresh)
{
    struct complaint c;
    json_t *checks = json_object_get(service, "checks");

    for (size_t i = 0; i < json_array_size(fresh); i++) {
        json_t *check = json_array_get(fresh, i);
        size_t at = find_check(checks, definition_text(check, "id"));
        apply_defaults(check);
        json_array_remove(checks, at);
        json_array_insert(checks, at, check);
    }

    char id[HEARSAY_SERVICE_ID_MAX + 1];
    struct own *own = registry_parse(r, service, &c);
    if (own == NULL) {
        return registry_say("%s", c.text);
    }

    own->goes_by_ids = true;
    snprintf(id, sizeof id, "%s", own->d.id);
    const char *refusal = registry_admit(r, own, false);
    own = refusal[0] == '\0' ? registry_find(r, id) : NULL;

    for (size_t i = 0; own != NULL && i < json_array_size(fresh); i++) {
        struct check *check = own->checks[place_of(own, definition_text(json_array_get(fresh, i), "id"))];
        if (check->definition->kind == CHECK_TTL && check->state != HEARSAY_SERVICE_CRITICAL) {
            check_report(check, check->state, bytes_of(check->output, check->output_size));
        }
    }
    return refusal;
}

const char *registry_merge(struct registry *r, struct hearsay_bytes json, bool replaces_checks)
{
    struct complaint c;
    json_error_t problem;
    json_t *given = document_load_request(json.data, json.size, 0, &problem);
    json_t *service = given == NULL ? NULL : definition_spell_out(given, &c);
    if (service == NULL) {
        return registry_say("%s", json.size == 0 ? "the body is empty" : given == NULL ? problem.text : c.text);
    }

    const char *id = definition_id(service);
    const struct own *former = replaces_checks ? NULL : registry_find(r, id);
    json_t *old = definition_of(former != NULL && former->is_vacant ? NULL : former);
    json_t *fresh = json_incref(json_object_get(service, "checks"));
    json_object_set_new(service, "checks", old == NULL ? json_array() : json_incref(json_object_get(old, "checks")));

    const char *refusal = admit(r, service, fresh);
    json_decref(fresh);
    json_decref(old);
    return refusal;
}

const char *registry_add_check(struct registry *r, const char *id, const json_t *given)
{
    struct complaint c = {.text = "Missing check name"};
    json_t *check = definition_lone_check(given, &c);
    json_t *fresh = json_array();
    bool has_name = json_array_append_new(fresh, check) == 0 && definition_text(check, "name")[0] != '\0';
    const char *refusal = has_name ? admit(r, definition_of(registry_find(r, id)), fresh) : registry_say("%s", c.text);
    json_decref(fresh);
    return refusal;
}

void registry_find_check(const struct registry *r, const char *check_id, bool needs_ttl, struct text *ids)
{
    for (const struct check_link *link = registry_check_candidates(r, check_id); link != NULL; link = link->next) {
        const struct own *own = link->own;
        size_t at = place_of(own, check_id);
        if (link == own->links + at && !own->is_vacant && (!needs_ttl || own->d.checks[at].kind == CHECK_TTL)) {
            text_put(ids, own->d.id, strlen(own->d.id) + 1);
        }
    }
}

const char *registry_change_check(struct registry *r, const char *id, const char *check_id, unsigned state, struct hearsay_bytes output)
{
    const struct own *own = registry_find(r, id);
    size_t at = own == NULL ? 0 : place_of(own, check_id);
    if (own != NULL && at < own->d.check_count && state == REGISTRY_DROP) {
        json_t *service = definition_of(own);
        json_array_remove(json_object_get(service, "checks"), at);
        return admit(r, service, NULL);
    }
    if (own != NULL && at < own->d.check_count && own->d.checks[at].kind == CHECK_TTL) {
        check_report(own->checks[at], (enum hearsay_service_state)state, output);
    }
    return "";
}
