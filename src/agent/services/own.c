/* SPDX-License-Identifier: MIT
 *
 * The services of this node in memory, with their checks and their entries in the store. An entry says the worst state of the service's
 * checks. What they print is published only with a change of it.
 */
#include "agent/services/own.h"

#include "agent/log/log.h"
#include "core/base/bytes.h"

#define BUCKETS 1024

/* FNV-1a */
static uint32_t bucket_of(const char *id)
{
    uint32_t hash = 2166136261u;
    for (; *id != '\0'; id++) {
        hash = (hash ^ (uint8_t)*id) * 16777619u;
    }
    return hash % BUCKETS;
}

struct own *registry_find(const struct registry *r, const char *id)
{
    struct own *own = r->by_id == NULL ? NULL : r->by_id[bucket_of(id)];
    while (own != NULL && strcmp(own->d.id, id) != 0) {
        own = own->next_alike;
    }
    return own;
}

/* ---- publishing ---- */

/* NULL in maintenance, and without checks. */
static const struct check *worst_check(const struct own *own)
{
    const struct check *worst = NULL;
    for (size_t i = 0; own->maintenance == NULL && i < own->d.check_count; i++) {
        worst = worst == NULL || own->checks[i]->state > worst->state ? own->checks[i] : worst;
    }
    return worst;
}

enum hearsay_service_state registry_state(const struct own *own)
{
    const struct check *worst = worst_check(own);
    return worst != NULL ? worst->state : own->maintenance != NULL ? HEARSAY_SERVICE_MAINTENANCE : HEARSAY_SERVICE_PASSING;
}

static size_t encode(struct own *own, uint8_t value[HEARSAY_SERVICE_VALUE_MAX])
{
    const struct check *worst = worst_check(own);
    struct hearsay_service_definition d = definition_service(&own->d);
    d.state = registry_state(own);
    if (own->since_ms == 0 || own->state != d.state) {
        own->state = d.state;
        own->since_ms = agent_unix_ms(own->registry->agent);
    }
    struct hearsay_service_detail detail = {own->since_ms, bytes_of_string(worst == NULL ? "" : worst->definition->name)};
    if (worst == NULL) {
        d.output = bytes_of_string(own->maintenance == NULL ? "" : own->maintenance);
    } else {
        d.output = worst->has_result ? bytes_of(worst->output, worst->output_size) : bytes_of_string(INSTANCES_NO_RESULT);
    }
    return hearsay_service_add_detail(&detail, value, hearsay_service_value(&d, value));
}

static hearsay_err put(struct registry *r, struct own *own)
{
    uint8_t key[HEARSAY_KEY_MAX], value[HEARSAY_SERVICE_VALUE_MAX];
    size_t key_size = hearsay_service_key(r->agent->name, own->d.id, key), size = encode(own, value);
    if (!own->is_dirty && bytes_equal(bytes_of(value, size), bytes_of(own->value, own->value_size))) {
        return HEARSAY_OK;
    }
    hearsay_err err = hearsay_uv_put(r->agent->uv, bytes_of(key, key_size), bytes_of(value, size), 0, 1, &own->ticket);
    own->is_dirty = err != HEARSAY_OK;
    if (err == HEARSAY_OK) {
        own->value = memcpy(must(realloc(own->value, size)), value, size);
        own->value_size = size;
    }
    return err;
}

void registry_publish_all(void *registry)
{
    struct registry *r = registry;
    bool has_failed = false;
    if (!r->has_dirty || r->agent->state != AGENT_IS_RUNNING) {
        return;
    }
    r->has_dirty = false;
    for (struct own *own = r->first; own != NULL; own = own->next) {
        hearsay_err err = own->is_dirty ? put(r, own) : HEARSAY_OK;
        if (err != HEARSAY_OK && !has_failed) {
            log_put(LOG_WARN, "agent: service '%s' cannot be published yet: %s", own->d.id, hearsay_err_text(err));
            registry_publish_later(r, own, REGISTRY_RETRY_MS);
            has_failed = true;
        }
    }
    agent_flush(r->agent);
}

void registry_publish_later(struct registry *r, struct own *own, uint64_t ms)
{
    own->is_dirty = r->has_dirty = true;
    agent_later(r->agent, ms, registry_publish_all, r);
}

void registry_publish(struct registry *r, struct own *own)
{
    if (put(r, own) == HEARSAY_OK) {
        agent_flush(r->agent);
    } else {
        registry_publish_later(r, own, REGISTRY_RETRY_MS);
    }
}

void registry_withdraw(struct registry *r, const char *id)
{
    uint8_t key[HEARSAY_KEY_MAX];
    size_t size = hearsay_service_key(r->agent->name, id, key);
    if (r->is_restored && hearsay_uv_delete(r->agent->uv, bytes_of(key, size), 1, NULL) == HEARSAY_OK) {
        agent_flush(r->agent);
    } else {
        r->has_listed = false; /* what should not be there is found again */
    }
}

