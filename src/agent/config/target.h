/* SPDX-License-Identifier: MIT
 *
 * What a check of the network looks at, as people write it: "host:port", "host:port/service", or a URL of HTTP or HTTPS. A port
 * without a host is on this machine. Names are not resolved here.
 */
#ifndef HEARSAY_AGENT_TARGET_H
#define HEARSAY_AGENT_TARGET_H

#include "agent/config/definition.h"

#define TARGET_HOST_MAX 255

struct target {
    char host[TARGET_HOST_MAX + 1];
    uint16_t port;
    bool is_tls;
    size_t host_at, host_end; /* where host and port stand in a URL */
};

/* False with a sentence in error. */
bool target_read(struct target *t, enum check_kind kind, const char *text, char *error, size_t size);

#endif
