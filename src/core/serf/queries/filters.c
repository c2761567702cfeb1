/* SPDX-License-Identifier: MIT
 *
 * See filters.h. A filter that cannot be read, or whose expression the matcher refuses, means nobody.
 */
#include "core/serf/queries/filters.h"

#include "core/wire/msgpack.h"
#include "core/wire/serf_message.h"

#define FILTER_BYTES_MAX 4096

static bool is_named(struct reader names, struct hearsay_bytes name)
{
    bool is_there = false;
    for (uint32_t n = msgpack_get_array(&names); n > 0 && !names.is_bad; n--) {
        is_there |= bytes_equal(msgpack_get_raw(&names), name);
    }
    return is_there;
}

static bool strip_start(struct hearsay_bytes *text, const char *start)
{
    if (!bytes_begin_with(*text, start)) {
        return false;
    }
    *text = bytes_of(text->data + strlen(start), text->size - strlen(start));
    return true;
}

static bool strip_end(struct hearsay_bytes *text, char end)
{
    bool has_end = text->size > 0 && text->data[text->size - 1] == end;
    text->size -= has_end;
    return has_end;
}

/* `hearsay query --tag` writes a whole value as ^(?:VALUE)$. */
static bool match_plain_text(struct hearsay_bytes wanted, struct hearsay_bytes value)
{
    bool is_first = strip_start(&wanted, "^");
    bool is_last = strip_end(&wanted, '$');
    if (strip_start(&wanted, "(?:") && !strip_end(&wanted, ')')) {
        return false;
    }

    for (size_t start = 0, end = wanted.size; end <= value.size; start++, end++) {
        bool may_lie_here = (!is_first || start == 0) && (!is_last || end == value.size);
        if (may_lie_here && bytes_equal(bytes_of(value.data + start, wanted.size), wanted)) {
            return true;
        }
    }
    return false;
}

bool filters_match(const struct hearsay_matcher *matcher, struct hearsay_bytes filters, struct hearsay_bytes name, struct hearsay_bytes meta)
{
    struct reader r = serf_filters_begin(filters);
    struct serf_filter filter;
    while (serf_next_filter(&r, &filter)) {
        bool is_meant = false;
        if (filter.type == SERF_FILTER_NAMES) {
            is_meant = is_named(filter.names, name);
        } else if (filter.type == SERF_FILTER_TAG && matcher->match != NULL) {
            is_meant = matcher->match(matcher->context, filter.expression, serf_tags_find(meta, filter.tag));
        } else if (filter.type == SERF_FILTER_TAG) {
            is_meant = match_plain_text(filter.expression, serf_tags_find(meta, filter.tag));
        }
        if (!is_meant) {
            return false;
        }
    }
    return !r.is_bad;
}

/* Each filter is a raw of its own, so it is written beside first. */
static void put_filter(struct writer *w, const struct writer *filter)
{
    msgpack_put_raw(w, writer_bytes(filter));
    w->is_full |= filter->is_full;
}

void filters_write(struct writer *w, const struct hearsay_question *question)
{
    uint8_t room[FILTER_BYTES_MAX];
    if (question->node_count == 0 && question->tag_count == 0) {
        return;
    }
    msgpack_put_array(w, (uint32_t)((question->node_count > 0) + question->tag_count));
    if (question->node_count > 0) {
        struct writer names = writer_of(room, sizeof room);
        writer_u8(&names, SERF_FILTER_NAMES);
        msgpack_put_array(&names, (uint32_t)question->node_count);
        for (size_t i = 0; i < question->node_count; i++) {
            msgpack_put_text(&names, question->nodes[i]);
        }
        put_filter(w, &names);
    }
    for (size_t i = 0; i < question->tag_count; i++) {
        struct writer tag = writer_of(room, sizeof room);
        writer_u8(&tag, SERF_FILTER_TAG);
        struct msgpack_map map = msgpack_begin_map(&tag);
        msgpack_add_text(map, "Expr", question->tags[i].value);
        msgpack_add_text(map, "Tag", question->tags[i].key);
        put_filter(w, &tag);
    }
}
