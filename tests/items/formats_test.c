/* SPDX-License-Identifier: MIT
 *
 * Properties of messages, manifests and the limits of the folder.
 */
#include "driver/items/item_list.h"
#include "property.h"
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
    manifest_finish(&m, bytes);
    size_t size = manifest_size(&m);
    bool is_inside = m.name[0] != '\0' && m.name[0] != '.' && strpbrk(m.name, "/\n") == NULL;
    HOLDS(manifest_decode(bytes_of(bytes, size), &read) == is_inside, "the name '%s'", m.name);
    HOLDS(strcmp(read.id, m.id) == 0 && strcmp(read.name, m.name) == 0 && read.size == m.size, "it was read differently");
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
        struct item_record *r = item_list_enter(&l, &m), *victim;
        r->is_accepted = i < 10;
        r->active_ms = now_ms;
        r->is_on_disk = item_list_refusal(&l, r, now_ms, &is_for_now) == NULL;
        while (r->is_on_disk && (victim = item_list_victim(&l, r, now_ms)) != NULL) {
            victim->is_on_disk = false;
        }
    }
    for (size_t i = 0; i < l.count; i++) {
        all += l.records[i]->is_on_disk ? l.records[i]->manifest.size : 0;
        accepted += l.records[i]->is_on_disk && l.records[i]->is_accepted;
    }
    HOLDS(all <= l.bytes_max && accepted >= 7, "%u bytes, %u accepted items", (unsigned)all, (unsigned)accepted);
    item_list_deinit(&l);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {
        {"a message has its documented bytes", a_message_has_its_documented_bytes},
        {"the id covers every byte, and names stay inside", the_id_covers_every_byte_and_names_stay_inside},
        {"manifests alone do not empty the folder", manifests_alone_do_not_empty_the_folder},
    };
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
