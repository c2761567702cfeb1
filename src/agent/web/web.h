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

#define WEB_INDEX "x-hearsay-index"

/* What a request keeps from one try to the next, and a stream from one chunk to the next. */
struct web_talk {
    struct web_talk *next, **here; /* in its list of web->topics */
    struct http_talk *request;
    uint64_t topic;
    enum talk_kind { TALK_EVENTS, TALK_CHANGES, TALK_SERVICES, TALK_WAIT, TALK_WISH } kind;
    uint64_t number;               /* of the last event or change that was told, or looked at */
    uint64_t digest;               /* of the result that the client has */
    struct text prefix, after;     /* TALK_CHANGES: which keys; of the last one listed. TALK_SERVICES: name and tag */
    struct text node;              /* TALK_SERVICES */
    bool is_unhealthy_only;
    bool is_resumed, is_listing, is_reset, is_healthy_only;
    bool is_caught_up;             /* TALK_CHANGES: none of its keys has changed up to web->change */
    bool is_done, is_ok;           /* TALK_WISH: the node or the disk has reported */
    uint32_t copies;
    uint64_t hlc, origin;
    char error[128];
};

/* An API at an address of its own. Its functions get the struct web_listener as their context. */
struct web_api {
    const char *title;
    const char *address; /* NULL = it is off */
    uint16_t default_port;
    void (*answer)(void *context, const struct http_request *request, struct http_answer *answer);
    bool (*refuse)(void *context, const struct http_request *request, struct http_answer *answer);
};

struct web_listener {
    struct web *web;
    struct web_listener *next;
    struct http *http; /* NULL = it is off */
    struct hearsay_address bound;
    struct certificate certificate;
};

struct web {
    struct agent *agent;
    const struct http_module *module;
    struct web_listener own, *listeners; /* our own API; all that were opened */
    struct backlog backlog;
    struct timeline timeline;
    struct text chunk; /* of a stream */
    struct web_talk **topics;       /* hash table */
    struct web_result *results;     /* hash table: what reads were answered lately */
    uint32_t waiting, waiting_most; /* talks that wait for what may never come */
    uint64_t change;                /* the last one of the store that has woken its readers */
    uint64_t epoch;    /* tells this life's event numbers from a former life's */
};

/* Checks settings, module and certificate without listening. */
bool web_check(const struct config *config, char *error, size_t size);
/* Loads the module and listens, if an address is set. */
bool web_open(struct web *web, struct agent *agent, char *error, size_t size);
/* The same two for another API, after web_open. It has the same tokens and certificate, and closes with web_close. */
bool web_check_api(const struct config *config, const struct web_api *api, char *error, size_t size);
bool web_serve(struct web *web, struct web_listener *listener, const struct web_api *api, char *error, size_t size);
/* The token in the header Authorization, or "". */
const char *web_bearer(const struct http_request *request);
/* Checks token, host and origin. is_open: it needs no token. True: answer has been filled in. */
bool web_refuses_client(const struct web *web, const struct http_request *request, const char *token, bool is_open, struct http_answer *answer);
/* web_news.c: registers for the events that streams and waiting requests need. */
void web_listen(struct web *web);
void web_close(struct web *web);
void web_deinit(struct web *web);

/* An answer of JSON, which takes the body; and one that says what is wrong, as plain text if answer->type is set. */
void web_give(struct http_answer *answer, int status, struct text *body);
void web_complain(struct http_answer *answer, int status, const char *what);
/* The value of a parameter of the query: "" if it has none, NULL if it is absent. */
const char *web_parameter(const struct http_request *request, const char *name);

/* ---- web_talk.c: each request that waits has one topic, and news wakes only the requests of its topic ---- */

enum web_subject {
    ABOUT_AGENT,   /* AGENT_CHANGED */
    ABOUT_EVENTS,  /* the backlog */
    ABOUT_KEY,     /* this key */
    ABOUT_PREFIX,  /* all keys that begin so */
    ABOUT_SERVICE, /* this name; "" = all services and members */
    ABOUT_WRITE,   /* the bytes of a ticket */
};
uint64_t web_topic(enum web_subject subject, struct hearsay_bytes name);
/* Iterates over the talks of a topic. Start with NULL. */
struct web_talk *web_next_talk(const struct web *web, uint64_t topic, const struct web_talk *previous);
void web_wake(struct web *web, uint64_t topic);
/* Wakes the readers of the keys that have changed since the last call. */
void web_wake_keys(struct web *web);
/* Memory for this request. NULL, and an answer that says so, when too many wait already. */
struct web_talk *web_talk_about(struct web *web, const struct http_request *request, enum talk_kind kind, uint64_t topic,
                                struct http_answer *answer);
/* The same for ABOUT_AGENT. */
struct web_talk *web_talk(struct web *web, const struct http_request *request, enum talk_kind kind, struct http_answer *answer);
/* The request or stream with this memory is over. context is a struct web_listener. */
void web_forget(void *context, void *memory);
/* Begins a stream, unless too many are open; is_resumed when the reader says where it was. */
void web_follow(struct web *web, const struct http_request *request, enum talk_kind kind, uint64_t topic, struct http_answer *answer);

/* ---- web_read.c: blocking reads ---- */

#define WEB_WAIT_MS 300000 /* Consul's, if the request says nothing */
#define WEB_WAIT_MOST_MS 600000

struct web_read {
    uint64_t asked; /* the client's index; 0 = it does not wait */
    uint64_t index; /* ours; it changes whenever the result does, and perhaps more often */
    int64_t wait_ms;
    enum web_subject subject;
    struct hearsay_bytes name;
    uint64_t (*digest)(void *context); /* of the result, without times and distances */
    void *context;
};
/* True if the request waits, or was refused because too many do. Otherwise the caller answers, with read->index. */
bool web_read_waits(struct web *web, const struct http_request *request, const struct web_read *read, struct http_answer *answer);
uint64_t web_newest_change(const struct web *web);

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
/* The status for a write that the node refuses. */
int web_kv_status(hearsay_err err);
/* Makes the request wait for HEARSAY_PUT_DONE, which fills in the talk. */
struct web_talk *web_kv_await(struct web *web, const struct http_request *request, uint32_t ticket);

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

#endif
