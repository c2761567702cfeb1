/* SPDX-License-Identifier: MIT
 *
 * See web.h. A browser's page from elsewhere must not steer or read an agent on loopback: without a token the Host must be an address (DNS
 * rebinding brings a name), and what changes something must come from our own origin.
 */
#include "agent/web/web.h"

#include "agent/base/places.h"
#include "agent/base/turn_clock.h"
#include "agent/config/secret.h"
#include "agent/log/eventlog.h"
#include "agent/log/log.h"
#include "agent/peers/vitals.h"
#include "common/address.h"

#include "core/base/bytes.h"

#include <dlfcn.h>
#include <inttypes.h>
#include <strings.h>
#include <sys/resource.h>
#include <unistd.h>

#define HTTP_PORT 7380
#define CONNECTIONS 8448u /* of each listener, if there are descriptors */
#define SHORT_REQUESTS 256u /* connections that requests which wait cannot take */
#define MODULE "hearsay-http.so"

/* ---- who may ask ---------------------------------------------------------------------------------------------------------------- */

const char *web_bearer(const struct http_request *request)
{
    static const char scheme[] = "Bearer ";
    return strncasecmp(request->authorization, scheme, sizeof scheme - 1) == 0 ? request->authorization + sizeof scheme - 1 : "";
}

static bool is_token(const char *shown, const char *token)
{
    return token != NULL && secret_equal(token, bytes_of_string(shown));
}

static bool is_reading(const struct http_request *request)
{
    return strcmp(request->method, "GET") == 0 || strcmp(request->method, "HEAD") == 0;
}

static bool wants_token(const struct config *c)
{
    return c->http_token != NULL || c->http_read_token != NULL;
}

static bool is_address(const char *host)
{
    struct hearsay_address address;
    return host[0] == '\0' || strcmp(host, "localhost") == 0 || strncmp(host, "localhost:", 10) == 0 ||
           hearsay_address_parse(host, 80, &address);
}

static bool is_own_origin(const struct http_request *request)
{
    const char *origin = request->origin, *slashes = strstr(origin, "://");
    return origin[0] == '\0' || (slashes != NULL && strcmp(slashes + 3, request->host) == 0);
}

/* ---- streams, and those who wait ------------------------------------------------------------------------------------------------ */

/* ids are EPOCH-NUMBER; of another life's epoch everything that is kept is told. */
static void answer_events(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    unsigned long long epoch = 0, number = 0;
    const char *from = request->last_event_id;
    for (size_t i = 0; i < HTTP_ARGUMENTS && request->arguments[i] != NULL && from[0] == '\0'; i++) {
        if (strncmp(request->arguments[i], "since=", 6) == 0) {
            from = request->arguments[i] + 6;
        }
    }
    web_follow(web, request, TALK_EVENTS, web_topic(ABOUT_EVENTS, bytes_of(NULL, 0)), answer);
    if (!answer->is_stream) {
        return;
    }
    struct web_talk *talk = *request->memory;
    talk->number = web->backlog.newest;
    if (from[0] != '\0') {
        bool is_ours = sscanf(from, "%llu-%llu", &epoch, &number) == 2 && epoch == web->epoch && number <= web->backlog.newest;
        talk->number = is_ours ? number : 0;
    }
}

static void answer_file(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    const char *path = strcmp(request->path, "/ui/") == 0 ? "/ui/index.html" : request->path;
    if (strcmp(path, "/") == 0 || strcmp(path, "/ui") == 0) { /* who types an address means the page */
        *answer = (struct http_answer){.status = 302, .location = "ui/"};
        return;
    }
    const struct http_file *file = web->module->file(path);
    if (file == NULL) {
        web_complain(answer, 404, "no such path; /openapi.json lists all paths, and /ui/ is the web page");
        return;
    }
    answer->status = 200;
    answer->type = file->type;
    answer->bytes = file->bytes;
    answer->size = file->size;
    answer->cache = "no-cache";
}

/* ---- routes --------------------------------------------------------------------------------------------------------------------- */

