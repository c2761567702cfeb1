/* SPDX-License-Identifier: MIT
 *
 * See http.h: HTTP/1.1 by libmicrohttpd on the agent's own loop. Every connection has a time limit at every stage, bodies are bounded, and a
 * reader that is too slow for its stream is cut off. It decides nothing about content.
 */
#include "agent/base/acceptor.h"
#include "agent/http/files.h"
#include "agent/http/target.h"
#include "agent/http/tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONNECTIONS 256      /* beyond these the longest idle one has to go */
#define CONNECTIONS_HARD 384 /* going takes a turn of the loop */
#define SILENCE_MS 10000     /* a request must be complete by then */
#define HEARTBEAT_MS 15000
#define LISTENED_MS 10000    /* who waits for less need not be watched: he has his answer soon */
#define HEAD_MAX 16384
#define PATIENCE 10          /* seconds in which a reader must take something */

/* One connection, whether or not it ever asks. */
struct seat {
    struct seat *older, *newer;
    int fd;
    uint64_t since; /* it has asked for nothing */
    struct tls_pair *pair; /* held since it connected; NULL = no TLS */
    bool is_busy, is_going;
};

/* Hears when somebody who waits hangs up: libmicrohttpd does not look at him meanwhile. */
struct ear {
    uv_poll_t poll;
    struct conversation *c;
    int fd;
};

/* One request on its way. */
struct conversation {
    struct http *http;
    struct MHD_Connection *connection;
    struct conversation *next, **here; /* in http->waiting; then it is suspended */
    struct ear *ear;
    struct target target;
    const char *method;
    uint8_t *body;
    size_t body_size;
    struct http_answer answer;
    void *memory;        /* the agent's */
    uint64_t until;      /* it waits no longer; of a stream: the next heartbeat */
    char *chunk;         /* of a stream: what did not fit */
    size_t chunk_size, chunk_sent;
    bool is_known;       /* its head was looked at */
    bool is_target_bad, has_answer, is_gone;
    bool is_last;        /* what follows on this connection cannot be trusted */
};

struct http {
    struct http_host host;
    struct MHD_Daemon *daemon;
    struct acceptor *acceptor;
    struct tls_pair *pair; /* for new connections; NULL = no TLS */
    uv_poll_t poll;
    uv_timer_t timer;
    unsigned handles;
    struct conversation *waiting; /* streams included */
    struct seat *oldest, *newest;
    unsigned connections;
};

static void look_again(struct http *http, uint64_t in_ms);

/* ---- connections ---------------------------------------------------------------------------------------------------------- */

static void show_out(struct seat *seat)
{
    seat->is_going = true;
    shutdown(seat->fd, SHUT_RDWR);
}

static void take_seat(struct http *http, struct MHD_Connection *connection, void **memory)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    struct seat *seat = calloc(1, sizeof *seat), *idle = http->oldest;
    if (seat == NULL) {
        return;
    }
    *seat = (struct seat){.older = http->newest, .fd = info->connect_fd, .since = uv_now(http->host.loop)};
    *(http->newest == NULL ? &http->oldest : &http->newest->newer) = seat;
    http->newest = seat;
    *memory = seat;
    if (http->pair != NULL) {
        seat->pair = tls_serve(http->pair, MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session);
    }
    if (++http->connections > CONNECTIONS) {
        while (idle != seat && (idle->is_busy || idle->is_going)) {
            idle = idle->newer;
        }
        show_out(idle);
    }
}

static void leave_seat(struct http *http, struct seat *seat)
{
    *(seat->older == NULL ? &http->oldest : &seat->older->newer) = seat->newer;
    *(seat->newer == NULL ? &http->newest : &seat->newer->older) = seat->older;
    http->connections--;
    tls_release(seat->pair);
    free(seat);
}

static void on_connection(void *cls, struct MHD_Connection *connection, void **memory, enum MHD_ConnectionNotificationCode code)
{
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        take_seat(cls, connection, memory);
    } else if (*memory != NULL) {
        leave_seat(cls, *memory);
        *memory = NULL;
    }
}

