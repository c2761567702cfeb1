/* SPDX-License-Identifier: MIT
 *
 * See flapping.h. A deploy and its rollback are two falls at most, and none during a drain or another maintenance.
 */
#include "agent/services/own.h"

#include "common/rpc/json.h"

static constexpr uint64_t WINDOW_MS = 300000;
static constexpr unsigned NOTES_LISTED = 8;

static bool is_recent(const struct registry *r, uint64_t at_ms)
{
    return at_ms != 0 && uv_now(r->checks.loop) - at_ms <= WINDOW_MS;
}

void flapping_note_fall(struct registry *r, struct flapping *f)
{
    memmove(f->fell_ms, f->fell_ms + 1, sizeof f->fell_ms - sizeof f->fell_ms[0]);
    r->fell_ms = f->fell_ms[FLAPPING_FALLS - 1] = uv_now(r->checks.loop);
}

static const struct check *find_flapping(const struct own *own)
{
    for (size_t i = 0; i < own->d.check_count; i++) {
        if (is_recent(own->registry, own->checks[i]->flapping.fell_ms[0])) {
            return own->checks[i];
        }
    }
    return nullptr;
}

static void put_note(const struct own *own, const struct check *check, struct text *items)
{
    char *text = text_format("The check '%.63s' has taken %s out of rotation at least %u times within %u minutes.", check->definition->name,
                             own->d.id, FLAPPING_FALLS, (unsigned)(WINDOW_MS / 60000));
    uint64_t age_ms = uv_now(own->registry->checks.loop) - check->flapping.fell_ms[0];

    json_item(items, FIELDS(field_str("text", text), field_uint("age_ms", age_ms), field_str("service", own->d.name)));
    free(text);
}

uint64_t flapping_list(const struct registry *r, struct text *items)
{
    if (r == nullptr || !is_recent(r, r->fell_ms)) {
        return 0;
    }

    uint64_t digest = 0;
    unsigned listed = 0;
    for (const struct own *own = r->first; own != nullptr && listed < NOTES_LISTED; own = own->next) {
        const struct check *check = find_flapping(own);
        if (check == nullptr) {
            continue;
        }

        listed++;
        digest += bytes_hash(bytes_of_string(own->d.id), 1);
        if (items != nullptr) {
            put_note(own, check, items);
        }
    }
    return digest;
}
