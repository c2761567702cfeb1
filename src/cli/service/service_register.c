/* SPDX-License-Identifier: MIT
 *
 * hearsay service register: a definition made of flags, or read from a file, is handed to the agent, which says what is wrong with it.
 */
#include "cli/service/service.h"

#include "cli/kv/kv.h"
#include "cli/value.h"
#include "common/input/document.h"
#include "common/rpc/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_BYTES_MAX ((size_t)16 << 20)

static const char *id, *port, *address, *file, *tcp, *http, *ttl, *interval, *timeout, *successes, *failures, *initial, *deregister;
static struct flag_list tags, meta, headers;
static const char *method, *body, *server_name;
static bool skips_verify;

static bool is_utf8(const char *flag, const char *value)
{
    return text_is_utf8(bytes_of_string(value)) || COMMAND_FAIL_FALSE("--%s: give it in UTF-8", flag);
}

static bool set_text(struct text *object, const char *key, const char *value)
{
    json_add(object, FIELDS(field_str_if_any(key, value)));
    return text_is_utf8(bytes_of_string(value)) || command_misused("'%s' is not UTF-8", key);
}

static bool set_number(struct text *object, const char *key, const char *flag, const char *value, uint64_t least, uint64_t most)
{
    uint64_t number = 0;
    bool is_fine = value == NULL || value_number(flag, value, least, most, &number);
    json_add(object, FIELDS(FIELD_IF(value != NULL, field_uint(key, number))));
    return is_fine;
}

/* The agent wants a unit; behind a flag a number alone is in seconds. */
static bool set_span(struct text *object, const char *key, const char *flag, const char *value)
{
    char text[32];
    uint64_t ms;
    if (value == NULL) {
        return true;
    }
    if (!value_span(flag, value, &ms)) {
        return false;
    }
    if (ms < 100) { /* the agent would raise it, as Consul does */
        return COMMAND_FAIL_FALSE("'%s' must be a time span from 100ms", key);
    }
    snprintf(text, sizeof text, "%llums", (unsigned long long)ms);
    return set_text(object, key, text);
}

static bool set_request(struct text *check)
{
    struct text fields = {0};
    bool is_set = set_text(check, "method", method) && set_text(check, "body", body) && set_text(check, "tls_server_name", server_name);
    for (size_t i = 0; i < headers.count && is_set; i++) {
        const char *line = headers.at[i], *colon = strchr(line, ':');
        if (colon == NULL || !text_is_utf8(bytes_of_string(line))) {
            is_set = command_misused("--header: give it as 'NAME: VALUE', in UTF-8");
            break;
        }
        json_set_pair(&fields, bytes_of(line, (size_t)(colon - line)), bytes_of_string(colon + 1 + strspn(colon + 1, " ")));
    }
    json_add(check, FIELDS(FIELD_IF(headers.count > 0, field_object("header", &fields)),
                           FIELD_IF(skips_verify, field_bool("tls_skip_verify", true))));
    text_deinit(&fields);
    return is_set && (http != NULL || check->size == 0 || command_misused("these flags need --http"));
}

/* The check that the flags name, if any. */
static bool add_check(struct text *object)
{
    struct text check = {0};
    bool is_any = tcp != NULL || http != NULL || ttl != NULL;
    if (!is_any && (interval != NULL || timeout != NULL || successes != NULL || failures != NULL || initial != NULL || deregister != NULL)) {
        return command_misused("these flags need a check: add --tcp, --http or --ttl");
    }
    bool is_set =
        set_request(&check) && set_text(&check, "tcp", tcp) && set_text(&check, "http", http) && set_span(&check, "ttl", "ttl", ttl) &&
        set_span(&check, "interval", "interval", interval) && set_span(&check, "timeout", "timeout", timeout) &&
        set_span(&check, "deregister_critical_service_after", "deregister-critical-service-after", deregister) &&
        set_text(&check, "initial", initial) && set_number(&check, "success_threshold", "success-threshold", successes, 1, 1000) &&
        set_number(&check, "failure_threshold", "failure-threshold", failures, 1, 1000);
    if (is_any && is_set) {
        json_key(object, "checks", "[{");
        text_printf(object, "%s}]", check.data);
    }
    text_deinit(&check);
    return is_set;
}

static bool add_lists(struct text *object)
{
    struct text words = {0}, pairs = {0};
    bool is_fine = true;
    for (size_t i = 0; i < tags.count && is_fine; i++) {
        is_fine = is_utf8("tag", tags.at[i]);
        json_item_str(&words, tags.at[i]);
    }
    for (size_t i = 0; i < meta.count && is_fine; i++) {
        const char *equals = strchr(meta.at[i], '=');
        if (equals == NULL || equals == meta.at[i]) {
            is_fine = command_misused("--meta %s: give it as KEY=VALUE", meta.at[i]);
            break;
        }
        is_fine = is_utf8("meta", meta.at[i]);
        json_set_pair(&pairs, bytes_of(meta.at[i], (size_t)(equals - meta.at[i])), bytes_of_string(equals + 1));
    }
    json_add(object, FIELDS(field_list("tags", &words), field_object("meta", &pairs)));
    text_deinit(&words);
    text_deinit(&pairs);
    return is_fine;
}

/* A definition from a file, for send_definition. */
static char *text_of(const json_t *object)
{
    return must(json_dumps(object, JSON_COMPACT | JSON_ENCODE_ANY));
}

/* has_more: the agent need not wait for its disk yet. False after saying why. */
static bool send_definition(struct client *client, const char *text, bool has_more)
{
    struct hearsay_bytes nothing;
    return kv_ask_fields(client, "service-register", FIELDS(field_raw("Definition", text), field_bool("More", has_more))) &&
           client_next(client, &nothing, false);
}