/* The request is complete, or over: then the next one has its time. */
static void set_busy(struct conversation *c, bool is_busy)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(c->connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct seat *seat = info == NULL ? NULL : info->socket_context;
    if (seat != NULL) {
        seat->is_busy = is_busy;
        seat->since = uv_now(c->http->host.loop);
    }
}

/* ---- who waits ------------------------------------------------------------------------------------------------------------ */

static void on_ear_closed(uv_handle_t *handle)
{
    struct ear *ear = handle->data;
    close(ear->fd);
    free(ear);
}

/* It is no longer in the list; libmicrohttpd asks for it again. */
static void go_on(struct conversation *c)
{
    *c->here = c->next;
    if (c->next != NULL) {
        c->next->here = c->here;
    }
    c->here = NULL;
    if (c->ear != NULL) {
        uv_close((uv_handle_t *)&c->ear->poll, on_ear_closed);
        c->ear = NULL;
    }
    MHD_resume_connection(c->connection);
    look_again(c->http, 0);
}

static void on_hung_up(uv_poll_t *poll, int status, int events)
{
    struct conversation *c = ((struct ear *)poll->data)->c;
    (void)status;
    (void)events;
    c->is_gone = true;
    go_on(c);
}

/* Without memory or descriptors nobody listens: it is only slower to notice. */
static void open_ear(struct conversation *c)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(c->connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    struct ear *ear = calloc(1, sizeof *ear);
    int fd = ear == NULL ? -1 : fcntl(info->connect_fd, F_DUPFD_CLOEXEC, 0);
    if (fd < 0 || uv_poll_init(c->http->host.loop, &ear->poll, fd) != 0) {
        free(ear);
        if (fd >= 0) {
            close(fd);
        }
        return;
    }
    ear->poll.data = ear;
    ear->c = c;
    ear->fd = fd;
    c->ear = ear;
    uv_poll_start(&ear->poll, UV_DISCONNECT, on_hung_up);
}

static void wait_for_more(struct conversation *c, uint64_t ms)
{
    struct http *http = c->http;
    c->until = uv_now(http->host.loop) + ms;
    c->next = http->waiting;
    c->here = &http->waiting;
    if (c->next != NULL) {
        c->next->here = &c->next;
    }
    http->waiting = c;
    if (ms > LISTENED_MS) {
        open_ear(c);
    }
    MHD_suspend_connection(c->connection);
}

/* ---- an answer -------------------------------------------------------------------------------------------------------------- */

/* Names in small letters, as scripts look for them that know no better. */
static void put_headers(const struct conversation *c, struct MHD_Response *response)
{
    static const struct {
        const char *name, *value;
    } guards[] = {{"x-content-type-options", "nosniff"},
                  {"x-frame-options", "DENY"},
                  {"referrer-policy", "no-referrer"},
                  {"content-security-policy", "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'"},
                  {"server", "hearsay"}};
    const struct http_answer *a = &c->answer;
    char index[24];
    snprintf(index, sizeof index, "%llu", (unsigned long long)a->index);
    const char *more[][2] = {{"content-type", a->type == NULL ? "application/json" : a->type},
                             {"cache-control", a->cache == NULL ? "no-store" : a->cache},
                             {"www-authenticate", a->status == 401 ? "Bearer" : NULL},
                             {"allow", a->allow},
                             {"location", a->location},
                             {"x-hearsay-index", a->has_index ? index : NULL},
                             {"Connection", c->is_last ? "close" : NULL}};
    for (size_t i = 0; i < sizeof guards / sizeof guards[0]; i++) {
        MHD_add_response_header(response, guards[i].name, guards[i].value);
    }
    for (size_t i = 0; i < sizeof more / sizeof more[0]; i++) {
        if (more[i][1] != NULL) {
            MHD_add_response_header(response, more[i][0], more[i][1]);
        }
    }
}