static void on_check(void *user, struct check *check)
{
    struct own *own = user;
    int length = (int)strcspn(check->output, "\r\n");
    log_put(LOG_INFO, "agent: service '%s': check '%s' is %s%s%.*s", own->d.id, check->definition->name,
            hearsay_service_state_text(check->state), length > 0 ? ": " : "", length, check->output);
    registry_keep_result(own, check);
    registry_publish(own->registry, own);
}

/* ---- services come and go ---- */

void registry_free(struct own *own)
{
    for (size_t i = 0; own->checks != NULL && i < own->d.check_count; i++) {
        if (own->checks[i] != NULL) {
            check_stop(own->checks[i]);
        }
    }
    free(own->checks);
    lists_free_words(&own->variables);
    definition_free(&own->d);
    free(own->json);
    free(own->maintenance);
    free(own->value);
    free(own);
}

/* NULL with a complaint. */
struct own *registry_parse(struct registry *r, const char *json, struct complaint *complaint)
{
    json_error_t problem;
    json_t *object = json_loads(json, JSON_REJECT_DUPLICATES, &problem);
    struct own *own = must(calloc(1, sizeof *own));
    own->registry = r;
    if (object == NULL) {
        snprintf(complaint->text, sizeof complaint->text, "line %d: %s", problem.line, problem.text);
    }
    bool is_fine = object != NULL && definition_read(&own->d, object, complaint);
    if (!is_fine) {
        json_decref(object);
        registry_free(own);
        return NULL;
    }
    char *text = must(json_dumps(object, JSON_COMPACT | JSON_SORT_KEYS));
    own->json = must(strdup(text));
    free(text);
    json_decref(object);
    return own;
}

static void add_variable(struct own *own, const char *name, const char *value)
{
    struct text line = {0};
    text_printf(&line, "%s=%s", name, value);
    lists_add_word(&own->variables, line.data);
    text_deinit(&line);
}

/* A check whose definition stayed the same moves over from the predecessor, with its results and its schedule. */
static struct check *begin_check(struct own *own, const struct check_definition *definition, struct own *old)
{
    for (size_t i = 0; old != NULL && i < old->d.check_count; i++) {
        struct check *check = old->checks[i];
        if (check != NULL && check->definition->digest == definition->digest &&
            (check->has_result || check->definition->initial == definition->initial)) {
            old->checks[i] = NULL;
            check->definition = definition;
            check->variables = &own->variables;
            check->user = own;
            return check;
        }
    }
    return check_start(&own->registry->checks, definition, &own->variables, on_check, own);
}

static void link_own(struct registry *r, struct own *own)
{
    if (r->by_id == NULL) {
        r->by_id = must(calloc(BUCKETS, sizeof(struct own *)));
    }
    struct own **bucket = &r->by_id[bucket_of(own->d.id)];
    own->next_alike = *bucket;
    own->next = r->first;
    own->here = &r->first;
    if (own->next != NULL) {
        own->next->here = &own->next;
    }
    *bucket = r->first = own;
    r->count++;
}

static void remove_own(struct registry *r, struct own *own)
{
    struct own **alike = &r->by_id[bucket_of(own->d.id)];
    while (*alike != own) {
        alike = &(*alike)->next_alike;
    }
    *alike = own->next_alike;
    *own->here = own->next;
    if (own->next != NULL) {
        own->next->here = own->here;
    }
    r->count--;
    bool was_over = r->checks.is_over;
    r->checks.is_over = true; /* or one of its checks that stops would start the next */
    registry_free(own);
    r->checks.is_over = was_over;
    checks_go_on(&r->checks);
}

void registry_take(struct registry *r, struct own *own)
{
    struct own *old = registry_find(r, own->d.id);
    add_variable(own, "HEARSAY_SERVICE", own->d.name);
    add_variable(own, "HEARSAY_SERVICE_ID", own->d.id);
    add_variable(own, "HEARSAY_NODE", r->agent->name);
    own->checks = must(calloc(own->d.check_count + 1, sizeof(struct check *)));
    for (size_t i = 0; i < own->d.check_count; i++) {
        own->checks[i] = begin_check(own, &own->d.checks[i], old);
        r->can_expire |= own->d.checks[i].deregister_ms > 0;
    }
    own->renewed_ms = r->is_restored ? (int64_t)uv_now(r->agent->loop) : INT64_MIN;
    if (old != NULL) {
        own->maintenance = old->maintenance;
        own->state = old->state;
        own->since_ms = old->since_ms;
        old->maintenance = NULL;
        remove_own(r, old);
    }
    link_own(r, own);
    own->is_dirty = true;
}

void registry_drop(struct registry *r, struct own *own)
{
    registry_withdraw(r, own->d.id);
    remove_own(r, own);
}
