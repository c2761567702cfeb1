/* SPDX-License-Identifier: MIT
 *
 * A client's end of RPC: requests go out, whole objects come in. It prints nothing; whoever uses it knows whom to tell.
 */
#ifndef HEARSAY_RPC_RPC_H
#define HEARSAY_RPC_RPC_H

#include "core/base/cursor.h"
#include "core/wire/msgpack.h"

enum rpc_result {
    RPC_DONE,
    RPC_SILENT,  /* nothing came in time */
    RPC_ENDED,   /* the agent closed instead of answering */
    RPC_GARBLED, /* what came is no msgpack */
    RPC_DEAF,    /* the agent does not read what is sent */
    RPC_CUT,     /* the agent closed before all was sent */
    RPC_NO_MEMORY,
};

struct rpc {
    int fd; /* a connected socket that blocks; -1 = closed */
    uint64_t seq;
    struct msgpack_scan scan;
    uint8_t *data; /* received and not yet used */
    size_t size, capacity;
    size_t scanned;   /* of the next object */
    bool is_used;     /* data[0..scanned) was handed out */
    uint8_t *waiting; /* corked: requests that are not sent yet */
    size_t waiting_size;
    bool is_corked;
};

void rpc_close(struct rpc *r);
/* Sends a request; body is an encoded object or empty. */
enum rpc_result rpc_send(struct rpc *r, const char *command, struct hearsay_bytes body);
/* From now on requests are sent together: when many have gathered, or when an answer is waited for. */
void rpc_cork(struct rpc *r);
/* The next object, borrowed until the next call. -1 = waits for ever. */
enum rpc_result rpc_next(struct rpc *r, int wait_ms, struct hearsay_bytes *object);

#endif
