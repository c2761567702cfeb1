/* SPDX-License-Identifier: MIT
 *
 * See extras.h. A value is a short MessagePack map, whose first byte counts its fields.
 */
#include "agent/services/extras.h"

#include "core/wire/msgpack.h"

#define CHECK_FIELDS 5

size_t extras_write(const struct extras *extras, uint8_t value[HEARSAY_SERVICE_VALUE_MAX], size_t size)
{
    struct writer w = writer_of(value, HEARSAY_SERVICE_VALUE_MAX);
    w.size = size;
    if (extras->host.size > 0) {
        msgpack_put_text(&w, "host");
        msgpack_put_raw(&w, extras->host);
        value[0] += !w.is_full;
        size = w.is_full ? size : w.size;
    }
    msgpack_put_text(&w, "checks");
    msgpack_put_array(&w, (uint32_t)extras->check_count);
    for (const struct extra_check *check = extras->checks; check < extras->checks + extras->check_count; check++) {
        msgpack_put_array(&w, CHECK_FIELDS);
        msgpack_put_raw(&w, check->id);
        msgpack_put_raw(&w, check->name);
        msgpack_put_raw(&w, check->notes);
        msgpack_put_raw(&w, check->type);
        msgpack_put_uint(&w, check->state);
    }
    if (w.is_full || extras->check_count == 0) {
        return size;
    }
    value[0]++;
    return w.size;
}

static void read_checks(struct reader *r, struct extras *extras)
{
    extras->check_count = msgpack_get_array(r);
    r->is_bad |= extras->check_count > DEFINITION_CHECKS_MAX;
    for (size_t i = 0; i < extras->check_count && !r->is_bad; i++) {
        struct extra_check *check = &extras->checks[i];
        uint32_t fields = msgpack_get_array(r);
        r->is_bad |= fields < CHECK_FIELDS;
        check->id = msgpack_get_raw(r);
        check->name = msgpack_get_raw(r);
        check->notes = msgpack_get_raw(r);
        check->type = msgpack_get_raw(r);
        check->state = (enum hearsay_service_state)msgpack_get_uint(r, HEARSAY_SERVICE_CRITICAL);
        for (; fields > CHECK_FIELDS && !r->is_bad; fields--) { /* of a later release */
            msgpack_skip(r);
        }
    }
}

void extras_read(struct hearsay_bytes value, struct extras *extras)
{
    struct reader r = reader_of(value);
    extras->host = bytes_of(NULL, 0);
    extras->check_count = 0;
    for (uint32_t left = msgpack_get_map(&r); left > 0 && !r.is_bad; left--) {
        struct hearsay_bytes key = msgpack_get_raw(&r);
        if (msgpack_is(key, "host")) {
            extras->host = msgpack_get_raw(&r);
        } else if (msgpack_is(key, "checks")) {
            read_checks(&r, extras);
        } else {
            msgpack_skip(&r);
        }
    }
    if (r.is_bad) {
        extras->host.size = extras->check_count = 0;
    }
}