static int register_one(const char *text)
{
    return send_definition(client_connect(), text, false) ? EXIT_DONE : EXIT_FAILED;
}

/* Over one connection, up to the first that is refused. */
static int register_all(const struct document *document, const struct document_path *path, const json_t *list)
{
    struct client *client = client_connect();
    size_t count = json_array_size(list);
    unsigned *lines = must(calloc(count, sizeof *lines));
    document_lines(document->text, path, lines, count);
    bool is_done = true;
    for (size_t i = 0; i < count && is_done; i++) {
        command_at(file, lines[i]);
        char *text = text_of(json_array_get(list, i));
        is_done = send_definition(client, text, i + 1 < count);
        free(text);
    }
    free(lines);
    return is_done ? EXIT_DONE : EXIT_FAILED;
}

static int register_file(void)
{
    struct document document;
    struct document_path path = {""};
    char error[400];
    if (!document_read(&document, file, FILE_BYTES_MAX, JSON_REJECT_DUPLICATES, error, sizeof error)) {
        return command_fail("%s", error);
    }
    int result = EXIT_DONE;
    const char *key = json_object_get(document.root, "service") != NULL ? "service" : "services"; /* as in a configuration */
    const json_t *list = json_object_get(document.root, key);
    if (list != NULL) {
        document_down(&path, key);
    }
    list = json_is_array(document.root) ? document.root : list;
    if (json_object_get(document.root, "service") != NULL && json_object_get(document.root, "services") != NULL) {
        command_at(file, document_line(document.text, &path));
        result = command_fail("the file has both 'service' and 'services': move the one into the other");
    } else if (list == NULL || (json_is_object(list) && strcmp(key, "service") == 0)) {
        command_at(file, list == NULL ? 1 : document_line(document.text, &path));
        char *text = text_of(list == NULL ? document.root : list);
        result = register_one(text);
        free(text);
    } else if (!json_is_array(list)) {
        command_at(file, document_line(document.text, &path));
        result = command_fail("'services' must be an array of objects");
    } else if (json_array_size(list) > 0) {
        result = register_all(&document, &path, list);
    }
    command_at(NULL, 0);
    document_close(&document);
    return result;
}

static int run(int count, char **arguments)
{
    if ((count > 0) == (file != NULL)) {
        return COMMAND_USAGE("give the NAME of a service and flags, or --file FILE");
    }
    if (file != NULL) {
        return register_file();
    }
    struct text object = {0};
    json_open(&object, NULL);
    bool is_made = set_text(&object, "name", arguments[0]) && set_text(&object, "id", id) && set_text(&object, "address", address) &&
                   set_number(&object, "port", "port", port, 1, 65535) && add_lists(&object) && add_check(&object);
    text_puts(&object, "}");
    int result = is_made ? register_one(object.data) : EXIT_FAILED;
    text_deinit(&object);
    return result;
}

static const struct flag flags[] = {
    {"id", FLAG_TEXT, &id, "ID", "distinguishes instances on one agent (default: the name)"},
    {"port", FLAG_TEXT, &port, "PORT", "port of the service"},
    {"address", FLAG_TEXT, &address, "HOST", "IP address or host name (default: the agent's)"},
    {"tag", FLAG_LIST, &tags, "TAG", "a tag that clients can filter by (repeatable)"},
    {"meta", FLAG_LIST, &meta, "KEY=VALUE", "other information (repeatable)"},
    {"tcp", FLAG_TEXT, &tcp, "HOST:PORT", "check: it accepts a connection"},
    {"http", FLAG_TEXT, &http, "URL", "check: the status is 2xx (429 is a warning)"},
    {"method", FLAG_TEXT, &method, "METHOD", "method of the HTTP check (default GET)"},
    {"header", FLAG_LIST, &headers, "'NAME: VALUE'", "header of the HTTP check (repeatable)"},
    {"body", FLAG_TEXT, &body, "TEXT", "body of the HTTP check"},
    {"tls-server-name", FLAG_TEXT, &server_name, "NAME", "name that the certificate must have (default: the URL's host)"},
    {"tls-skip-verify", FLAG_SWITCH, &skips_verify, NULL, "accept any certificate"},
    {"ttl", FLAG_TEXT, &ttl, "SPAN", "check: hearsay service pass is called at least this often"},
    {"interval", FLAG_TEXT, &interval, "SPAN", "time between two runs of the check (default 10s)"},
    {"timeout", FLAG_TEXT, &timeout, "SPAN", "longest run of the check (default 10s)"},
    {"success-threshold", FLAG_TEXT, &successes, "COUNT", "passing results in a row until it is healthy (default 1)"},
    {"failure-threshold", FLAG_TEXT, &failures, "COUNT", "failing results in a row until it is unhealthy (default 1)"},
    {"initial", FLAG_TEXT, &initial, "passing|warning|critical", "state before the first result (default critical)"},
    {"deregister-critical-service-after", FLAG_TEXT, &deregister, "SPAN", "remove the service when it has been critical for so long"},
    {"file", FLAG_TEXT, &file, "FILE", "instead of flags: a JSON object, an array of them, or {\"services\": […]}; - is standard input"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_service_register = {
    .name = "service register",
    .summary = "register a service at this agent",
    .usage = "service register [flags] [NAME]",
    .text =
        "  Registers a service, or replaces the one with its id. With --data-dir it survives a restart of the agent.\n"
        "  Scripts as checks come from the agent's configuration only.\n\n"
        "    hearsay service register web --port 80 --tag v1 --http http://127.0.0.1/health --interval 5s\n",
    .flags = flags,
    .most = 1,
    .run = run,
};
