/* SPDX-License-Identifier: MIT
 *
 * Snapshot files: whatever is replayed can be written again, line by line, and reads as the same places.
 */
#include "fuzz.h"

#include "agent/storage/snapshot.h"

#include <hearsay/hearsay_uv.h>

static void write_alive(void *context, void *item)
{
    const struct place *place = item;
    char address[56];
    hearsay_address_text(&place->address, address, sizeof address);
    if (place->is_alive && places_can_write(place->name)) {
        text_printf(context, "alive: %s %s\n", place->name, address);
    }
}

struct comparison {
    const struct places *other;
    size_t count;
};

static void compare(void *context, void *item)
{
    const struct place *place = item;
    struct comparison *c = context;
    const struct place *other = places_find(c->other, place->name);
    char one[56], two[56];
    FUZZ_CHECK(other != NULL && other->is_alive);
    hearsay_address_text(&place->address, one, sizeof one);
    hearsay_address_text(&other->address, two, sizeof two);
    FUZZ_CHECK(strcmp(one, two) == 0);
    c->count++;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct places places = {0}, again = {0};
    struct snapshot_clocks clocks = {0};
    struct text lines = {0};
    struct lines_skipped skipped;
    if (size < 1) {
        return 0;
    }
    const char *text = (const char *)data + 1;
    (void)snapshot_replay(text, size - 1, (data[0] & 1) != 0, &places, &clocks, &skipped);
    FUZZ_CHECK(skipped.count < size && skipped.first < size && places.alive <= places.count && places.count <= size / 8);
    places_visit(&places, write_alive, &lines);
    if (lines.size > 0) {
        struct comparison c = {&places, 0};
        FUZZ_CHECK(snapshot_replay(lines.data, lines.size, false, &again, &clocks, &skipped) && skipped.count == 0);
        FUZZ_CHECK(again.count <= places.alive);
        places_visit(&again, compare, &c);
        FUZZ_CHECK(c.count == again.count);
    }
    text_deinit(&lines);
    places_deinit(&places);
    places_deinit(&again);
    return 0;
}
