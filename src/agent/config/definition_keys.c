/* SPDX-License-Identifier: MIT
 *
 * The keys of services and checks. Case and underscores do not count, so Consul's files (tls_skip_verify) and requests (TLSSkipVerify) both
 * work. Unknown keys are refused, because a check that is silently left out is found at the worst moment.
 */
#include "agent/config/definition.h"

#include <ctype.h>

#define NO_CONNECT "hearsay has no service mesh"
#define NO_KIND "the kinds of checks are script, tcp, http and ttl"
#define NO_TENANTS "hearsay has neither namespaces nor partitions"

struct key {
    const char *name;
    enum { OURS, ALIAS, IGNORED, REFUSED } use;
    const char *text; /* our key, or the reason of the refusal */
};

static const struct key service_keys[] = {
    {.name = "name"},
    {.name = "id"},
    {.name = "address"},
    {.name = "port"},
    {.name = "tags"},
    {.name = "meta"},
    {.name = "checks"},
    {.name = DEFINITION_DEREGISTER},
    {"check", ALIAS, "check"},
    {"token", IGNORED, NULL},
    {"enable_tag_override", IGNORED, NULL},
    {"tagged_addresses", IGNORED, NULL},
    {"locality", IGNORED, NULL},
    {"weights", REFUSED, "all instances have the weight 1"},
    {"kind", REFUSED, NO_CONNECT},
    {"connect", REFUSED, NO_CONNECT},
    {"proxy", REFUSED, NO_CONNECT},
    {"socket_path", REFUSED, NO_CONNECT},
    {"namespace", REFUSED, NO_TENANTS},
    {"partition", REFUSED, NO_TENANTS},
    {.name = NULL},
};

static const struct key check_keys[] = {
    {.name = "name"},
    {.name = "id"},
    {.name = "notes"},
    {.name = "script"},
    {.name = "args"},
    {.name = "tcp"},
    {.name = "http"},
    {.name = "ttl"},
    {.name = "interval"},
    {.name = "timeout"},
    {.name = "success_threshold"},
    {.name = "failure_threshold"},
    {.name = "initial"},
    {.name = DEFINITION_DEREGISTER},
    {.name = "method"},
    {.name = "header"},
    {.name = "body"},
    {.name = "tls_skip_verify"},
    {.name = "tls_server_name"},
    {.name = "disable_redirects"},
    {"check_id", ALIAS, "id"},
    {"script_args", ALIAS, "args"},
    {"status", ALIAS, "initial"},
    {"success_before_passing", ALIAS, "success_threshold"},
    {"failures_before_critical", ALIAS, "failure_threshold"},
    {"failures_before_warning", IGNORED, NULL},
    {"output_max_size", IGNORED, NULL},
    {"service_id", IGNORED, NULL},
    {"shell", IGNORED, NULL},
    {"token", IGNORED, NULL},
    {"grpc", REFUSED, NO_KIND},
    {"grpc_use_tls", REFUSED, NO_KIND},
    {"h2ping", REFUSED, NO_KIND},
    {"h2ping_use_tls", REFUSED, NO_KIND},
    {"udp", REFUSED, NO_KIND},
    {"tcp_use_tls", REFUSED, "a tcp check only connects"},
    {"docker_container_id", REFUSED, NO_KIND},
    {"os_service", REFUSED, NO_KIND},
    {"alias_node", REFUSED, NO_KIND},
    {"alias_service", REFUSED, NO_KIND},
    {.name = NULL},
};

bool definition_complain(struct complaint *c, const char *key, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    vsnprintf(c->text, sizeof c->text, format, list);
    va_end(list);
    c->path.text[0] = '\0';
    if (key[0] != '\0') {
        document_down(&c->path, key);
    }
    return false;
}

static bool is_spelling(const char *given, const char *name)
{
    for (;; given++, name++) {
        given += *given == '_';
        name += *name == '_';
        if (tolower((unsigned char)*given) != *name || *name == '\0') {
            return *given == '\0' && *name == '\0';
        }
    }
}

static bool is_text(const json_t *value, const char *text)
{
    return json_is_string(value) && strcmp(json_string_value(value), text) == 0;
}

/* Consul's clients send these for what was not set. */
static bool is_unset(const json_t *value, const struct key *key)
{
    const char *name;
    json_t *member;
    bool is_so = json_is_object(value);
    json_object_foreach((json_t *)value, name, member)
    {
        is_so = is_so && !(is_spelling(name, "sidecar_service") && json_is_object(member)) && /* an empty one asks for a proxy */
                (is_unset(member, key) || (strcmp(key->name, "weights") == 0 && json_integer_value(member) == 1));
    }
    return is_so || json_is_null(value) || json_is_false(value) || (json_is_number(value) && json_number_value(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0) || is_text(value, "") || is_text(value, "0s") ||
           (key->use == REFUSED && is_text(value, "default"));
}

static bool refuse_unknown(const char *given, const struct key *keys, struct complaint *c)
{
    const char *nearest = NULL, *what = keys == check_keys ? "check" : "service";
    uint32_t best = UINT32_MAX;
    for (; keys->name != NULL && keys->use == OURS; keys++) {
        nearest = text_is_nearer(given, keys->name, &best) ? keys->name : nearest;
    }
    return nearest == NULL ? definition_complain(c, given, "unknown key '%s' of a %s", given, what)
                           : definition_complain(c, given, "unknown key '%s' of a %s; did you mean '%s'?", given, what, nearest);
}

static bool take(json_t *ours, const char *given, json_t *value, const struct key *keys, struct text *ignored, struct complaint *c)
{
    const struct key *key = keys;
    while (key->name != NULL && !is_spelling(given, key->name)) {
        key++;
    }
    if (key->name == NULL) {
        return refuse_unknown(given, keys, c);
    }
    const char *name = key->use == ALIAS ? key->text : key->name;
    bool is_as_ours = key->use == OURS && (strcmp(given, name) == 0 || strcmp(name, "meta") == 0);
    if (is_as_ours ? json_is_null(value) || is_text(value, "") : is_unset(value, key)) {
        return true;
    }
    if (key->use == REFUSED) {
        return definition_complain(c, given, "'%s' is not supported: %s", given, key->text);
    }
    if (key->use == IGNORED) {
        text_printf(ignored, "%s'%s'", ignored->size > 0 ? ", " : "", name);
        return true;
    }
    if (json_object_get(ours, name) != NULL) {
        return definition_complain(c, given, "'%s' repeats another key in a different spelling: remove one of them", given);
    }
    json_object_set(ours, name, value);
    return true;
}

static json_t *translate(const json_t *object, const struct key *keys, struct text *ignored, struct complaint *c)
{
    const char *given;
    json_t *value, *ours = must(json_object());
    json_object_foreach((json_t *)object, given, value)
    {
        if (!take(ours, given, value, keys, ignored, c)) {
            json_decref(ours);
            return NULL;
        }
    }
    return ours;
}

json_t *definition_service_keys(const json_t *object, struct text *ignored, struct complaint *c)
{
    return translate(object, service_keys, ignored, c);
}

json_t *definition_check_keys(const json_t *object, struct text *ignored, struct complaint *c)
{
    return translate(object, check_keys, ignored, c);
}
