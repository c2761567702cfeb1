/* SPDX-License-Identifier: MIT
 *
 * The target of a request, as it stands in the first line: the path with every %XX decoded and nothing else changed, so that a key of the
 * store comes through byte by byte, and the arguments behind the question mark.
 */
#ifndef HEARSAY_HTTP_TARGET_H
#define HEARSAY_HTTP_TARGET_H

#include "agent/http/http.h"

struct target {
    char *text; /* the path; to be freed. The arguments lie behind it */
    const char *arguments[HTTP_ARGUMENTS];
};

/* False when it is malformed, or without memory. */
[[nodiscard]] bool target_read(struct target *target, const char *raw);

#endif