/* The next piece of a stream, or a sign that it goes on. */
static bool next_chunk(struct conversation *c)
{
    struct hearsay_bytes bytes = {(const uint8_t *)":\n\n", 3};
    bool is_late = uv_now(c->http->host.loop) >= c->until && c->until != 0;
    if (!c->http->host.next_event(c->http->host.context, c->memory, &bytes)) {
        if (!is_late) {
            return false;
        }
        bytes = (struct hearsay_bytes){(const uint8_t *)":\n\n", 3};
    }
    char *chunk = realloc(c->chunk, bytes.size);
    if (chunk == NULL) {
        return false;
    }
    memcpy(chunk, bytes.data, bytes.size);
    c->chunk = chunk;
    c->chunk_size = bytes.size;
    c->chunk_sent = 0;
    c->until = 0;
    return true;
}

static ssize_t on_readable(void *cls, uint64_t position, char *to, size_t most)
{
    struct conversation *c = cls;
    (void)position;
    if (c->is_gone) {
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    if (c->chunk_sent == c->chunk_size && !next_chunk(c)) {
        wait_for_more(c, HEARTBEAT_MS);
        return 0;
    }
    size_t left = c->chunk_size - c->chunk_sent, size = left < most ? left : most;
    memcpy(to, c->chunk + c->chunk_sent, size);
    c->chunk_sent += size;
    return (ssize_t)size;
}

static enum MHD_Result send_answer(struct conversation *c)
{
    struct http_answer *a = &c->answer;
    void *content = a->bytes != NULL ? (void *)(uintptr_t)a->bytes : a->body;
    struct MHD_Response *response =
        a->is_stream ? MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 32768, on_readable, c, NULL)
                     : MHD_create_response_from_buffer(a->size, content, a->bytes != NULL ? MHD_RESPMEM_PERSISTENT : MHD_RESPMEM_MUST_FREE);
    if (response == NULL) {
        return MHD_NO;
    }
    a->body = NULL; /* the response frees it */
    put_headers(c, response);
    enum MHD_Result result = MHD_queue_response(c->connection, (unsigned)a->status, response);
    MHD_destroy_response(response);
    return result;
}

/* And hangs up. why is JSON, and lives for ever. */
static enum MHD_Result refuse(struct conversation *c, int status, const char *why)
{
    c->is_last = true;
    c->answer = (struct http_answer){.status = status, .bytes = why, .size = strlen(why)};
    return send_answer(c);
}

/* ---- a request ---------------------------------------------------------------------------------------------------------------- */

static const char *field(const struct conversation *c, const char *name)
{
    const char *value = MHD_lookup_connection_value(c->connection, MHD_HEADER_KIND, name);
    return value == NULL ? "" : value;
}

static const char *condition_of(const struct conversation *c)
{
    static const char *const names[] = {"If-Match", "If-None-Match", "If-Unmodified-Since", "Content-Range", NULL};
    const char *const *name = names;
    while (*name != NULL && MHD_lookup_connection_value(c->connection, MHD_HEADER_KIND, *name) == NULL) {
        name++;
    }
    return *name;
}

static struct http_request request_of(struct conversation *c, bool is_last_try)
{
    struct http_request request = {.method = c->method,
                                   .path = c->target.path,
                                   .authorization = field(c, "Authorization"),
                                   .host = field(c, "Host"),
                                   .origin = field(c, "Origin"),
                                   .last_event_id = field(c, "Last-Event-ID"),
                                   .accept = field(c, "Accept"),
                                   .condition = condition_of(c),
                                   .body = {c->body, c->body_size},
                                   .memory = &c->memory,
                                   .is_last_try = is_last_try};
    memcpy(request.arguments, c->target.arguments, sizeof request.arguments);
    return request;
}

/* Asks the agent. False: it has no answer yet. */
static bool ask(struct conversation *c, bool is_last_try)
{
    struct http_request request = request_of(c, is_last_try);
    c->answer = (struct http_answer){.status = 500};
    c->http->host.answer(c->http->host.context, &request, &c->answer);
    c->has_answer = c->answer.wait_ms == 0 || is_last_try;
    return c->has_answer;
}

