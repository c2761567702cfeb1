/* SPDX-License-Identifier: MIT
 *
 * The tags that choose the members for an item: lines KEY=REGEXP. An expression must match the whole value, as in `hearsay members --tag`.
 */
#include "driver/items/manifest.h"

#include "common/expression.h"

#include <stdio.h>

#define TAGS_BYTES_MAX 255

/* Reads the line at *tags and moves behind it. NULL if it is malformed. */
static struct expression *take_line(const char **tags, struct hearsay_bytes *key)
{
    char whole[TAGS_BYTES_MAX + 8];
    const char *line = *tags;
    size_t size = strcspn(line, "\n");
    *key = bytes_of(line, strcspn(line, "=\n"));
    *tags += size + (line[size] != '\0');
    if (key->size == 0 || key->size == size || size > TAGS_BYTES_MAX) {
        return NULL;
    }
    snprintf(whole, sizeof whole, "^(?:%.*s)$", (int)(size - key->size - 1), line + key->size + 1);
    return expression_create(bytes_of_string(whole));
}

hearsay_err item_tags_check(const char *tags)
{
    hearsay_err err = strlen(tags) > TAGS_BYTES_MAX ? HEARSAY_ERR_TOO_LARGE : HEARSAY_OK;
    for (struct hearsay_bytes key; err == HEARSAY_OK && tags[0] != '\0';) {
        struct expression *e = take_line(&tags, &key);
        err = e == NULL ? HEARSAY_ERR_TAG : HEARSAY_OK;
        expression_destroy(e);
    }
    return err;
}

static struct hearsay_bytes value_of_tag(const struct hearsay_member *member, struct hearsay_bytes wanted)
{
    struct hearsay_bytes key, value;
    for (size_t position = 0; hearsay_next_tag(member, &position, &key, &value);) {
        if (bytes_equal(key, wanted)) {
            return value;
        }
    }
    return bytes_of_string("");
}

bool hearsay_item_is_for(const char *tags, const struct hearsay_member *member)
{
    bool matches = true;
    for (struct hearsay_bytes key; matches && tags != NULL && tags[0] != '\0';) {
        struct expression *e = take_line(&tags, &key);
        matches = e != NULL && expression_matches(e, value_of_tag(member, key));
        expression_destroy(e);
    }
    return matches;
}
