/* SPDX-License-Identifier: MIT
 *
 * An entry of the store as a line of JSON: {"key":"…","value":"BASE64","ttl_s":60,"expires_ms":…}. kv export and kv backup write such
 * lines, kv import and kv restore read them.
 */
#ifndef HEARSAY_CLI_LINES_H
#define HEARSAY_CLI_LINES_H

#include "cli/kv/kv.h"

#include <hearsay/services.h>
#include <jansson.h>

#define LINE_FORM "{\"key\":\"…\",\"value\":\"BASE64\"}" /* for errors */
#define LINE_UTF16 "this looks like UTF-16 without a byte-order mark; save it as UTF-8"

struct line {
    struct hearsay_bytes key, value;
    uint64_t ttl_ms;     /* what is left of it; 0 = it stays */
    bool is_expired;     /* nothing is left */
    uint64_t expires_ms; /* as the line has it; 0 = it has none */
    uint8_t key_room[KV_KEY_MAX + 3];
};

/* The line borrows the object, and its value stays until the next call. Answers what is wrong, or NULL. */
const char *line_read(struct line *line, const json_t *object, uint64_t now_ms);
/* Likewise from text, which the line also borrows. The caller releases *object, which may be NULL. The key is empty for a blank line, and
 * for a backup's lines without a value. */
const char *line_parse(struct line *line, json_t **object, const char *text, size_t size, bool is_backup);
/* JSON begins with ASCII, so in UTF-16 one of its first two bytes is a NUL. */
bool line_is_utf16(const char *text, size_t size);
/* Is this a backup's first or last line or a comment, and not an entry that has lost its value? */
bool line_is_frame(json_t *object);
/* Covers what the line means and not its text, so it survives an editor or `jq -c`. A backup has the sum of these. */
uint32_t line_checksum(const struct line *line);
/* Returns the line's checksum. */
uint32_t line_write(FILE *out, const struct kv_item *item);

#endif