struct lengths {
    unsigned lengths, codings;
    bool is_odd;
};

/* Two ways to tell a length, or one in a name that almost is one, are how requests are smuggled past proxies. */
static enum MHD_Result on_field(void *cls, enum MHD_ValueKind kind, const char *name, const char *value)
{
    struct lengths *l = cls;
    size_t size = strlen(name);
    (void)kind;
    bool is_length = strcasecmp(name, "Content-Length") == 0, is_coding = strcasecmp(name, "Transfer-Encoding") == 0;
    l->lengths += is_length;
    l->codings += is_coding;
    l->is_odd = l->is_odd || strcspn(name, " \t\r\n") != size || (is_length && (value == NULL || strspn(value, "0123456789") != strlen(value))) ||
                (is_coding && (value == NULL || strcasecmp(value, "chunked") != 0));
    return MHD_YES;
}

/* The head is here; a body may follow. */
static enum MHD_Result look_at_head(struct conversation *c)
{
    struct lengths l = {0};
    MHD_get_connection_values(c->connection, MHD_HEADER_KIND, on_field, &l);
    if (l.is_odd || l.lengths + l.codings > 1) {
        return refuse(c, 400, "{\"error\":\"give the length of the body once: as Content-Length, or with Transfer-Encoding: chunked\"}\n");
    }
    if (c->is_target_bad) {
        return refuse(c, 400, "{\"error\":\"the path is malformed: after a % come two hexadecimal digits, and not 00\"}\n");
    }
    const char *length = field(c, "Content-Length");
    if (strlen(length) > 9 || atol(length) > (long)HTTP_BODY_MAX) {
        return refuse(c, 413, "{\"error\":\"the body is larger than 1 MiB\"}\n");
    }
    struct http_request request = request_of(c, false);
    bool has_body = l.codings > 0 || atol(length) > 0;
    return has_body && c->http->host.refuse(c->http->host.context, &request, &c->answer) ? send_answer(c) : MHD_YES;
}

/* Grows with what has come, not with what was announced. */
static enum MHD_Result take_body(struct conversation *c, const char *data, size_t size)
{
    if (c->body_size > HTTP_BODY_MAX) {
        c->body_size += size;
        return c->body_size < 4 * (size_t)HTTP_BODY_MAX ? MHD_YES : MHD_NO; /* it is told at the end, if that comes soon */
    }
    uint8_t *body = realloc(c->body, c->body_size + size);
    if (body == NULL) {
        return MHD_NO;
    }
    memcpy(body + c->body_size, data, size);
    c->body = body;
    c->body_size += size;
    return MHD_YES;
}

static void *on_target(void *cls, const char *raw, struct MHD_Connection *connection)
{
    struct conversation *c = calloc(1, sizeof *c);
    if (c != NULL) {
        c->http = cls;
        c->connection = connection;
        c->is_target_bad = !target_read(&c->target, raw);
    }
    return c;
}

static enum MHD_Result on_request(void *cls, struct MHD_Connection *connection, const char *url, const char *method, const char *version,
                                  const char *data, size_t *size, void **memory)
{
    struct conversation *c = *memory;
    (void)cls, (void)connection, (void)url, (void)version;
    if (c == NULL || c->is_gone) {
        return MHD_NO;
    }
    if (!c->is_known) {
        c->is_known = true;
        c->method = method;
        return look_at_head(c);
    }
    if (*size > 0) {
        enum MHD_Result result = take_body(c, data, *size);
        *size = 0;
        return result;
    }
    set_busy(c, true);
    if (c->body_size > HTTP_BODY_MAX) {
        return refuse(c, 413, "{\"error\":\"the body is larger than 1 MiB\"}\n");
    }
    if (!c->has_answer && !ask(c, false)) {
        wait_for_more(c, c->answer.wait_ms);
        return MHD_YES;
    }
    return send_answer(c);
}

