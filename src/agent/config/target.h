/* SPDX-License-Identifier: MIT
 *
 * What a check of the network looks at, as people write it: "host:port", or "http://host[:port][/path]". Names are not resolved here.
 */
#ifndef HEARSAY_AGENT_TARGET_H
#define HEARSAY_AGENT_TARGET_H

#include "agent/config/definition.h"

#define TARGET_HOST_MAX 255

struct target {
    char host[TARGET_HOST_MAX + 1], path[1024]; /* the path of HTTP only */
    uint16_t port;
};

/* False with a sentence in error. */
bool target_read(struct target *t, enum check_kind kind, const char *text, char *error, size_t size);

#endif