static const struct route {
    const char *path; /* with a '/' at its end: everything below */
    bool is_open;     /* without a token, for orchestrators and the page itself */
    bool is_writable; /* by PUT and DELETE */
    void (*answer)(struct web *web, const struct http_request *request, struct http_answer *answer);
    const char *parameter; /* the only one that it takes, or ""; NULL = it checks them itself, or must tolerate any */
} routes[] = {
    {"/healthz", true, false, web_answer_health, NULL},
    {"/readyz", true, false, web_answer_ready, NULL},
    {"/metrics", false, false, web_answer_metrics, NULL},
    {"/v1/members", false, false, web_answer_members, "health"},
    {"/v1/problems", false, false, web_answer_problems, NULL},
    {"/v1/status", false, false, web_answer_status, ""},
    {"/v1/store", false, false, web_answer_store, ""},
    {"/v1/why/", false, false, web_answer_why, "ask"},
    {"/v1/spread", false, false, web_spread, ""},
    {"/v1/spread/", false, false, web_spread, NULL},
    {"/v1/kv/", false, true, web_kv, NULL},
    {"/v1/services", false, false, web_services, NULL},
    {"/v1/services/", false, false, web_services, NULL},
    {"/v1/events", false, false, answer_events, "since"},
    {"/v1/timeline", false, false, web_timeline, "since"},
    {"/v1/timeline/earlier", false, false, web_timeline_earlier, ""},
    {"/openapi.json", true, false, answer_file, NULL},
    {"/ui/", true, false, answer_file, NULL},
    {"/", true, false, answer_file, NULL},
};

static const struct route *find_route(const char *path)
{
    const struct route *route = routes;
    for (;; route++) { /* the last one takes everything */
        size_t length = strlen(route->path);
        if (strcmp(path, route->path) == 0 || (route->path[length - 1] == '/' && strncmp(path, route->path, length) == 0)) {
            return route;
        }
    }
}

bool web_refuses_client(const struct web *web, const struct http_request *request, const char *token, bool is_open, struct http_answer *answer)
{
    const struct config *c = web->agent->config;
    bool may_write = !wants_token(c) || is_token(token, c->http_token);
    if (!is_open && !may_write && !is_token(token, c->http_read_token)) {
        web_complain(answer, 401, "a token is required: send the header Authorization: Bearer TOKEN (package: /etc/hearsay/http.token)");
    } else if (!wants_token(c) && !is_address(request->host)) {
        web_complain(answer, 403, "without a token, name this agent by its address, not by a host name");
    } else if (!is_reading(request) && !is_own_origin(request)) {
        web_complain(answer, 403, "requests from pages of other origins may not change anything");
    } else if (!is_reading(request) && !is_open && !may_write) {
        web_complain(answer, 403, "this token may only read: send the token of --http-token (package: /etc/hearsay/http.token)");
    } else {
        return false;
    }
    return true;
}

static bool refuse_request(void *context, const struct http_request *request, struct http_answer *answer)
{
    const struct route *route = find_route(request->path);
    bool is_writing = strcmp(request->method, "PUT") == 0 || strcmp(request->method, "DELETE") == 0;
    bool is_allowed = is_reading(request) || (is_writing && route->is_writable);
    const struct web *web = ((struct web_listener *)context)->web;
    bool is_reader = !is_allowed && is_token(web_bearer(request), web->agent->config->http_read_token); /* it hears of the method first */
    if (web_refuses_client(web, request, web_bearer(request), route->is_open || is_reader, answer)) {
        return true;
    }
    if (!is_allowed) {
        answer->allow = route->is_writable ? "GET, HEAD, PUT, DELETE" : "GET, HEAD";
        web_complain(answer, 405, route->is_writable ? "use GET, PUT or DELETE" : "this path is read-only: use GET");
    }
    return !is_allowed;
}

/* A client that sends index or wait would ask in a loop, so it is refused. Earlier releases ignored all other parameters. */
static bool refuse_parameters(const struct route *route, const struct http_request *request, struct http_answer *answer)
{
    static const char *const ignored[] = {"x-hearsay-warning", "unknown parameters were ignored", NULL};
    for (size_t i = 0; route->parameter != NULL && i < HTTP_ARGUMENTS && request->arguments[i] != NULL; i++) {
        char name[64], error[300];
        snprintf(name, sizeof name, "%.*s", (int)strcspn(request->arguments[i], "="), request->arguments[i]);
        if (strcmp(name, "index") == 0 || strcmp(name, "wait") == 0) {
            snprintf(error, sizeof error, "unknown parameter '%s': %s cannot wait for a change, so follow /v1/events instead", name, route->path);
            web_complain(answer, 400, error);
            return true;
        }
        if (strcmp(name, route->parameter) != 0) {
            answer->fields = ignored;
        }
    }
    return false;
}

