/* SPDX-License-Identifier: MIT
 *
 * See connections.h. It reads and writes nothing.
 */
#include "agent/http/connections.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define SILENCE_MS 10000 /* a request must be complete by then */

/* ---- connections ---------------------------------------------------------------------------------------------------------- */

static void show_out(struct seat *seat)
{
    link_remove(&seat->idle);
    seat->is_going = true;
    shutdown(seat->fd, SHUT_RDWR);
}

static void take_seat(struct http *http, struct MHD_Connection *connection, void **memory)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    struct seat *seat = calloc(1, sizeof *seat);
    if (seat == NULL) {
        return;
    }
    *seat = (struct seat){.fd = info->connect_fd, .since = uv_now(http->host.loop)};
    link_before(&http->idle, &seat->idle);
    *memory = seat;
    if (http->pair != NULL) {
        seat->pair = tls_serve(http->pair, MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session);
    }
    if (++http->connections > http->host.connections) {
        show_out(link_first(&http->idle));
    }
}

/* What a crowd has freed lies between blocks that are still in use. */
static void give_memory_back(struct http *http)
{
    http->peak = http->connections > http->peak ? http->connections : http->peak;
    if (http->peak >= CONNECTIONS_CROWD && http->connections < http->peak / 16) {
        http->peak = 0;
#ifdef __GLIBC__
        malloc_trim(0);
#endif
    }
}

static void leave_seat(struct http *http, struct seat *seat)
{
    link_remove(&seat->idle);
    give_memory_back(http);
    http->connections--;
    tls_release(seat->pair);
    free(seat);
}

void connections_on_change(void *cls, struct MHD_Connection *connection, void **memory, enum MHD_ConnectionNotificationCode code)
{
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        take_seat(cls, connection, memory);
    } else if (*memory != NULL) {
        leave_seat(cls, *memory);
        *memory = NULL;
    }
}

void connections_set_busy(struct http_talk *c, bool is_busy)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(c->connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct seat *seat = info == NULL ? NULL : info->socket_context;
    if (seat != NULL && is_busy) {
        link_remove(&seat->idle);
    } else if (seat != NULL && !seat->is_going) {
        seat->since = uv_now(c->http->host.loop);
        link_before(&c->http->idle, &seat->idle);
    }
}

uint64_t connections_watch_silence(struct http *http, uint64_t now)
{
    struct seat *seat;
    while ((seat = link_first(&http->idle)) != NULL && seat->since + SILENCE_MS <= now) {
        show_out(seat);
    }
    return seat == NULL ? UINT64_MAX : seat->since + SILENCE_MS;
}

/* ---- who waits ------------------------------------------------------------------------------------------------------------ */

bool connections_is_reading(const struct http_talk *c)
{
    return strcmp(c->method, "GET") == 0 || strcmp(c->method, "HEAD") == 0;
}

static void on_wait_closed(uv_handle_t *handle)
{
    struct wait *wait = handle->data;
    if (--wait->handles == 0) {
        free(wait);
    }
}

void connections_resume(struct http_talk *c)
{
    link_remove(&c->wait->link);
    if (c->wait->handles == 2) {
        uv_close((uv_handle_t *)&c->wait->poll, on_wait_closed);
    }
    uv_close((uv_handle_t *)&c->wait->timer, on_wait_closed);
    c->wait = NULL;
    MHD_resume_connection(c->connection);
    connections_look_again(c->http, 0);
}

void connections_wake(struct http_talk *c)
{
    if (c->wait != NULL && !c->wait->is_woken) {
        c->wait->is_woken = true;
        link_before(connections_is_reading(c) ? &c->http->woken : c->http->woken.next, &c->wait->link);
        connections_look_again(c->http, 0);
    }
}

static void on_due(uv_timer_t *timer)
{
    struct http_talk *c = ((struct wait *)timer->data)->c;
    c->is_due = true;
    connections_wake(c);
}

static void on_hung_up(uv_poll_t *poll, int status, int events)
{
    struct http_talk *c = ((struct wait *)poll->data)->c;
    (void)status;
    (void)events;
    c->is_gone = true;
    connections_resume(c);
}

bool connections_suspend(struct http_talk *c, uint64_t ms)
{
    int fd = MHD_get_connection_info(c->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    struct wait *wait = c->wait = malloc(sizeof *wait);
    if (wait == NULL) {
        return false;
    }
    *wait = (struct wait){.c = c, .timer.data = wait, .poll.data = wait, .handles = 1};
    link_before(&c->http->waiting, &wait->link);
    uv_timer_init(c->http->host.loop, &wait->timer);
    uv_timer_start(&wait->timer, on_due, ms, 0);
    if ((ms > SILENCE_MS || c->answer.is_stream) && uv_poll_init(c->http->host.loop, &wait->poll, fd) == 0) {
        wait->handles++;
        uv_poll_start(&wait->poll, UV_DISCONNECT, on_hung_up);
    }
    MHD_suspend_connection(c->connection);
    return true;
}

void connections_look_again(struct http *http, uint64_t in_ms)
{
    if (!uv_is_active((uv_handle_t *)&http->timer) || uv_timer_get_due_in(&http->timer) > in_ms) {
        uv_timer_start(&http->timer, http->on_timer, in_ms, 0);
    }
}
