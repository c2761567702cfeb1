/* SPDX-License-Identifier: MIT
 *
 * See notes.h.
 */
#include "core/store/notes.h"

#define NOTES_PREFIX "_service/~" /* no node may write such a key, because it has no id (owned.c) */
#define NOTES_PREFIX_SIZE (sizeof NOTES_PREFIX - 1)
#define NOTES_KEY_SIZE (NOTES_PREFIX_SIZE + 16)

uint64_t notes_floor(const struct replica *s, const struct turn *turn)
{
    uint64_t now = hlc_now(&s->hlc, turn->host_now), kept = hlc_of_ms(turn->options->forget_after_ms);
    return now > kept ? now - kept : 0;
}

static const struct entry *entry_of_note(const struct replica *s, const struct purged_key *note)
{
    struct index_item item;
    uint64_t at = note->place;
    unsigned rank = 0;
    return index_next(&s->store.index, &at, &rank, &item) && item.place == note->place ? item.entry : NULL;
}

bool notes_may_tell(const struct replica *s, const struct purged_key *note)
{
    const struct entry *entry = entry_of_note(s, note);
    return entry == NULL || !entry_is_live(entry);
}

static bool write_note(struct replica *s, struct turn *turn, const struct purged_key *note)
{
    char text[NOTES_KEY_SIZE] = NOTES_PREFIX;
    for (unsigned i = 0; i < 16; i++) {
        text[NOTES_PREFIX_SIZE + i] = "0123456789abcdef"[note->place >> (60 - 4 * i) & 15];
    }
    struct hearsay_bytes key = bytes_of(text, sizeof text);
    return replica_dig_up(s, turn, entry_place(&s->store.keys, key), key, note->hlc);
}

bool notes_take(struct replica *s, struct turn *turn, const struct purged_key *note)
{
    const struct entry *entry = entry_of_note(s, note);
    if (note->hlc > s->tombstones.purge_hlc || note->hlc <= notes_floor(s, turn) ||
        !purged_keys_wants(&s->store.purged_keys, note->place, note->hlc) || (entry != NULL && entry->hlc >= note->hlc)) {
        return true;
    }
    if (s->is_disk_failing || batches_is_full(&s->batches)) {
        return false;
    }
    bool has_value = entry != NULL && entry_is_live(entry);
    return has_value ? replica_dig_up(s, turn, note->place, entry_key(entry), note->hlc) : write_note(s, turn, note);
}

bool notes_absorb(struct replica *s, const struct entry *entry)
{
    struct hearsay_bytes key = entry_key(entry);
    uint64_t place = 0;
    if (entry_is_live(entry) || key.size != NOTES_KEY_SIZE || memcmp(key.data, NOTES_PREFIX, NOTES_PREFIX_SIZE) != 0) {
        return false;
    }
    for (size_t i = NOTES_PREFIX_SIZE; i < NOTES_KEY_SIZE; i++) {
        uint8_t digit = key.data[i];
        if ((digit < '0' || digit > '9') && (digit < 'a' || digit > 'f')) {
            return false; /* a service of a node whose name begins with ~ */
        }
        place = place << 4 | (uint64_t)(digit <= '9' ? digit - '0' : digit - 'a' + 10);
    }
    purged_keys_add(&s->store.purged_keys, place, entry->hlc);
    return true;
}