static void on_completed(void *cls, struct MHD_Connection *connection, void **memory, enum MHD_RequestTerminationCode how)
{
    struct conversation *c = *memory;
    (void)cls, (void)connection, (void)how;
    if (c == NULL) {
        return;
    }
    set_busy(c, false);
    if (c->memory != NULL) {
        c->http->host.forget(c->http->host.context, c->memory);
    }
    target_deinit(&c->target);
    free(c->answer.body);
    free(c->body);
    free(c->chunk);
    free(c);
    *memory = NULL;
}

/* ---- the loop -------------------------------------------------------------------------------------------------------------------- */

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Ends what has taken too long; answers when the next one has. */
static uint64_t watch_time(struct http *http, uint64_t now)
{
    uint64_t next_at = UINT64_MAX;
    struct conversation *next;
    for (struct conversation *c = http->waiting; c != NULL; c = next) {
        next = c->next;
        if (c->until > now) {
            next_at = earlier(next_at, c->until);
        } else if (c->answer.is_stream || ask(c, true)) {
            go_on(c);
        }
    }
    for (struct seat *seat = http->oldest; seat != NULL; seat = seat->newer) {
        if (!seat->is_busy && !seat->is_going && seat->since + SILENCE_MS <= now) {
            show_out(seat);
        } else if (!seat->is_busy && !seat->is_going) {
            next_at = earlier(next_at, seat->since + SILENCE_MS);
        }
    }
    return next_at;
}

static void run(struct http *http)
{
    MHD_UNSIGNED_LONG_LONG own;
    uint64_t now = uv_now(http->host.loop);
    uv_timer_stop(&http->timer);
    uint64_t next_at = watch_time(http, now);
    MHD_run(http->daemon);
    next_at = earlier(next_at, watch_time(http, now));
    if (MHD_get_timeout(http->daemon, &own) == MHD_YES) {
        next_at = earlier(next_at, now + own);
    }
    if (next_at != UINT64_MAX) {
        look_again(http, next_at > now ? next_at - now : 0);
    }
}

static void on_timer(uv_timer_t *timer)
{
    run(timer->data);
}

static void on_events(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    run(poll->data);
}

static void look_again(struct http *http, uint64_t in_ms)
{
    if (!uv_is_active((uv_handle_t *)&http->timer) || uv_timer_get_due_in(&http->timer) > in_ms) {
        uv_timer_start(&http->timer, on_timer, in_ms, 0);
    }
}

static void http_wake(struct http *http)
{
    struct conversation *next;
    for (struct conversation *c = http->waiting; c != NULL; c = next) {
        next = c->next;
        if (c->answer.is_stream || ask(c, false)) {
            go_on(c);
        }
    }
}

/* ---- the module -------------------------------------------------------------------------------------------------------------------- */

static void on_handle_closed(uv_handle_t *handle)
{
    struct http *http = handle->data;
    if (--http->handles == 0) {
        free(http);
    }
}

static void http_close(struct http *http)
{
    while (http->waiting != NULL) { /* or libmicrohttpd would not stop */
        http->waiting->is_gone = true;
        go_on(http->waiting);
    }
    uv_close((uv_handle_t *)&http->poll, on_handle_closed);
    uv_close((uv_handle_t *)&http->timer, on_handle_closed);
    acceptor_close(http->acceptor);
    MHD_stop_daemon(http->daemon);
    tls_release(http->pair);
}

static void on_client(void *user, int fd, const struct sockaddr_storage *from)
{
    struct http *http = user;
    socklen_t size = from->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    (void)MHD_add_connection(http->daemon, fd, (const struct sockaddr *)from, size); /* which closes fd if it fails */
    if (http->connections >= CONNECTIONS_HARD) {
        acceptor_pause(http->acceptor);
    }
    look_again(http, 0);
}

