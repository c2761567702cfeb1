/* SPDX-License-Identifier: MIT
 *
 * One HTTP request of a check, by libcurl, on a socket that is connected already. libcurl therefore resolves no names, which could make the
 * loop wait. The library is loaded for the first request. The caller keeps the time limit and follows redirects.
 */
#ifndef HEARSAY_AGENT_CHECK_HTTP_H
#define HEARSAY_AGENT_CHECK_HTTP_H

#include "agent/config/definition.h"

#include <uv.h>

struct check_http;

struct check_http_order {
    const struct check_definition *check; /* NULL = a plain GET */
    const char *url;
    bool has_body; /* false after a redirect that asks for a GET */
    bool skips_verify;
    void (*on_news)(void *user); /* the answer has a status now, or is over */
    void *user;
};

/* As much as has arrived. */
struct check_http_answer {
    unsigned code; /* 0 = none yet; interim responses such as 103 do not count */
    bool is_over;
    const char *location; /* of a redirect that is over, or NULL */
    struct text output;   /* the status line and the beginning of the body; without a code, what went wrong */
};

/* Returns NULL when libcurl is loaded, or else why it cannot be. */
const char *check_http_load(void);
/* Takes fd over. Never calls on_news itself. */
struct check_http *check_http_start(uv_loop_t *loop, int fd, const struct check_http_order *order);
const struct check_http_answer *check_http_answer(const struct check_http *http);
void check_http_close(struct check_http *http);

#endif
