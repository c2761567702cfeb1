/* SPDX-License-Identifier: MIT
 *
 * Reads as much of an HTTP/1.x response (RFC 9112) as a health check needs: the final status, and the beginning of the body. It is a pure
 * function of the bytes that have arrived so far.
 */
#ifndef HEARSAY_AGENT_HTTP_STATUS_H
#define HEARSAY_AGENT_HTTP_STATUS_H

#include <hearsay/types.h>

struct http_status {
    unsigned code;                   /* 0 = none yet; interim responses such as 103 do not count */
    struct hearsay_bytes line, body; /* parts of the response; of a chunked body the first chunk */
    bool is_complete;                /* more bytes would change nothing. Without a code: this is not HTTP */
};

struct http_status http_status_read(const char *response, size_t size);

#endif
