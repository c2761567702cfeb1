/* SPDX-License-Identifier: MIT
 *
 * See extras.h. A value is a short MessagePack map, whose first byte counts its fields.
 */
#include "agent/services/extras.h"

#include "common/rpc/fields.h"

#define CHECK_FIELDS 5

static void add_text(struct writer *w, uint8_t *fields, const char *key, struct hearsay_bytes text)
{
    if (text.size > 0) {
        msgpack_put_text(w, key);
        msgpack_put_raw(w, text);
        ++*fields;
    }
}

size_t extras_write(const struct extras *extras, unsigned texts, uint8_t value[HEARSAY_SERVICE_VALUE_MAX], size_t size)
{
    struct writer w = writer_of(value, HEARSAY_SERVICE_VALUE_MAX);
    w.size = size;

    add_text(&w, value, "host", extras->host);
    add_text(&w, value, "node_maintenance", extras->node_maintenance);

    if (extras->check_count > 0) {
        msgpack_put_text(&w, "checks");
        msgpack_put_array(&w, (uint32_t)extras->check_count);
        value[0]++;
    }

    for (const struct extra_check *check = extras->checks; check < extras->checks + extras->check_count; check++) {
        msgpack_put_array(&w, CHECK_FIELDS);
        msgpack_put_raw(&w, bytes_of(check->id.data, texts > 0 ? check->id.size : 0));
        msgpack_put_raw(&w, bytes_of(check->name.data, texts > 1 ? check->name.size : 0));
        msgpack_put_raw(&w, bytes_of(check->notes.data, texts > 2 ? check->notes.size : 0));
        msgpack_put_raw(&w, check->type);
        msgpack_put_uint(&w, check->state);
    }
    return w.is_full ? 0 : w.size;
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
    struct reader r = reader_of(value), checks = FIELD_MISSING;
    extras->host = extras->node_maintenance = bytes_of(NULL, 0);
    bool is_read =
        FIELDS_READ(&r, INTO("host", &extras->host), INTO("node_maintenance", &extras->node_maintenance), INTO("checks", &checks));
    read_checks(&checks, extras);
    if (!is_read || checks.is_bad) {
        extras->host.size = extras->node_maintenance.size = extras->check_count = 0;
    }
}