static void answer_request(void *context, const struct http_request *request, struct http_answer *answer)
{
    uint64_t begun = turn_clock();
    if (!refuse_request(context, request, answer) && !refuse_parameters(find_route(request->path), request, answer)) {
        find_route(request->path)->answer(((struct web_listener *)context)->web, request, answer);
    }
    turn_clock_check(begun);
}

static bool next_line(struct web *web, struct web_talk *talk)
{
    uint64_t lost;
    const char *line = backlog_next(&web->backlog, &talk->number, &lost);
    if (line == NULL) {
        return false;
    }
    text_clear(&web->chunk);
    if (lost > 0) {
        text_puts(&web->chunk, "event: lost\ndata: ");
        json_line(&web->chunk, FIELDS(field_uint("lost", lost)));
        text_puts(&web->chunk, "\n");
    }
    text_printf(&web->chunk, "id: %llu-%llu\ndata: ", (unsigned long long)web->epoch, (unsigned long long)talk->number);
    text_puts(&web->chunk, line);
    text_puts(&web->chunk, "\n\n");
    return true;
}

static bool next_event(void *context, void *memory, struct hearsay_bytes *bytes)
{
    struct web *web = ((struct web_listener *)context)->web;
    struct web_talk *talk = memory;
    uint64_t begun = turn_clock();
    text_shrink(&web->chunk);
    bool is_any = (talk->kind == TALK_CHANGES ? web_kv_next : talk->kind == TALK_SERVICES ? web_services_next : next_line)(web, talk);
    *bytes = (struct hearsay_bytes){(const uint8_t *)web->chunk.data, is_any ? web->chunk.size : 0};
    turn_clock_check(begun);
    return is_any;
}

/* ---- life ----------------------------------------------------------------------------------------------------------------------- */

/* The module of the build tree beside the program, or the installed one. */
static const struct http_module *load(char *error, size_t size)
{
    char path[4096];
    ssize_t length = readlink("/proc/self/exe", path, sizeof path - 64);
    path[length < 0 ? 0 : length] = '\0';
    char *slash = strrchr(path, '/');
    void *library = NULL;
    if (slash != NULL) {
        strcpy(slash, "/src/agent/http/" MODULE);
        library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    }
    library = library != NULL ? library : dlopen(HEARSAY_MODULES "/" MODULE, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) {
        snprintf(error, size, "HTTP needs a module that cannot be loaded (%s): install the package hearsay-http,"
                              " or leave --http-addr (\"http_addr\") and --consul-addr out",
                 dlerror());
        return NULL;
    }
    const struct http_module *module = dlsym(library, HTTP_MODULE_SYMBOL);
    if (module == NULL || module->door != HTTP_DOOR) {
        snprintf(error, size, "the HTTP module is of another version than this agent: install both from one release");
        return NULL;
    }
    return module;
}

static bool check(const struct config *c, const struct web_api *api, struct hearsay_address *address, char *error, size_t size)
{
    if (!address_listen(api->address, "", api->default_port, address)) {
        const char *fault = address_fault(api->address);
        snprintf(error, size, "cannot serve %s at '%s': %s", api->title, api->address,
                 fault != NULL ? fault : "it must be a numeric address, such as 127.0.0.1:7380");
    } else if ((c->http_tls_cert == NULL) != (c->http_tls_key == NULL)) {
        snprintf(error, size, "TLS needs both a certificate and a key: give --http-tls-cert and --http-tls-key"
                              " (package: /etc/hearsay/http.crt and http.key)");
    } else if (!address_is_loopback(address) && !wants_token(c) && c->http_tls_cert == NULL) {
        snprintf(error, size, "%s at %s would answer anybody who can reach it: set a token with --http-token @FILE"
                              " (package: /etc/hearsay/http.token), or use a loopback address", api->title, api->address);
    } else if (c->http_token != NULL && c->http_read_token != NULL && strcmp(c->http_token, c->http_read_token) == 0) {
        snprintf(error, size, "the HTTP token for reading equals the one for writing: make another with `hearsay keygen`");
    } else {
        return true;
    }
    return false;
}

