/* SPDX-License-Identifier: MIT
 *
 * See rpc.h.
 */
#include "common/rpc/rpc.h"

#include "common/rpc/fields.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define OBJECT_MAX (80u << 20) /* 64 MiB of other members' documents, their names, and the agent's own */
#define CORK_BYTES ((size_t)64 << 10)

void rpc_close(struct rpc *r)
{
    if (r->fd >= 0) {
        close(r->fd);
    }
    free(r->data);
    free(r->waiting);
    *r = (struct rpc){.fd = -1};
}

static enum rpc_result send_all(const struct rpc *r, const uint8_t *data, size_t size)
{
    while (size > 0) {
        ssize_t sent = send(r->fd, data, size, MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) {
            continue;
        }
        if (sent <= 0) {
            return sent < 0 && errno == EAGAIN ? RPC_DEAF : RPC_CUT;
        }

        data += sent;
        size -= (size_t)sent;
    }
    return RPC_DONE;
}

void rpc_cork(struct rpc *r)
{
    r->is_corked = true;
}

static enum rpc_result flush(struct rpc *r)
{
    size_t size = r->waiting_size;
    r->waiting_size = 0;
    return send_all(r, r->waiting, size);
}

/* Sends, or keeps for later. */
static enum rpc_result put(struct rpc *r, struct hearsay_bytes bytes)
{
    enum rpc_result result = RPC_DONE;
    if (!r->is_corked || bytes.size >= CORK_BYTES) {
        result = flush(r);
        return result == RPC_DONE ? send_all(r, bytes.data, bytes.size) : result;
    }

    if (r->waiting == NULL) {
        r->waiting = malloc(CORK_BYTES);
    }
    if (r->waiting == NULL) {
        return RPC_NO_MEMORY;
    }
    if (r->waiting_size + bytes.size > CORK_BYTES) {
        result = flush(r);
    }

    bytes_copy(r->waiting + r->waiting_size, bytes.data, bytes.size);
    r->waiting_size += bytes.size;
    return result;
}

enum rpc_result rpc_send(struct rpc *r, const char *command, struct hearsay_bytes body)
{
    uint8_t room[128];
    struct writer w = writer_of(room, sizeof room);
    fields_write(&w, FIELDS(field_raw("Command", command), field_uint("Seq", ++r->seq)));
    enum rpc_result result = put(r, writer_bytes(&w));
    return result == RPC_DONE ? put(r, body) : result;
}

static enum rpc_result receive(struct rpc *r, int wait_ms)
{
    struct pollfd p = {.fd = r->fd, .events = POLLIN};
    int ready = poll(&p, 1, wait_ms);
    if (ready == 0) {
        return RPC_SILENT;
    }

    if (r->capacity - r->size < 4096) {
        size_t capacity = r->capacity < 8192 ? 16384 : r->capacity * 2;
        uint8_t *data = realloc(r->data, capacity);
        if (data == NULL) {
            return RPC_NO_MEMORY;
        }
        r->data = data;
        r->capacity = capacity;
    }

    ssize_t got = ready < 0 ? ready : recv(r->fd, r->data + r->size, r->capacity - r->size, 0);
    if (got < 0 && errno == EINTR) {
        return RPC_DONE;
    }
    r->size += got > 0 ? (size_t)got : 0;
    return got > 0 ? RPC_DONE : RPC_ENDED;
}

enum rpc_result rpc_next(struct rpc *r, int wait_ms, struct hearsay_bytes *object)
{
    if (r->is_used) {
        memmove(r->data, r->data + r->scanned, r->size - r->scanned);
        r->size -= r->scanned;
        r->scanned = 0;
        r->is_used = false;
    }

    if (r->scanned == 0) {
        msgpack_scan_init_limited(&r->scan, OBJECT_MAX);
    }

    for (;;) {
        enum msgpack_scanned scanned = msgpack_scan_on(&r->scan, bytes_of(r->data, r->size), &r->scanned);
        if (scanned != MSGPACK_SCAN_MORE) {
            r->is_used = true;
            *object = bytes_of(r->data, r->scanned);
            return scanned == MSGPACK_SCAN_DONE ? RPC_DONE : RPC_GARBLED;
        }

        enum rpc_result result = flush(r);
        result = result == RPC_DONE ? receive(r, wait_ms) : result;
        if (result != RPC_DONE) {
            return result;
        }
    }
}
