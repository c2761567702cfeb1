/* SPDX-License-Identifier: MIT
 *
 * See check_net.h. Of an HTTP answer the first 4 KiB are read, which is enough for the status and a glimpse of the body. The status
 * line decides; the body only explains, so the check hardly waits for it.
 */
#include "agent/services/check_net.h"

#include "agent/config/target.h"
#include "agent/services/http_status.h"
#include "driver/net/dial.h"

#include <unistd.h>

#define BODY_MS 50 /* after the status line */

struct check_net {
    uv_tcp_t socket;
    uv_timer_t clock;
    struct dial *dial; /* NULL unless it is being connected */
    uv_write_t writing;
    struct target target;
    enum check_kind kind;
    check_net_end on_end;
    void *user;
    uint64_t limit_ms;
    unsigned open; /* handles */
    bool has_status;
    size_t size;
    char request[TARGET_HOST_MAX + 1300];
    char answer[4096];
};

/* ---- the end ----------------------------------------------------------------------------------------------------------------------- */

static void let_go(struct check_net *n)
{
    if (--n->open == 0) {
        free(n);
    }
}

static void on_closed(uv_handle_t *handle)
{
    let_go(handle->data);
}

static void close_all(struct check_net *n)
{
    if (!uv_is_closing((uv_handle_t *)&n->clock)) {
        uv_close((uv_handle_t *)&n->clock, on_closed);
        uv_close((uv_handle_t *)&n->socket, on_closed);
        if (n->dial != NULL) {
            dial_forget(n->dial);
            n->dial = NULL;
        }
    }
}

void check_net_forget(struct check_net *n)
{
    n->on_end = NULL;
    close_all(n);
}

static void end(struct check_net *n, enum hearsay_service_state state, const char *format, const char *what)
{
    char line[4200];
    check_net_end on_end = n->on_end;
    snprintf(line, sizeof line, format, what);
    n->on_end = NULL;
    if (on_end != NULL) {
        on_end(n->user, state, (struct hearsay_bytes){(const uint8_t *)line, strlen(line)});
    }
    close_all(n);
}

static void on_clock(uv_timer_t *timer)
{
    end(timer->data, HEARSAY_SERVICE_CRITICAL, "%s", "no answer within the time limit");
}

/* ---- HTTP -----------------------------------------------------------------------------------------------------------------------------
 */

static void judge(struct check_net *n)
{
    char output[sizeof n->answer + 1];
    struct http_status status = http_status_read(n->answer, n->size);
    if (status.code == 0) {
        end(n, HEARSAY_SERVICE_CRITICAL, "%s", "the answer is not HTTP");
        return;
    }
    snprintf(output, sizeof output, "%.*s\n%.*s", (int)status.line.size, (const char *)status.line.data, (int)status.body.size,
             (const char *)status.body.data);
    bool is_fine = status.code >= 200 && status.code < 300;
    end(n, is_fine ? HEARSAY_SERVICE_PASSING : status.code == 429 ? HEARSAY_SERVICE_WARNING : HEARSAY_SERVICE_CRITICAL, "%s", output);
}

static void on_body_late(uv_timer_t *timer)
{
    judge(timer->data);
}

static void give_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct check_net *n = handle->data;
    (void)suggested;
    *buffer = uv_buf_init(n->answer + n->size, (unsigned)(sizeof n->answer - 1 - n->size));
}

static void on_answer(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct check_net *n = stream->data;
    (void)buffer;
    if (n->on_end == NULL) {
        return;
    }
    n->size += size > 0 ? (size_t)size : 0;
    struct http_status status = http_status_read(n->answer, n->size);
    if (size < 0 && size != UV_EOF && n->size == 0) {
        end(n, HEARSAY_SERVICE_CRITICAL, "no answer: %s", uv_strerror((int)size));
    } else if (size < 0 || n->size == sizeof n->answer - 1 || status.is_complete) {
        judge(n);
    } else if (status.code != 0 && !n->has_status) {
        n->has_status = true;
        uv_timer_start(&n->clock, on_body_late, BODY_MS, 0);
    }
}

static void on_written(uv_write_t *request, int status)
{
    struct check_net *n = request->data;
    if (status != 0 && n->on_end != NULL) {
        end(n, HEARSAY_SERVICE_CRITICAL, "cannot ask: %s", uv_strerror(status));
    }
}

static void ask_http(struct check_net *n)
{
    bool is_v6 = strchr(n->target.host, ':') != NULL;
    char port[8] = ""; /* proxies match the host as browsers send it: without the default port */
    if (n->target.port != 80) {
        snprintf(port, sizeof port, ":%u", n->target.port);
    }
    int length = snprintf(n->request, sizeof n->request,
                          "GET %s HTTP/1.1\r\nHost: %s%s%s%s\r\nUser-Agent: hearsay\r\nAccept: */*\r\nConnection: close\r\n\r\n",
                          n->target.path, is_v6 ? "[" : "", n->target.host, is_v6 ? "]" : "", port);
    uv_buf_t buffer = uv_buf_init(n->request, (unsigned)length);
    n->writing.data = n;
    if (uv_write(&n->writing, (uv_stream_t *)&n->socket, &buffer, 1, on_written) != 0 ||
        uv_read_start((uv_stream_t *)&n->socket, give_room, on_answer) != 0) {
        end(n, HEARSAY_SERVICE_CRITICAL, "%s", "cannot ask");
    }
}

/* ---- connecting ---------------------------------------------------------------------------------------------------------------------- */

static void on_connected(void *user, int fd, const char *error)
{
    struct check_net *n = user;
    n->dial = NULL;
    if (fd < 0) {
        end(n, HEARSAY_SERVICE_CRITICAL, "cannot connect: %s", error);
        return;
    }
    int problem = uv_tcp_open(&n->socket, fd);
    if (problem != 0) {
        close(fd);
        end(n, HEARSAY_SERVICE_CRITICAL, "cannot connect: %s", uv_strerror(problem));
    } else if (n->kind == CHECK_TCP) {
        end(n, HEARSAY_SERVICE_PASSING, "%s", "connected");
    } else {
        ask_http(n);
    }
}

static void begin(struct check_net *n)
{
    n->dial = dial_start(n->clock.loop, n->target.host, n->target.port, on_connected, n);
    if (n->dial == NULL) {
        end(n, HEARSAY_SERVICE_CRITICAL, "%s", "cannot connect: out of memory");
    }
}

/* In a turn of its own, so that the end never comes before check_net_start has answered. */
static void on_begin(uv_timer_t *timer)
{
    struct check_net *n = timer->data;
    uv_timer_start(timer, on_clock, n->limit_ms, 0);
    begin(n);
}

struct check_net *check_net_start(uv_loop_t *loop, const struct check_definition *check, check_net_end on_end, void *user)
{
    char error[200];
    struct check_net *n = must(calloc(1, sizeof *n));
    (void)target_read(&n->target, check->kind, check->target, error, sizeof error); /* it was looked at when it was defined */
    n->kind = check->kind;
    n->limit_ms = check->timeout_ms;
    n->on_end = on_end;
    n->user = user;
    n->open = 2;
    uv_tcp_init(loop, &n->socket);
    uv_timer_init(loop, &n->clock);
    n->socket.data = n->clock.data = n;
    uv_timer_start(&n->clock, on_begin, 0, 0);
    return n;
}
