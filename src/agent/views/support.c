/* SPDX-License-Identifier: MIT
 *
 * See view.h: the documents for `hearsay status` and `hearsay debug`.
 */
#include "agent/views/view.h"

#include "agent/config/config.h"
#include "agent/log/log.h"
#include "agent/peers/documents.h"
#include "agent/services/drains.h"

static void write_status(void *agent, struct text *out)
{
    struct text encoded = {0};
    view_status(agent, FACE_HTTP, &encoded);
    json_from_msgpack(out, text_bytes(&encoded));
    text_deinit(&encoded);
}

static void write_metrics(void *agent, struct text *out)
{
    view_metrics(agent, "hearsay", "", out);
}

/* Each member lists its own instances. */
static void begin_services(struct agent *agent, struct listing *rows, struct text *out)
{
    view_catalog(agent, &(struct catalog_query){.node = bytes_of_string(agent->name)}, rows, out);
}

/* Debug lines stay here: they may quote what scripts printed. */
static void write_log(void *, struct text *out)
{
    struct log_reader reader = {.least = LOG_INFO, .hides_scripts = true};
    uint64_t lost;
    for (const char *line; (line = log_read(&reader, &lost)) != NULL;) {
        text_printf(out, "%s\n", line);
    }
}

/* Command lines of handlers and checks may contain passwords, so they are only counted. */
static void put_words(struct text *out, const struct config *config, const struct words *words)
{
    if (words == &config->event_handlers || words == &config->services) {
        text_printf(out, "\"(%zu hidden)\"", words->count);
        return;
    }
    text_puts(out, "[");
    for (size_t i = 0; i < words->count; i++) {
        text_puts(out, i == 0 ? "" : ",");
        text_json_c(out, words->at[i]);
    }
    text_puts(out, "]");
}

static void put_setting(struct text *out, const struct config *config, const struct config_field *field)
{
    const void *value = (const char *)config + field->offset;
    enum config_kind kind = field->kind;
    bool is_text = (kind == CONFIG_TEXT || kind == CONFIG_SECRET) && *(char *const *)value != NULL;
    bool is_number = (kind == CONFIG_SWITCH || kind == CONFIG_COUNT || kind == CONFIG_SPAN) && *(const int64_t *)value >= 0;
    bool is_shown = is_text || is_number || kind == CONFIG_WORDS || kind == CONFIG_SERVICES;
    if (field->key == NULL || !is_shown) {
        return;
    }

    json_key(out, field->key, "");
    if (is_text) {
        text_json_c(out, kind == CONFIG_SECRET ? "(hidden)" : *(char *const *)value);
    } else if (kind == CONFIG_SWITCH) {
        text_puts(out, *(const int64_t *)value != 0 ? "true" : "false");
    } else if (is_number) {
        text_printf(out, kind == CONFIG_SPAN ? "\"%lldms\"" : "%lld", (long long)*(const int64_t *)value);
    } else {
        put_words(out, config, value);
    }
    text_puts(out, ",\n");
}

static void write_settings(void *part, struct text *out)
{
    const struct config *config = part;
    text_puts(out, "{");
    for (size_t i = 0; i < config_field_count; i++) {
        put_setting(out, config, &config_fields[i]);
    }
    json_key(out, "numbers", "{");
    for (size_t i = 0; i < config->number_count; i++) {
        json_add(out, FIELDS(field_uint(config->numbers[i].name, config->numbers[i].value)));
    }
    text_puts(out, "}}\n");
}

void support_offer(struct agent *agent)
{
    documents_offer_list(agent, "members", view_members);
    documents_offer(agent, "status", write_status, agent);
    documents_offer_list(agent, "store", view_store);
    documents_offer(agent, "metrics", write_metrics, agent);
    documents_offer_list(agent, "services", begin_services);
    documents_offer(agent, DRAIN_DOCUMENT, drains_describe, agent);
    documents_offer(agent, "log", write_log, NULL);
    documents_offer(agent, "settings", write_settings, agent->config);
}