bool web_check_api(const struct config *c, const struct web_api *api, char *error, size_t size)
{
    struct hearsay_address address;
    if (api->address == NULL) {
        return true;
    }
    const struct http_module *module = check(c, api, &address, error, size) ? load(error, size) : NULL;
    if (module == NULL || c->http_tls_cert == NULL) {
        return module != NULL;
    }
    struct tls_pair *pair = module->read_pair(c->http_tls_cert, c->http_tls_key, error, size);
    bool is_read = pair != NULL;
    module->use_pair(NULL, pair);
    return is_read;
}

static struct web_api own_api(const struct config *c)
{
    return (struct web_api){"HTTP", c->http_addr, HTTP_PORT, answer_request, refuse_request};
}

bool web_check(const struct config *c, char *error, size_t size)
{
    struct web_api api = own_api(c);
    return web_check_api(c, &api, error, size);
}

/* Raises the limit of open files. The rest of the agent keeps as many as each listener gets. */
static unsigned reserve_connections(unsigned listeners)
{
    struct rlimit limit = {1024, 1024};
    rlim_t wanted = (rlim_t)CONNECTIONS * (listeners + 1);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < wanted) {
        limit.rlim_cur = wanted < limit.rlim_max ? wanted : limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
        (void)getrlimit(RLIMIT_NOFILE, &limit);
    }
    return limit.rlim_cur < wanted ? (unsigned)(limit.rlim_cur / (listeners + 1)) : CONNECTIONS;
}

bool web_serve(struct web *web, struct web_listener *listener, const struct web_api *api, char *error, size_t size)
{
    const struct config *c = web->agent->config;
    char ip[46];
    int port;
    if (api->address == NULL) {
        return true;
    }
    if (!check(c, api, &listener->bound, error, size) || (web->module = load(error, size)) == NULL) {
        return false;
    }
    address_host_text(&listener->bound, ip);
    unsigned connections = reserve_connections((unsigned)(c->http_addr != NULL) + (c->consul_addr != NULL));
    web->waiting_most = connections > 2 * SHORT_REQUESTS ? connections - SHORT_REQUESTS : connections / 2;
    struct http_host host = {.loop = web->agent->loop,
                             .connections = connections,
                             .address = ip,
                             .port = listener->bound.port,
                             .certificate = c->http_tls_cert,
                             .key = c->http_tls_key,
                             .context = listener,
                             .complain = web_complain,
                             .answer = api->answer,
                             .refuse = api->refuse,
                             .next_event = next_event,
                             .forget = web_forget};
    listener->http = web->module->open(&host, &port, error, size);
    if (listener->http == NULL) {
        return false;
    }
    listener->web = web;
    listener->bound.port = (uint16_t)port;
    if (c->http_tls_cert != NULL) {
        certificate_open(&listener->certificate, web->agent, web->module, listener->http);
    }
    if (web->listeners == NULL) {
        web_listen(web);
    }
    listener->next = web->listeners;
    web->listeners = listener;
    return true;
}

bool web_open(struct web *web, struct agent *agent, char *error, size_t size)
{
    struct web_api api = own_api(agent->config);
    *web = (struct web){.agent = agent, .epoch = agent_unix_ms(agent)};
    timeline_open(&web->timeline, agent); /* without HTTP too: other members ask for it */
    return web_serve(web, &web->own, &api, error, size);
}

void web_close(struct web *web)
{
    for (struct web_listener *listener = web->listeners; listener != NULL && listener->http != NULL; listener = listener->next) {
        certificate_close(&listener->certificate);
        web->module->close(listener->http);
        listener->http = NULL;
    }
}

void web_deinit(struct web *web)
{
    for (struct web_listener *listener = web->listeners; listener != NULL; listener = listener->next) {
        certificate_deinit(&listener->certificate);
    }
    backlog_deinit(&web->backlog);
    timeline_deinit(&web->timeline);
    text_deinit(&web->chunk);
    free(web->topics);
    free(web->results);
    web->topics = NULL;
}
