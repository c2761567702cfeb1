/* SPDX-License-Identifier: MIT
 *
 * See owned.h.
 */
#include "core/store/owned.h"

#define REFUTE_EVERY_MS 1000 /* so that a liar cannot make us write without end */

/* The node in the key; none when the key has no id. */
static struct hearsay_bytes owner_of(struct hearsay_bytes key)
{
    const uint8_t *name = key.data + sizeof OWNED_PREFIX - 1, *end = key.data + key.size;
    while (end > name && end[-1] != '/') {
        end--;
    }
    bool is_whole = end - name > 1 && end < key.data + key.size;
    return is_whole ? bytes_of(name, (size_t)(end - name) - 1) : bytes_of(NULL, 0);
}

static uint64_t origin_of(const struct replica *s, struct hearsay_bytes name)
{
    return siphash_of(&s->store.keys.value, name);
}

/* Can it speak for itself? */
static bool is_there(const struct members *m, struct hearsay_bytes name)
{
    uint32_t slot = members_find(m, name);
    return slot != MEMBERS_NONE && members_is_living(m, slot);
}

static bool is_allowed(const struct replica *s, const struct members *m, const struct hearsay_entry *entry, uint64_t writer)
{
    struct hearsay_bytes owner = owner_of(entry->key);
    return owner.size > 0 && (writer == origin_of(s, owner) || (entry->is_tombstone && !is_there(m, owner)));
}

bool owned_may_write(const struct replica *s, const struct members *m, const struct hearsay_entry *entry)
{
    return !owned_is_key(entry->key) || is_allowed(s, m, entry, s->origin);
}

uint32_t owned_find_owner(const struct members *m, struct hearsay_bytes key)
{
    return owner_of(key).size == 0 ? MEMBERS_NONE : members_find(m, owner_of(key));
}

hearsay_err owned_delete_for_owner(struct replica *s, struct turn *turn, struct hearsay_bytes key, uint32_t *ticket)
{
    return replica_put_as(s, turn, origin_of(s, owner_of(key)), &(struct hearsay_entry){.key = key, .is_tombstone = true}, 0, 1, ticket);
}

bool owned_write_again(struct replica *s, struct turn *turn, struct hearsay_bytes key)
{
    const struct entry *ours = store_find(&s->store, entry_place(&s->store.keys, key), key);
    struct hearsay_entry again = {.key = key, .is_tombstone = true};
    if (ours != NULL) {
        again = entry_view(ours);
    }

    uint64_t now = hlc_now(&s->hlc, turn->host_now);
    uint64_t ttl_ms = !again.is_tombstone && again.expires_hlc > now ? hlc_ms(again.expires_hlc - now) + 1 : 0;
    return replica_put(s, turn, &again, ttl_ms, 1, NULL) == HEARSAY_OK;
}

static void refute(struct owned *owned, struct replica *s, struct turn *turn, const struct hearsay_entry *claim)
{
    if (turn->now < owned->refute_at || !hlc_witness(&s->hlc, turn->host_now, claim->version.hlc)) {
        return;
    }
    owned->refute_at = turn->now + turn_ms(REFUTE_EVERY_MS);
    (void)owned_write_again(s, turn, claim->key); /* when that cannot be, the claim comes again */
}

bool owned_may_take(struct owned *owned, struct replica *s, const struct members *m, struct turn *turn, const struct hearsay_entry *entry)
{
    if (!owned_is_key(entry->key) || is_allowed(s, m, entry, entry->version.origin)) {
        return true;
    }
    turn->counters->drop_entry_foreign++;
    if (origin_of(s, owner_of(entry->key)) == s->origin) {
        refute(owned, s, turn, entry);
    }
    return false;
}
