/* SPDX-License-Identifier: MIT
 *
 * See web.h: the way of a request to its route, for both APIs. A browser's page from elsewhere must not steer or read an agent on
 * loopback. So without a token the Host must be an address (DNS rebinding brings a name), and a change must come from our own origin.
 */
#include "agent/web/web.h"

#include "agent/base/turn_clock.h"
#include "agent/config/secret.h"

#include <strings.h>

static bool is_token(const char *shown, const char *token)
{
    return token != NULL && secret_equal(token, bytes_of_string(shown));
}

static uint64_t hash_token(const char *token)
{
    return token == NULL ? 0 : bytes_hash(bytes_of_string(token), 0) | 1;
}

bool router_knows_token(const struct config *c, uint64_t token)
{
    return token == 0 || token == hash_token(c->http_token) || token == hash_token(c->http_read_token);
}

static bool is_reading(const struct http_request *request)
{
    return strcmp(request->method, "GET") == 0 || strcmp(request->method, "HEAD") == 0;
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

static const char *find_token(const struct call *call)
{
    static const char scheme[] = "Bearer ";
    const struct http_request *request = call->request;
    if (call->listener->api.is_consul && call_argument(call, "token") != NULL) {
        return call_argument(call, "token");
    }
    if (call->listener->api.is_consul && request->consul_token[0] != '\0') {
        return request->consul_token;
    }
    return strncasecmp(request->authorization, scheme, sizeof scheme - 1) == 0 ? request->authorization + sizeof scheme - 1 : "";
}

/* is_known: a route has this method. If none has, a reader hears that first. False after an answer. */
static bool admits_client(struct call *call, bool is_open, bool is_known)
{
    const struct config *c = call->agent->config;
    const struct http_request *request = call->request;
    const char *token = find_token(call);
    bool may_write = !web_wants_token(c) || is_token(token, c->http_token);
    if (!is_open && !may_write && !is_token(token, c->http_read_token)) {
        call_fail(call, call->listener->api.is_consul ? 403 : 401,
                  "a token is required: send the header Authorization: Bearer TOKEN (package: /etc/hearsay/http.token)");
    } else if (!web_wants_token(c) && !is_address(request->host)) {
        call_fail(call, 403, "without a token, name this agent by its address, not by a host name");
    } else if (!is_reading(request) && !is_own_origin(request)) {
        call_fail(call, 403, "requests from pages of other origins may not change anything");
    } else if (!is_reading(request) && !may_write && (is_known || call->listener->api.is_consul)) {
        call_fail(call, 403, "this token may only read: send the token of --http-token (package: /etc/hearsay/http.token)");
    } else {
        call->token = hash_token(may_write ? c->http_token : c->http_read_token);
        return true;
    }
    return false;
}

/* The route for this path and method. If there is none, *other is the last one with this path, or NULL. */
static const struct route *find_route(struct call *call, const struct route **other)
{
    const char *path = call->request->path, *method = is_reading(call->request) ? "GET" : call->request->method;
    *other = NULL;
    for (const struct route *route = call->listener->api.routes; route->path != NULL; route++) {
        size_t size = strlen(route->path);
        if (strncmp(path, route->path, size) != 0 || (route->path[size - 1] != '/' && path[size] != '\0')) {
            continue;
        }
        if (*other != NULL && strcmp((*other)->path, route->path) != 0) {
            break; /* a shorter path */
        }
        *other = route;
        call->name = path + size;
        if (strcmp(method, route->method) == 0) {
            return route;
        }
    }
    return NULL;
}

/* NULL after an answer. */
static const struct route *admit(struct call *call, void *context, const struct http_request *request, struct http_answer *answer)
{
    struct web_listener *listener = context;
    *call = (struct call){.listener = listener, .web = listener->web, .agent = listener->web->agent, .request = request, .answer = answer};
    if (listener->api.tidy_path != NULL) {
        listener->api.tidy_path(call);
    }
    const struct route *other, *route = find_route(call, &other);
    if (!admits_client(call, other != NULL && other->kind == ROUTE_OPEN, route != NULL)) {
        return NULL;
    }
    if (route == NULL) {
        listener->api.refuse_route(call, other);
    }
    return route;
}

bool router_refuse(void *context, const struct http_request *request, struct http_answer *answer)
{
    struct call call;
    return admit(&call, context, request, answer) == NULL;
}

/* False after an answer. */
static bool knows_parameters(struct call *call, const struct route *route)
{
    const struct web_api *api = &call->listener->api;
    const char *given;
    for (size_t i = 0; route->parameters != NULL && (given = call_parameter_at(call, i)) != NULL; i++) {
        if (!lists_has_name(route->parameters, bytes_of(given, strcspn(given, "="))) && !api->tolerates(call, route, given)) {
            return false;
        }
    }
    if (call->request->condition != NULL && !is_reading(call->request)) { /* not 412: a client would read and try again for ever */
        call_fail(call, 400,
                  "%s is not supported, and nothing was changed: the agents' stores are equal only eventually, so a write cannot depend on "
                  "the present value; send the whole request without this header",
                  call->request->condition);
        return false;
    }
    return api->read_options == NULL || api->read_options(call, route);
}

void router_answer(void *context, const struct http_request *request, struct http_answer *answer)
{
    uint64_t begun = turn_clock();
    struct call call;
    const struct route *route = admit(&call, context, request, answer);
    if (route != NULL && !call_collect(&call) && knows_parameters(&call, route)) {
        route->answer(&call);
        (void)call_collect(&call);
    }
    text_deinit(&call.body);
    turn_clock_check(begun);
}
