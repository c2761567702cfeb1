/* SPDX-License-Identifier: MIT
 *
 * See serf_names.h. The inspection has checked the state's form, if it calls the node a Serf.
 */
#include "cli/doctor/serf_names.h"

#include "common/rpc/fields.h"
#include "common/text.h"

#include <jansson.h>

/* Returns false for bytes that are no member's name. */
static bool take_name(struct reader *r, char name[HEARSAY_NAME_MAX + 1])
{
    struct hearsay_bytes bytes = msgpack_get_raw(r);
    if (!bytes_are_name(bytes)) {
        return false;
    }
    memcpy(name, bytes.data, bytes.size);
    name[bytes.size] = '\0';
    return true;
}

void serf_names_each(const struct hearsay_inspection *view, void (*take)(void *context, const char *name, enum hearsay_status status),
                     void *context)
{
    struct hearsay_inspect_facts facts;
    struct reader state = reader_of(hearsay_inspect_user_state(view)), left = FIELD_MISSING, all = FIELD_MISSING;
    hearsay_inspect_get_facts(view, &facts);
    (void)reader_u8(&state);
    if (!facts.is_serf || !FIELDS_READ(&state, INTO("LeftMembers", &left), INTO("StatusLTimes", &all))) {
        return;
    }

    json_t *told = must(json_object());
    struct hearsay_member m;
    for (size_t position = 0; hearsay_inspect_next_member(view, &position, &m);) {
        json_object_set_new_nocheck(told, m.name, json_true());
    }

    char name[HEARSAY_NAME_MAX + 1];
    size_t most = json_object_size(told) + SERF_NAMES_MAX;
    for (uint32_t count = msgpack_get_array(&left); count > 0 && !left.is_bad && json_object_size(told) < most; count--) {
        if (take_name(&left, name) && json_object_get(told, name) == NULL) {
            json_object_set_new_nocheck(told, name, json_true());
            take(context, name, HEARSAY_LEFT);
        }
    }

    for (uint32_t count = msgpack_get_map(&all); count > 0 && !all.is_bad && json_object_size(told) < most; count--) {
        if (take_name(&all, name) && json_object_get(told, name) == NULL) {
            json_object_set_new_nocheck(told, name, json_true());
            take(context, name, HEARSAY_FAILED);
        }
        msgpack_skip(&all);
    }
    json_decref(told);
}
