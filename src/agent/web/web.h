/* SPDX-License-Identifier: MIT
 *
 * HTTP for programs, browsers and orchestrators: which path is answered by what, and who may ask. Sockets belong to the module that is loaded
 * for it (src/agent/http/http.h). On loopback anybody of this machine may ask; elsewhere a token or TLS is demanded, or nothing is opened.
 */
#ifndef HEARSAY_AGENT_WEB_H
#define HEARSAY_AGENT_WEB_H

#include "agent/agent.h"
#include "agent/config/config.h"
#include "agent/web/backlog.h"
#include "agent/web/certificate.h"
#include "agent/web/timeline.h"

#include "agent/http/http.h"
#include "common/rpc/switch.h"
#include "common/rpc/json.h"

/* What a request keeps from one try to the next, and a stream from one chunk to the next. */
struct web_talk {
    struct web_talk *next, **here; /* in web->talks */
    enum { TALK_EVENTS, TALK_CHANGES, TALK_SERVICES, TALK_WAIT, TALK_WISH } kind;
    uint64_t number;               /* of the last event or change that was told, or looked at */
    struct text prefix, after;     /* TALK_CHANGES: which keys; of the last one listed. TALK_SERVICES: name and tag */
    struct text node;              /* TALK_SERVICES */
    bool is_unhealthy_only;
    bool is_resumed, is_listing, is_reset, is_healthy_only;
    bool is_done, is_ok;           /* TALK_WISH: the node has reported */
    uint32_t ticket, copies;
    uint64_t hlc, origin;
    char error[128];
};

struct web {
    struct agent *agent;
    const struct http_module *module;
    struct http *http; /* NULL = HTTP is off */
    struct backlog backlog;
    struct timeline timeline;
    struct text chunk; /* of a stream */
    struct web_talk *talks;
    uint32_t waiting;  /* talks that wait for what may never come */
    uint64_t epoch;    /* tells this life's event numbers from a former life's */
    struct hearsay_address bound;
    struct certificate certificate;
};

/* Checks settings, module and certificate without listening. */
bool web_check(const struct config *config, char *error, size_t size);
/* Loads the module and listens, if an address is set. */
bool web_open(struct web *web, struct agent *agent, char *error, size_t size);
/* web_news.c: registers for the events that streams and waiting requests need. */
void web_listen(struct web *web);
/* Does a request wait for what the event says: that its write is done, or that an entry changed? */
bool web_waits_for(struct web *web, const struct hearsay_event *event);
void web_close(struct web *web);
void web_deinit(struct web *web);

/* An answer of JSON, which takes the body; and one that says what is wrong. */
void web_give(struct http_answer *answer, int status, struct text *body);
void web_complain(struct http_answer *answer, int status, const char *what);
/* Memory for this request. NULL, and an answer that says so, when too many wait already. */
struct web_talk *web_talk(struct web *web, const struct http_request *request, int kind, struct http_answer *answer);
/* The request or stream with this memory is over. context is the struct web. */
void web_forget(void *context, void *memory);
/* Begins a stream, unless too many are open; is_resumed when the reader says where it was. */
void web_follow(struct web *web, const struct http_request *request, int kind, struct http_answer *answer);

/* ?watch, ?watch=true and ?watch=0; *is_on stays when value is something else, such as a letter that was meant as a key. */
static inline bool web_switch(const char *value, bool *is_on)
{
    bool is_letter = value[0] > '9' && value[1] == '\0', is_given;
    const char *word = strcmp(value, "yes") == 0 || strcmp(value, "on") == 0   ? "true"
                       : strcmp(value, "no") == 0 || strcmp(value, "off") == 0 ? "false"
                                                                               : value;
    bool is_read = !is_letter && switch_read(word[0] == '\0' ? NULL : word, &is_given);
    *is_on = is_read ? is_given : *is_on;
    return is_read;
}

/* web_kv.c: /v1/kv/, and the next chunk of a TALK_CHANGES into web->chunk. */
void web_kv(struct web *web, const struct http_request *request, struct http_answer *answer);
bool web_kv_next(struct web *web, struct web_talk *talk);

/* web_services.c: /v1/services, and the next chunk of a TALK_SERVICES. */
void web_services(struct web *web, const struct http_request *request, struct http_answer *answer);
bool web_services_next(struct web *web, struct web_talk *talk);

/* web_timeline.c: /v1/timeline and /v1/timeline/earlier. */
void web_timeline(struct web *web, const struct http_request *request, struct http_answer *answer);
void web_timeline_earlier(struct web *web, const struct http_request *request, struct http_answer *answer);

/* web_spread.c: /v1/spread. */
void web_spread(struct web *web, const struct http_request *request, struct http_answer *answer);

/* web_views.c: routes that only look. */
typedef void web_route(struct web *web, const struct http_request *request, struct http_answer *answer);
web_route web_answer_health, web_answer_ready, web_answer_problems, web_answer_metrics, web_answer_members, web_answer_status,
    web_answer_store, web_answer_why;
/* web_metrics.c: Prometheus' text format. accept: the request's, by which scrapers are known. */
void web_metrics(const struct agent *agent, const char *names, const char *accept, struct text *out);

#endif
