/* SPDX-License-Identifier: MIT
 *
 * Properties of messages, manifests and the limits of the folder.
 */
#include "driver/items/item_list.h"
#include "property.h"
#include "core/items/item_clock.h"
#include "core/wire/item_message.h"

#include <stdio.h>

static void a_message_has_its_documented_bytes(struct rng *rng)
{
    uint8_t expected[] = {74, 8, 1, (uint8_t)rng_next(rng), 2, 'n', '1', 'x'}, bytes[16];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct item_message m;
    HOLDS(item_message_decode(bytes_of(expected, sizeof expected), &m), "it was refused");
    HOLDS(m.kind == ITEM_MESSAGE_PIECE && m.number == 256 + expected[3] && m.name.size == 2 && m.body.size == 1, "it has other fields");
    item_message_encode(&w, &m);
    HOLDS(bytes_equal(writer_bytes(&w), bytes_of(expected, sizeof expected)), "it was written differently");
    HOLDS(!item_message_decode(bytes_of(expected, rng_below(rng, 7)), &m), "a part of its head was accepted");
}

static void the_id_covers_every_byte_and_names_stay_inside(struct rng *rng)
{
    static const char letters[] = "ab./\n \xc3";
    uint8_t bytes[2048] = {0};
    struct manifest m = {.from = "n1", .size = rng_below(rng, 4000000)}, read;
    for (size_t i = rng_below(rng, 5); i-- > 0;) {
        m.name[i] = letters[rng_below(rng, sizeof letters - 1)];
    }
    snprintf(m.tags, sizeof m.tags, "%s", rng_below(rng, 2) == 0 ? "" : "role=web\nzone=a|b");
    if (rng_below(rng, 2) == 0) {
        manifest_set(&m, MANIFEST_KEEPS);
    }
    manifest_finish(&m, bytes);
    HOLDS(bytes[0] == (m.tags[0] == '\0' ? 1 : 2), "version %d", bytes[0]);
    size_t size = manifest_size(&m);
    bool is_inside = m.name[0] != '\0' && m.name[0] != '.' && strpbrk(m.name, "/\n") == NULL;
    HOLDS(manifest_decode(bytes_of(bytes, size), &read) == is_inside, "the name '%s'", m.name);
    HOLDS(strcmp(read.id, m.id) == 0 && strcmp(read.name, m.name) == 0 && read.size == m.size, "it was read differently");
    HOLDS(strcmp(read.from, "n1") == 0 && strcmp(read.marks, m.marks) == 0 && strcmp(read.tags, m.tags) == 0, "its options differ");
    HOLDS(!manifest_decode(bytes_of(bytes, rng_below(rng, size)), &read), "a part was accepted");
    bytes[rng_below(rng, size)] ^= 1;
    (void)manifest_decode(bytes_of(bytes, size), &read);
    HOLDS(strcmp(read.id, m.id) != 0, "a change kept the id");
}

static void manifests_alone_do_not_empty_the_folder(struct rng *rng)
{
    struct item_list l = {.bytes_max = 1000};
    uint64_t all = 0, accepted = 0, now_ms = 0;
    for (unsigned i = 0; i < 40; i++) {
        now_ms += rng_below(rng, 40000);
        struct manifest m = {.size = i < 10 ? 100 : rng_below(rng, 250), .sent_ms = now_ms + i};
        bool is_for_now;
        snprintf(m.id, sizeof m.id, "%u", i);
        snprintf(m.name, sizeof m.name, "%u", i);
        struct item_record *r = item_list_enter(&l, &m), *victim;
        item_record_step(r, i < 10 ? STEP_ACCEPT : STEP_ADMIT);
        r->active_ms = now_ms;
        item_record_step(r, item_list_refusal(&l, r, now_ms, &is_for_now) == NULL ? STEP_ADMIT : STEP_DROP);
        while (item_record_has_files(r) && (victim = item_list_victim(&l, r, now_ms)) != NULL) {
            item_record_step(victim, STEP_DROP);
        }
    }
    for (size_t i = 0; i < l.count; i++) {
        all += item_record_has_files(l.records[i]) ? l.records[i]->manifest.size : 0;
        accepted += l.records[i]->stage >= STAGE_ACCEPTED;
    }
    HOLDS(all <= l.bytes_max && accepted >= 7, "%u bytes, %u accepted items", (unsigned)all, (unsigned)accepted);
    item_list_deinit(&l);
}

static void every_evicted_item_had_to_go(struct rng *rng)
{
    struct item_list l = {.bytes_max = 1000};
    for (unsigned i = 0; i < 40; i++) {
        struct manifest m = {.size = rng_below(rng, rng_below(rng, 2) == 0 ? 20 : 700), .sent_ms = i};
        uint64_t smallest = UINT64_MAX, all = 0;
        bool is_for_now, keeps = rng_below(rng, 8) == 0;
        snprintf(m.id, sizeof m.id, "%u", i);
        snprintf(m.name, sizeof m.name, "%u", (unsigned)rng_below(rng, 20));
        snprintf(m.marks, sizeof m.marks, "%s", keeps ? "\tk" : "");
        struct item_record *r = item_list_enter(&l, &m), *victim;
        item_record_step(r, STEP_ACCEPT);
        item_record_step(r, item_list_refusal(&l, r, 0, &is_for_now) == NULL ? STEP_ADMIT : STEP_DROP);
        while (item_record_has_files(r) && (victim = item_list_victim(&l, r, 0)) != NULL) {
            HOLDS(keeps || !manifest_has(&victim->manifest, MANIFEST_KEEPS) || (item_record_effects(r, victim) & ITEM_REPLACES) != 0,
                  "a kept item made room");
            item_record_step(victim, STEP_DROP);
            smallest = victim->manifest.size < smallest ? victim->manifest.size : smallest;
        }
        for (size_t k = 0; k < l.count; k++) {
            all += item_record_has_files(l.records[k]) ? l.records[k]->manifest.size : 0;
        }
        HOLDS(all <= l.bytes_max && smallest > l.bytes_max - all, "%u bytes are used, and %u went", (unsigned)all, (unsigned)smallest);
    }
    item_list_deinit(&l);
}

