/* SPDX-License-Identifier: MIT
 *
 * One HTTP request of a check, by libcurl, on a socket that is connected already, or on a connection that an earlier request has kept.
 * libcurl therefore resolves no names, which could make the loop wait. The caller keeps the time limit and follows redirects.
 * A gRPC check is such a request too (grpc.health.v1.Health/Check). It gets its code at its end: 200 if the service is serving.
 */
#ifndef HEARSAY_AGENT_CHECK_HTTP_H
#define HEARSAY_AGENT_CHECK_HTTP_H

#include "agent/config/target.h"

#include <uv.h>

struct check_http;

struct check_http_order {
    const struct check_definition *check; /* NULL = a plain GET */
    const char *url;
    const struct target *target; /* of the URL */
    const struct target *peer;   /* who is asked */
    bool has_body;               /* false after a redirect that asks for a GET */
    bool skips_verify;
    bool keeps;                  /* the connection stays open for other requests */
    void (*on_news)(void *user); /* the answer has a status now, or is over. It must not call into this file */
    void *user;
};

/* As much as has arrived. */
struct check_http_answer {
    unsigned code; /* 0 = none yet; interim responses such as 103 do not count */
    bool is_over;
    bool is_shortage;     /* this host lacked memory for it */
    const char *location; /* of a redirect that is over, or NULL */
    struct text output;   /* the status line and the beginning of the body; without a code, what went wrong */
};

static inline bool check_http_serves(const struct check_definition *check)
{
    return check->kind == CHECK_HTTP || check->kind == CHECK_GRPC;
}

/* Returns NULL when libcurl is loaded, or else why it cannot be. */
const char *check_http_load(void);
/* Closes the kept connections. No request may be under way. */
void check_http_unload(void);
/* Takes fd over. With fd -1 it uses a kept connection, and ends without a code if there is none. May call on_news. */
struct check_http *check_http_start(uv_loop_t *loop, int fd, const struct check_http_order *order);
const struct check_http_answer *check_http_answer(const struct check_http *http);
void check_http_close(struct check_http *http);

#endif
