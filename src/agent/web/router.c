/* SPDX-License-Identifier: MIT
 *
 * See web.h: the way of a request to its route, for both APIs.
 */
#include "agent/web/web.h"

#include "agent/base/turn_clock.h"

/* The route for this path and method. If there is none, *other is the last one with this path, or NULL. */
static const struct route *find_route(struct call *call, const struct route **other)
{
    const char *path = call->request->path, *method = call_is_reading(call) ? "GET" : call->request->method;
    *other = NULL;
    for (const struct route *route = call->listener->api.routes; route->path != NULL; route++) {
        if (route->kind == ROUTE_COMMAND && call->agent->config->has_http_commands <= 0) {
            continue;
        }

        size_t size = strlen(route->path);
        bool matches = strncmp(path, route->path, size) == 0 && (route->path[size - 1] == '/' || path[size] == '\0');
        if (!matches) {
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
    if (!access_admits(call, route, other != NULL && other->kind == ROUTE_OPEN)) {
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
    for (size_t i = 0; route->parameters != NULL; i++) {
        const char *given = call_parameter_at(call, i);
        if (given == NULL) {
            break;
        }

        if (!lists_has_name(route->parameters, bytes_of(given, strcspn(given, "="))) && !api->tolerates(call, route, given)) {
            return false;
        }
    }

    if (call->request->condition != NULL && !call_is_reading(call)) { /* not 412: a client would read and try again for ever */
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