static void a_minority_of_wrong_clocks_changes_nothing(struct rng *rng)
{
    const uint64_t right_ms = 1800000000000, now = 5000000;
    struct item_clock clock = {0};
    uint32_t count = 3 + (uint32_t)rng_below(rng, ITEM_CLOCK_PEERS - 1), first_wrong = (uint32_t)rng_below(rng, count);
    uint64_t found_ms, pair_ms;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t unix_ms = (i + first_wrong) % count < (count - 1) / 2 ? rng_below(rng, 2 * right_ms) : right_ms + rng_below(rng, 100);
        if (i == 0) {
            item_clock_set(&clock, now, unix_ms);
            HOLDS(item_clock_time(&clock, now, 0, &found_ms) == HEARSAY_CLOCK_ALONE && found_ms == unix_ms, "one clock is a majority");
        } else {
            item_clock_hear(&clock, now, i, rng_next(rng), 0); /* only a member's last word counts */
            item_clock_hear(&clock, now, i, unix_ms, 0);
        }
    }
    bool is_agreed = item_clock_time(&clock, now, count - 1, &found_ms) == HEARSAY_CLOCK_AGREED;
    HOLDS(is_agreed && found_ms + 1100 > right_ms && found_ms < right_ms + 1100, "%u clocks: %llu", count, (unsigned long long)found_ms);

    struct item_clock pair = {0};
    uint64_t own_ms = rng_below(rng, 2) == 0 ? right_ms - 60000 : right_ms + 60000;
    item_clock_set(&pair, now, own_ms);
    HOLDS(item_clock_meet(&pair, now), "it was not alone");
    item_clock_hear(&pair, now, 1, right_ms, 0);
    HOLDS(item_clock_time(&pair, now, 1, &pair_ms) == HEARSAY_CLOCK_OWN && pair_ms == (own_ms < right_ms ? own_ms : right_ms),
          "of two clocks, the later counts");
    item_clock_hear(&pair, now, 1, right_ms, item_clock_majority_ms(&clock, now));
    HOLDS(item_clock_time(&pair, now, 1, &pair_ms) == HEARSAY_CLOCK_AGREED && pair_ms - right_ms < 100, "a member's majority is ignored");
    HOLDS(item_clock_majority_ms(&pair, now) == 0, "it passes another member's majority on");
}

/* The steady clock of a paused virtual machine stands still, so the clocks that it has heard seem recent, and are behind. */
static void a_majority_outruns_old_clocks_only_if_our_own_agrees(struct rng *rng)
{
    const uint64_t before_ms = 1800000000000, after_ms = before_ms + 120000 + rng_below(rng, 86400000), now = 5000000;
    bool was_paused = rng_below(rng, 2) == 0; /* otherwise the majority is that of two fast clocks */
    struct item_clock clock = {0};
    for (uint32_t slot = 1; slot <= ITEM_CLOCK_PEERS; slot++) {
        item_clock_hear(&clock, now, slot, before_ms, before_ms);
    }

    uint64_t found_ms, right_ms = was_paused ? after_ms : before_ms;
    item_clock_set(&clock, now, right_ms);
    item_clock_hear(&clock, now + 1000, 1, after_ms, after_ms);
    (void)item_clock_time(&clock, now + 1000, ITEM_CLOCK_PEERS, &found_ms);
    HOLDS(found_ms + 1000 > right_ms && found_ms < right_ms + 1000, "the time is %llu", (unsigned long long)found_ms);
}

static void retire(void *, struct item_record *r)
{
    item_record_step(r, STEP_RETIRE);
}

static void other_names_do_not_displace_what_replaced_a_kept_version(struct rng *rng)
{
    static struct item_record records[ITEM_LIST_MAX];
    struct item_list l = {.count = ITEM_LIST_MAX};
    uint64_t one_in = 1 + rng_below(rng, 8);
    for (size_t i = 0; i < l.count; i++) {
        l.records[i] = &records[i];
        records[i].stage = STAGE_DROPPED;
        records[i].memory = MEMORY_KNOWN;
        records[i].replaces_kept = rng_below(rng, one_in) == 0;
    }

    item_list_trim(&l, retire, NULL);

    size_t marked = 0, remembered = 0;
    for (size_t i = 0; i < l.count; i++) {
        bool is_reserved = records[i].replaces_kept && ++marked <= ITEM_LIST_RESERVED_MAX;
        HOLDS(!is_reserved || records[i].memory == MEMORY_KNOWN, "marked record %zu was forgotten", marked);
        remembered += records[i].memory == MEMORY_KNOWN;
    }
    HOLDS(remembered == ITEM_LIST_REMEMBERED_MAX, "%zu records stay", remembered);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {
        {"a message has its documented bytes", a_message_has_its_documented_bytes},
        {"the id covers every byte, and names stay inside", the_id_covers_every_byte_and_names_stay_inside},
        {"manifests alone do not empty the folder", manifests_alone_do_not_empty_the_folder},
        {"every evicted item had to go", every_evicted_item_had_to_go},
        {"other names do not displace what replaced a kept version", other_names_do_not_displace_what_replaced_a_kept_version},
        {"a minority of wrong clocks changes nothing", a_minority_of_wrong_clocks_changes_nothing},
        {"a majority outruns old clocks only if our own agrees", a_majority_outruns_old_clocks_only_if_our_own_agrees},
    };
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
