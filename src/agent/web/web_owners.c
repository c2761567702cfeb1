/* SPDX-License-Identifier: MIT
 *
 * GET /v1/owners/KEY: the members that own a key. It changes nothing and shows only names of members, so it needs neither a right nor
 * --http-commands. The answer names this member too, so that a program can tell whether it is the owner.
 */
#include "agent/web/web.h"

#include "core/base/base64.h"

#define OWNERS_MOST 1000

static struct hearsay_bytes read_key(struct call *call, uint8_t room[HEARSAY_KEY_MAX])
{
    const char *base64 = call_argument(call, "key_base64");
    int times_given = (call->name[0] != '\0') + (call_argument(call, "key") != NULL) + (base64 != NULL);
    if (times_given != 1) {
        call->fault = "give the key once: as /v1/owners/KEY, or as key or key_base64";
    }
    if (base64 == NULL) {
        return bytes_of_string(web_kv_key(call));
    }

    int size = base64_decode(bytes_of_string(base64), room, HEARSAY_KEY_MAX);
    if (size < 0) {
        call->fault = "key_base64 must be at most 512 bytes in base64, percent-encoded";
        return bytes_of(NULL, 0);
    }
    return bytes_of(room, (size_t)size);
}

static void read_candidates(struct call *call, struct owners_query *query)
{
    struct hearsay_placement *placement = &query->placement;
    call_text(call, "tag", &placement->tag);
    call_text(call, "value", &placement->value);
    call_text(call, "site_tag", &placement->site_tag);
    call_text(call, "service", &query->service);

    bool has_tag = placement->tag != NULL;
    bool is_tag_malformed = has_tag && (placement->tag[0] == '\0' || strchr(placement->tag, '=') != NULL);
    if (is_tag_malformed || (placement->value != NULL && !has_tag)) {
        call->fault = "give the tag and its value apart, as in tag=role&value=cache";
    } else if (query->service != NULL && has_tag) {
        call->fault = "service and tag exclude each other: give one of them";
    } else if (query->service != NULL && query->service[0] == '\0') {
        call->fault = "service needs a name, as in service=worker";
    }
}

static void give_owners(struct call *call, const struct words *owners)
{
    struct text names = {0};
    for (size_t i = 0; i < owners->count; i++) {
        json_item_str(&names, owners->at[i]);
    }

    json_line(&call->body, FIELDS(field_list("owners", &names), field_str("self", call->agent->name)));
    text_deinit(&names);
    call_give(call);
}

void web_owners(struct call *call)
{
    uint8_t room[HEARSAY_KEY_MAX];
    uint64_t count = 1;
    struct owners_query query = {.key = read_key(call, room)};
    read_candidates(call, &query);
    call_number(call, "count", 1, OWNERS_MOST, &count, "count must be a number from 1 to 1000");
    if (call_has_fault(call)) {
        return;
    }

    struct words owners = {0};
    struct op_result result = ops_owners(call->agent, &query, (size_t)count, &owners);
    if (!call_refuses(call, result)) {
        give_owners(call, &owners);
    }
    lists_free_words(&owners);
}