/* NULL with errno. */
static struct acceptor *listen_at(struct http *http, uv_loop_t *loop, const char *address, int *port)
{
    struct sockaddr_storage place = {.ss_family = strchr(address, ':') != NULL ? AF_INET6 : AF_INET};
    struct sockaddr_in *four = (struct sockaddr_in *)&place;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)&place;
    bool is_six = place.ss_family == AF_INET6;
    *(is_six ? &six->sin6_port : &four->sin_port) = htons((uint16_t)*port);
    inet_pton(place.ss_family, address, is_six ? (void *)&six->sin6_addr : &four->sin_addr);
    struct acceptor *acceptor = acceptor_open(loop, &place, 511, on_client, http);
    if (acceptor == NULL && errno == EAFNOSUPPORT && strcmp(address, "::") == 0) { /* all addresses of a kernel without IPv6 */
        return listen_at(http, loop, "0.0.0.0", port);
    }
    *port = ntohs(is_six ? six->sin6_port : four->sin_port);
    return acceptor;
}

static struct MHD_Daemon *start(struct http *http)
{
    const struct tls_pair *pair = http->pair != NULL ? http->pair : &(struct tls_pair){0};
    struct MHD_OptionItem tls[] = {
        {MHD_OPTION_HTTPS_MEM_CERT, 0, pair->certificate}, {MHD_OPTION_HTTPS_MEM_KEY, 0, pair->key}, {MHD_OPTION_END, 0, NULL}};
    struct MHD_OptionItem none[] = {{MHD_OPTION_END, 0, NULL}};
    bool is_secret = http->host.certificate != NULL;
    return MHD_start_daemon(
        MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME | (is_secret ? MHD_USE_TLS : 0), 0, NULL, NULL, on_request, http,
        MHD_OPTION_URI_LOG_CALLBACK, on_target, http, MHD_OPTION_NOTIFY_COMPLETED, on_completed, http, MHD_OPTION_NOTIFY_CONNECTION, on_connection,
        http, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_HARD, MHD_OPTION_CONNECTION_TIMEOUT, PATIENCE, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        (size_t)(HEAD_MAX + 32768), MHD_OPTION_STRICT_FOR_CLIENT, 1, MHD_OPTION_ARRAY, is_secret ? tls : none, MHD_OPTION_END);
}

static struct http *http_open(const struct http_host *host, int *port, char *error, size_t size)
{
    struct tls_pair *pair = host->certificate == NULL ? NULL : tls_read(host->certificate, host->key, error, size);
    if (host->certificate != NULL && pair == NULL) {
        return NULL;
    }
    struct http *http = calloc(1, sizeof *http);
    *port = host->port;
    if (http == NULL || (http->acceptor = listen_at(http, host->loop, host->address, port)) == NULL) {
        snprintf(error, size, "HTTP cannot listen on %s port %d: %s", host->address, host->port, strerror(errno));
        free(http);
        tls_release(pair);
        return NULL;
    }
    http->host = *host;
    http->pair = pair;
    http->daemon = start(http);
    if (http->daemon == NULL) {
        snprintf(error, size, "HTTP on %s port %d cannot start%s", host->address, host->port,
                 host->certificate != NULL ? ": is the certificate that of the key?" : ": out of memory or descriptors");
        acceptor_close(http->acceptor);
        free(http);
        tls_release(pair);
        return NULL;
    }
    const union MHD_DaemonInfo *info = MHD_get_daemon_info(http->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    http->handles = 2;
    http->poll.data = http->timer.data = http;
    uv_timer_init(host->loop, &http->timer);
    uv_poll_init(host->loop, &http->poll, info->epoll_fd);
    uv_poll_start(&http->poll, UV_READABLE, on_events);
    acceptor_resume(http->acceptor);
    return http;
}

static void http_use_pair(struct http *http, struct tls_pair *pair)
{
    tls_release(http == NULL ? pair : http->pair);
    if (http != NULL) {
        http->pair = pair;
    }
}

static struct http_validity http_validity(const struct http *http)
{
    return http->pair->validity;
}

__attribute__((visibility("default")))
const struct http_module hearsay_http_module = {HTTP_DOOR, http_open, http_wake, http_close, files_find, tls_read, http_use_pair, http_validity};
