/* SPDX-License-Identifier: MIT
 *
 * See dns.h: DNS over TCP (RFC 7766). Questions of one connection are answered in their order; who asks and does not read is not asked for
 * more.
 */
#include "agent/dns/dns.h"

#include <unistd.h>

#define FRAME 2u /* the length before each message */

struct dns_connection {
    struct dns *dns;
    struct dns_connection *previous, *next;
    uv_tcp_t tcp;
    struct sockaddr_storage from;
    uint64_t used_ms; /* when its last whole question came */
    size_t size;
    uint8_t input[FRAME + DNS_QUESTION_BYTES];
    bool is_reading, is_over, is_waiting; /* for its turn */
};

static void settle(struct dns_connection *c);

static void end(struct dns_connection *c)
{
    if (c->is_over) {
        return;
    }
    c->is_over = true;
    LINKED_REMOVE(c->dns->connections, c);
    c->dns->count--;
    uv_close((uv_handle_t *)&c->tcp, acceptor_free_client);
}

static void on_written(uv_write_t *request, int status)
{
    struct dns_connection *c = request->handle->data;
    free(request);
    if (status < 0) {
        end(c);
    } else {
        settle(c);
    }
}

static bool send_answer(struct dns_connection *c, struct hearsay_bytes answer)
{
    uv_write_t *request = must(malloc(sizeof *request + FRAME + answer.size));
    uv_buf_t buffer = uv_buf_init((char *)(request + 1), (unsigned)(FRAME + answer.size));
    bytes_put_u16((uint8_t *)buffer.base, (uint16_t)answer.size);
    memcpy(buffer.base + FRAME, answer.data, answer.size);
    if (uv_write(request, (uv_stream_t *)&c->tcp, &buffer, 1, on_written) != 0) {
        free(request);
        return false;
    }
    return true;
}

static void on_turn(uv_idle_t *again)
{
    struct dns *dns = again->data;
    uv_idle_stop(again);
    slice_renew(&dns->slice);
    for (struct dns_connection *c = dns->connections, *next; c != NULL; c = next) {
        next = c->next;
        if (c->is_waiting && !slice_is_over(&dns->slice)) { /* it becomes the last, so that everybody comes first in turn */
            LINKED_REMOVE(dns->connections, c);
            LINKED_APPEND(dns->connections, c);
            settle(c);
        } else if (c->is_waiting) {
            uv_idle_start(again, on_turn);
        }
    }
}

/* One whole question from the front of the input. False: there is none, it has to wait, or the connection is over. */
static bool answer_next(struct dns_connection *c)
{
    size_t size = c->size < FRAME ? 0 : bytes_get_u16(c->input);
    if (size > DNS_QUESTION_BYTES) {
        end(c);
        return false;
    }
    if (c->size < FRAME + size || c->size < FRAME) {
        return false;
    }
    uv_idle_start(&c->dns->again, on_turn);
    if ((c->is_waiting = slice_is_over(&c->dns->slice))) {
        return false;
    }
    struct hearsay_bytes answer = dns_answer(c->dns, bytes_of(c->input + FRAME, size), (struct sockaddr *)&c->from, true);
    if (answer.size == 0 || !send_answer(c, answer)) { /* who sends what cannot be answered is not a client */
        end(c);
        return false;
    }
    c->used_ms = uv_now(c->tcp.loop);
    c->size -= FRAME + size;
    memmove(c->input, c->input + FRAME + size, c->size);
    return true;
}

static void give_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct dns_connection *c = handle->data;
    (void)suggested;
    *buffer = uv_buf_init((char *)c->input + c->size, (unsigned)(sizeof c->input - c->size));
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct dns_connection *c = stream->data;
    (void)buffer;
    if (size < 0) {
        end(c);
        return;
    }
    c->size += (size_t)size;
    settle(c);
}

/* Answers what can be answered, and reads on when there is room for it. */
static void settle(struct dns_connection *c)
{
    uv_stream_t *stream = (uv_stream_t *)&c->tcp;
    while (!c->is_over && uv_stream_get_write_queue_size(stream) < DNS_WAITING_BYTES && answer_next(c)) {
    }
    if (c->is_over) {
        return;
    }
    bool is_wanted = !c->is_waiting && uv_stream_get_write_queue_size(stream) < DNS_WAITING_BYTES;
    if (is_wanted != c->is_reading) {
        c->is_reading = is_wanted && uv_read_start(stream, give_room, on_read) == 0;
        if (!is_wanted) {
            uv_read_stop(stream);
        }
    }
}

/* ---- limits ---- */

static void on_idle(uv_timer_t *timer)
{
    struct dns *dns = timer->data;
    uint64_t now = uv_now(timer->loop);
    for (struct dns_connection *c = dns->connections, *next; c != NULL; c = next) {
        next = c->next;
        if (now - c->used_ms >= DNS_IDLE_MS) {
            dns->evicted++;
            end(c);
        }
    }
    if (dns->count > 0) {
        uv_timer_start(timer, on_idle, DNS_IDLE_MS / 4, 0);
    }
}

static void make_room(struct dns *dns)
{
    struct dns_connection *idle = dns->connections;
    for (struct dns_connection *c = dns->connections; c != NULL; c = c->next) {
        idle = c->used_ms < idle->used_ms ? c : idle;
    }
    dns->evicted++;
    end(idle);
}

void dns_on_connection(void *user, int fd, const struct sockaddr_storage *from)
{
    struct dns *dns = user;
    struct dns_connection *c = must(calloc(1, sizeof *c));
    c->dns = dns;
    c->from = *from;
    c->used_ms = uv_now(dns->idle.loop);
    uv_tcp_init(dns->idle.loop, &c->tcp);
    c->tcp.data = c;
    if (uv_tcp_open(&c->tcp, fd) != 0) {
        close(fd);
        c->is_over = true;
        uv_close((uv_handle_t *)&c->tcp, acceptor_free_client);
        return;
    }
    if (dns->count >= DNS_CONNECTIONS) {
        make_room(dns);
    }
    dns->accepted++;
    LINKED_PREPEND(dns->connections, c);
    dns->count++;
    settle(c);
    if (!uv_is_active((uv_handle_t *)&dns->idle)) {
        uv_timer_start(&dns->idle, on_idle, DNS_IDLE_MS / 4, 0);
    }
}

void dns_end_connections(struct dns *dns)
{
    while (dns->connections != NULL) {
        end(dns->connections);
    }
}
