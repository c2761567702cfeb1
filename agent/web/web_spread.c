/* SPDX-License-Identifier: MIT
 *
 * /v1/spread lists the user events that this node remembers; /v1/spread/NAME asks the cluster how one of them spread, and waits for what it
 * says.
 */
#include "agent/rpc/spreads.h"
#include "agent/web/web.h"
#include "base/bytes.h"

#include <inttypes.h>

#define LISTED_MOST 100u

static const char *how_word(enum hearsay_heard how)
{
    static const char *const words[] = {"ours", "rumour", "exchange"};
    return words[how];
}

/* The newest first. */
static void answer_list(struct web *web, struct http_answer *answer)
{
    const struct agent *agent = web->agent;
    struct hearsay_hearing h, last[LISTED_MOST];
    size_t count = 0;
    uint64_t unix_ms = agent_unix_ms(agent);
    for (uint64_t position = 0; hearsay_next_hearing(agent->node, &position, &h);) {
        last[count++ % LISTED_MOST] = h;
    }
    struct text body = {0};
    text_puts(&body, "[");
    for (size_t i = 0; i < count && i < LISTED_MOST; i++) {
        const struct hearsay_hearing *one = &last[(count - 1 - i) % LISTED_MOST];
        const char *from = hearsay_name_at(agent->node, &one->from);
        text_puts(&body, i == 0 ? "\n{\"name\":" : ",\n{\"name\":");
        text_json(&body, one->name);
        text_printf(&body, ",\"ltime\":%" PRIu64 ",\"heard_ms\":%" PRIu64 ",\"how\":\"%s\",\"from\":", one->ltime,
                    unix_ms - agent_ago_ms(agent, one->at_us), how_word(one->how));
        from == NULL ? text_puts(&body, "null") : text_json_c(&body, from);
        text_puts(&body, "}");
    }
    text_puts(&body, "\n]\n");
    web_give(answer, 200, &body);
}

static void put_ms(struct text *out, const char *key, int64_t us)
{
    text_printf(out, ",\"%s\":", key);
    us < 0 ? text_puts(out, "null") : text_printf(out, "%.3f", (double)us / 1000);
}

static void put_node(struct text *out, const struct spread_node *n)
{
    text_puts(out, "{\"name\":");
    text_json_c(out, n->name);
    put_ms(out, "after_ms", n->after_us);
    n->hops == SPREAD_NO_HOPS ? text_puts(out, ",\"hops\":null") : text_printf(out, ",\"hops\":%" PRIu32, n->hops);
    text_printf(out, ",\"how\":\"%s\",\"from\":", how_word(n->how));
    n->from == NULL ? text_puts(out, "null") : text_json_c(out, n->from);
    text_puts(out, "}");
}

static void answer_one(const struct spreading *s, struct http_answer *answer)
{
    const struct spread *spread = &s->spread;
    struct text body = {0};
    text_puts(&body, "{\"name\":");
    text_json(&body, bytes_of(s->name, s->name_size));
    text_printf(&body, ",\"ltime\":%" PRIu64 ",\"began_ms\":%" PRIu64 ",\"origin\":", s->ltime, s->began_ms);
    spread->has_origin ? text_json_c(&body, spread->nodes[0].name) : text_puts(&body, "null");
    text_printf(&body, ",\"members\":%" PRIu32 ",\"answered\":%" PRIu32 ",\"heard\":%zu,\"hops\":%" PRIu32, s->members, spread->answered,
                spread->count, spread->hops);
    put_ms(&body, "half_ms", spread->half_us);
    put_ms(&body, "most_ms", spread->most_us);
    put_ms(&body, "all_ms", spread->all_us);
    put_ms(&body, "moved_ms", spread->moved_us);
    text_puts(&body, ",\n\"nodes\":[");
    for (size_t i = 0; i < spread->count; i++) {
        text_puts(&body, i == 0 ? "\n" : ",\n");
        put_node(&body, &spread->nodes[i]);
    }
    text_puts(&body, "\n]}\n");
    web_give(answer, 200, &body);
}

static bool read_ltime(const struct http_request *request, uint64_t *ltime)
{
    *ltime = 0;
    for (size_t i = 0; i < HTTP_ARGUMENTS && request->arguments[i] != NULL; i++) {
        bool is_it = strncmp(request->arguments[i], "ltime=", 6) == 0;
        const char *digits = request->arguments[i] + (is_it ? 6 : 0);
        size_t length = strspn(digits, "0123456789");
        if (!is_it || length == 0 || length > 19 || digits[length] != '\0') {
            return false;
        }
        *ltime = strtoull(digits, NULL, 10);
    }
    return true;
}

void web_spread(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    const char *name = request->path + strlen("/v1/spread"), *error = NULL;
    int status;
    uint64_t ltime;
    if (*name == '\0' || strcmp(name, "/") == 0) {
        answer_list(web, answer);
        return;
    }
    if (!read_ltime(request, &ltime)) {
        web_complain(answer, 400, "the only parameter is ltime=NUMBER; it selects one of several events with this name");
        return;
    }
    const struct spreading *s = spreads_want(web->agent, bytes_of_string(name + 1), ltime, &error, &status);
    if (s == NULL) {
        web_complain(answer, status, error);
    } else if (s->is_over) {
        answer_one(s, answer);
    } else if (request->is_last_try) {
        web_complain(answer, 504, "the cluster did not answer in time");
    } else if (*request->memory != NULL || web_talk(web, request, TALK_WAIT, answer) != NULL) {
        answer->wait_ms = SPREADS_WAIT_MS + 1000;
    }
}
