/* SPDX-License-Identifier: MIT
 *
 * See http_status.h. Lines may end with LF alone, as those of servers in shell scripts do.
 */
#include "agent/services/http_status.h"

#include "core/base/bytes.h"

#include <stdlib.h>
#include <strings.h>

struct framing {
    size_t length; /* SIZE_MAX = until the connection ends */
    bool is_chunked;
};

/* Takes the next line off the rest. False if its end has not arrived. */
static bool take_line(struct hearsay_bytes *rest, struct hearsay_bytes *line)
{
    const uint8_t *end = rest->size == 0 ? NULL : memchr(rest->data, '\n', rest->size);
    size_t size = end == NULL ? rest->size : (size_t)(end - rest->data), taken = size + (end != NULL);
    *line = bytes_of(rest->data, size - (size > 0 && rest->data[size - 1] == '\r'));
    *rest = bytes_of(rest->data + taken, rest->size - taken);
    return end != NULL;
}

static bool begins_with(struct hearsay_bytes line, const char *word)
{
    return line.size >= strlen(word) && strncasecmp((const char *)line.data, word, strlen(word)) == 0;
}

static size_t number_at(struct hearsay_bytes line, size_t at, int base)
{
    char digits[24] = "";
    bytes_copy(digits, line.data + at, line.size - at < sizeof digits ? line.size - at : sizeof digits - 1);
    return strtoul(digits, NULL, base);
}

/* "HTTP/1.1 200 OK"; 0 for anything else. */
static unsigned code_of(struct hearsay_bytes line)
{
    size_t version = strlen("HTTP/1.1"), code = begins_with(line, "HTTP/") && line.size > version ? number_at(line, version, 10) : 0;
    return code >= 100 && code <= 999 ? (unsigned)code : 0;
}

/* False if the header has not ended. */
static bool take_header(struct hearsay_bytes *rest, struct framing *framing)
{
    struct hearsay_bytes line;
    *framing = (struct framing){.length = SIZE_MAX};
    while (take_line(rest, &line)) {
        if (line.size == 0) {
            return true;
        }
        if (begins_with(line, "content-length:")) {
            framing->length = number_at(line, strlen("content-length:"), 10);
        }
        framing->is_chunked |= begins_with(line, "transfer-encoding:");
    }
    return false;
}

static void take_body(struct hearsay_bytes rest, struct framing framing, struct http_status *status)
{
    struct hearsay_bytes line;
    if (framing.is_chunked) {
        framing.length = take_line(&rest, &line) ? number_at(line, 0, 16) : SIZE_MAX;
    }
    status->body = bytes_of(rest.data, rest.size < framing.length ? rest.size : framing.length);
    status->is_complete = !framing.is_chunked && rest.size >= framing.length; /* hanging up between chunks fills the server's log */
}

struct http_status http_status_read(const char *response, size_t size)
{
    struct hearsay_bytes rest = bytes_of(response, size);
    for (;;) {
        struct http_status status = {.body = bytes_of(response, 0)};
        struct framing framing;
        bool has_line = take_line(&rest, &status.line), has_header = take_header(&rest, &framing);
        status.code = code_of(status.line);
        if (status.code == 0) {
            status.is_complete = has_line;
            return status;
        }
        if (status.code >= 200 || status.code == 101) {
            if (has_header) {
                take_body(rest, framing, &status);
            }
            return status;
        }
    }
}
