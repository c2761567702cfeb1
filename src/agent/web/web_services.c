/* SPDX-License-Identifier: MIT
 *
 * /v1/services and /v1/services/NAME: the JSON of catalog_json.c, at once, when something of it has changed (?index=, as Consul's blocking
 * queries), or as a stream of the whole answer after every change (?watch). Read only: services are changed by RPC.
 */
#include "agent/config/config.h"
#include "agent/rpc/catalog.h"
#include "agent/web/web.h"

#include "core/base/bytes.h"

struct asked_services {
    struct catalog_query query;
    uint64_t index;
    int64_t wait_ms;
    bool is_stream;
};

/* One "name=value"; what makes no sense is named. */
static const char *read_argument(struct asked_services *asked, const char *argument)
{
    static const char no_switch[] = "healthy, unhealthy and watch are true or false";
    size_t length = strcspn(argument, "=");
    const char *value = argument + length + (argument[length] == '=');
#define IS(word) (length == sizeof(word) - 1 && memcmp(argument, word, length) == 0)
    if (IS("healthy")) {
        return web_switch(value, &asked->query.is_healthy_only) ? NULL : no_switch;
    } else if (IS("unhealthy")) {
        return web_switch(value, &asked->query.is_unhealthy_only) ? NULL : no_switch;
    } else if (IS("node")) {
        asked->query.node = bytes_of_string(value);
    } else if (IS("tag")) {
        asked->query.tag = bytes_of_string(value);
    } else if (IS("watch")) {
        return web_switch(value, &asked->is_stream) ? NULL : no_switch;
    } else if (IS("wait")) {
        return span_read(value, SPAN_UNIT_NEEDED, &asked->wait_ms) ? NULL : "wait must be a time such as 30s or 5m";
    } else if (IS("index")) {
        char *end;
        asked->index = strtoull(value, &end, 10);
        return value[0] >= '0' && value[0] <= '9' && *end == '\0' ? NULL : "index must be a number from an earlier answer";
    } else {
        return "unknown parameter; known are healthy, unhealthy, tag, node, index, wait and watch";
    }
#undef IS
    return NULL;
}

static const char *read_request(const struct http_request *request, struct asked_services *asked)
{
    static const char root[] = "/v1/services/";
    const char *error = NULL;
    *asked = (struct asked_services){.wait_ms = WEB_WAIT_MS};
    asked->query.name = bytes_of_string(strlen(request->path) < sizeof root ? "" : request->path + sizeof root - 1);
    for (size_t i = 0; i < HTTP_ARGUMENTS && request->arguments[i] != NULL && error == NULL; i++) {
        error = read_argument(asked, request->arguments[i]);
    }
    bool is_filtered = asked->query.tag.size > 0 || asked->query.is_healthy_only;
    if (error == NULL && asked->query.is_healthy_only && asked->query.is_unhealthy_only) {
        return "healthy and unhealthy exclude each other: give one of them";
    }
    return error != NULL || catalog_wants_instances(&asked->query) || !is_filtered
               ? error
               : "healthy and tag need the name of a service: /v1/services/NAME";
}

struct reading {
    const struct agent *agent;
    const struct catalog_query *query;
};

static uint64_t digest_result(void *context)
{
    const struct reading *reading = context;
    return catalog_digest(reading->agent, reading->query);
}

static void answer_services(struct web *web, const struct http_request *request, const struct asked_services *asked,
                            struct http_answer *answer)
{
    struct text body = {0};
    struct web_read read = {.asked = asked->index,
                            .index = catalog_index(web->agent, asked->query.name),
                            .wait_ms = asked->wait_ms,
                            .subject = ABOUT_SERVICE,
                            .name = asked->query.name,
                            .digest = digest_result,
                            .context = &(struct reading){web->agent, &asked->query}};
    if (!web_read_waits(web, request, &read, answer)) {
        answer->index_field = WEB_INDEX;
        answer->index = read.index;
        catalog_json(web->agent, &asked->query, &body);
        web_give(answer, 200, &body);
    }
}

void web_services(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct hearsay_store_stats stats;
    struct asked_services asked;
    const char *error = read_request(request, &asked);
    hearsay_get_store_stats(web->agent->node, &stats);
    if (!stats.is_on) {
        web_complain(answer, 501, "the store of this agent is off, and services are kept there: start it with --store"
                                  " (package: \"store\": true in /etc/hearsay/settings.json)");
    } else if (error != NULL) {
        web_complain(answer, 400, error);
    } else if (asked.is_stream) {
        web_follow(web, request, TALK_SERVICES, web_topic(ABOUT_SERVICE, asked.query.name), answer);
        if (answer->is_stream) {
            struct web_talk *talk = *request->memory;
            text_put(&talk->prefix, asked.query.name.data, asked.query.name.size);
            text_put(&talk->after, asked.query.tag.data, asked.query.tag.size);
            text_put(&talk->node, asked.query.node.data, asked.query.node.size);
            talk->is_unhealthy_only = asked.query.is_unhealthy_only;
            talk->is_healthy_only = asked.query.is_healthy_only;
            talk->is_listing = true;
        }
    } else {
        answer_services(web, request, &asked, answer);
    }
}

bool web_services_next(struct web *web, struct web_talk *talk)
{
    struct catalog_query query = {.name = bytes_of(talk->prefix.data, talk->prefix.size),
                                  .tag = bytes_of(talk->after.data, talk->after.size),
                                  .node = text_bytes(&talk->node),
                                  .is_unhealthy_only = talk->is_unhealthy_only,
                                  .is_healthy_only = talk->is_healthy_only};
    uint64_t index = catalog_index(web->agent, query.name);
    uint64_t digest = !talk->is_listing && index == talk->number ? talk->digest : catalog_digest(web->agent, &query);
    talk->number = index;
    if (!talk->is_listing && digest == talk->digest) {
        return false;
    }
    talk->is_listing = false;
    talk->digest = digest;
    text_clear(&web->chunk);
    text_printf(&web->chunk, "id: %llu\ndata: ", (unsigned long long)index);
    size_t begun = web->chunk.size;
    catalog_json(web->agent, &query, &web->chunk);
    for (size_t i = begun; i < web->chunk.size; i++) { /* an event's data is one line */
        web->chunk.data[i] = web->chunk.data[i] == '\n' ? ' ' : web->chunk.data[i];
    }
    text_puts(&web->chunk, "\n\n");
    return true;
}
