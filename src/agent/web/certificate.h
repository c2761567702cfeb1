/* SPDX-License-Identifier: MIT
 *
 * The certificate for HTTPS over time. SIGHUP loads it again. It is a problem when it expires soon, and when its file has changed
 * without a reload.
 */
#ifndef HEARSAY_AGENT_CERTIFICATE_H
#define HEARSAY_AGENT_CERTIFICATE_H

#include "agent/agent.h"
#include "agent/http/http.h"

struct certificate {
    struct agent *agent; /* NULL = no HTTPS */
    const struct http_module *module;
    struct http *http;
    char *path;            /* as the administrator knows it */
    uv_fs_poll_t watch;    /* on a worker thread */
    struct timespec mtime; /* of the file that is loaded */
    /* What a reload has read. */
    struct tls_pair *fresh; /* NULL = see error */
    struct timespec fresh_mtime;
    char error[512];
};

void certificate_open(struct certificate *c, struct agent *agent, const struct http_module *module, struct http *http);
void certificate_close(struct certificate *c);
/* After the loop has run. */
void certificate_deinit(struct certificate *c);

#endif
