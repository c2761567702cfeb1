/* SPDX-License-Identifier: MIT
 *
 * See totals.h: the sums of the others' shares. The first read of a name walks its entries. From then on, its tally follows the changes of
 * the store, so a read costs the same however many processes have left a share. A tally ends with its last entry, so the store bounds
 * their memory.
 */
#include "driver/totals/totals.h"

#include "core/base/bytes.h"
#include "driver/totals/trees.h"

#include <stdlib.h>

/* What a tally knows of one entry. A change does not tell the former value, which must leave the sum. */
struct term {
    struct hearsay_bytes owner;
    int64_t value;
    uint8_t owner_bytes[];
};

struct tally {
    enum total_kind kind;
    struct hearsay_bytes name;
    uint64_t member_events; /* so many had come when it began */
    struct totals_sum sum;
    void *terms;   /* a tree of all, by owner */
    void *counted; /* those in the sum, by value */
    void *damaged; /* by owner */
    uint8_t name_bytes[];
};

static int by_owner(const void *a, const void *b)
{
    const struct term *x = a, *y = b;
    return bytes_compare(x->owner, y->owner);
}

static int by_value(const void *a, const void *b)
{
    const struct term *x = a, *y = b;
    if (x->value == y->value) {
        return by_owner(a, b);
    }
    return x->value < y->value ? -1 : 1;
}

static int by_name(const void *a, const void *b)
{
    const struct tally *x = a, *y = b;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind : bytes_compare(x->name, y->name);
}

/* ---- terms ---- */

static bool is_counted(const struct totals *t, enum total_kind kind, struct hearsay_bytes owner)
{
    if (bytes_equal(owner, bytes_of_string(t->owners[kind]))) {
        return false; /* our share in memory is newer */
    }
    if (kind == TOTAL_COUNTER) {
        return true;
    }

    enum hearsay_status status = totals_status_of(t->host.node, owner);
    return status == HEARSAY_ALIVE || status == HEARSAY_SUSPECT || status == HEARSAY_LEAVING; /* a leaver deletes its gauges itself */
}

[[nodiscard]] static bool add_term(const struct totals *t, struct tally *tally, struct hearsay_bytes owner, struct hearsay_bytes text)
{
    struct term *term = malloc(sizeof *term + owner.size);
    if (term == nullptr) {
        return false;
    }

    *term = (struct term){.owner = {term->owner_bytes, owner.size}};
    bytes_copy(term->owner_bytes, owner.data, owner.size);
    if (tsearch(term, &tally->terms, by_owner) == nullptr) {
        free(term);
        return false;
    }

    if (!totals_parse(text, &term->value)) {
        tally->sum.total.damaged++;
        return tsearch(term, &tally->damaged, by_owner) != nullptr;
    }
    if (is_counted(t, tally->kind, owner)) {
        totals_sum_add(&tally->sum, term->value);
        return tsearch(term, &tally->counted, by_value) != nullptr;
    }
    return true;
}

static void remove_term(struct tally *tally, struct term *term)
{
    if (tdelete(term, &tally->counted, by_value) != nullptr) {
        totals_sum_subtract(&tally->sum, term->value);
    }
    if (tdelete(term, &tally->damaged, by_owner) != nullptr) {
        tally->sum.total.damaged--;
    }

    tdelete(term, &tally->terms, by_owner);
    free(term);
}

/* ---- tallies ---- */

static struct tally *find_tally(const struct totals *t, enum total_kind kind, struct hearsay_bytes name)
{
    return tree_find(t->tallies, &(struct tally){.kind = kind, .name = name}, by_name);
}

static void end_tally(struct totals *t, struct tally *tally)
{
    while (tally->terms != nullptr) {
        remove_term(tally, tree_first(tally->terms));
    }
    tdelete(tally, &t->tallies, by_name);
    free(tally);
}

/* Returns nullptr if memory is out. */
static struct tally *begin_tally(struct totals *t, enum total_kind kind, struct hearsay_bytes name)
{
    struct tally *tally = malloc(sizeof *tally + name.size);
    if (tally == nullptr) {
        return nullptr;
    }

    *tally = (struct tally){.kind = kind, .member_events = t->member_events};
    tally->name = bytes_of(memcpy(tally->name_bytes, name.data, name.size), name.size);
    bool has_memory = tsearch(tally, &t->tallies, by_name) != nullptr;

    char room[HEARSAY_KEY_MAX];
    struct hearsay_bytes prefix = totals_key(room, kind, name, ""), after = {};
    for (struct hearsay_entry entry; has_memory && hearsay_next_entry(t->host.node, prefix, &after, &entry);) {
        struct hearsay_bytes owner = bytes_of(entry.key.data + prefix.size, entry.key.size - prefix.size);
        has_memory = add_term(t, tally, owner, entry.value);
    }

    if (!has_memory) {
        end_tally(t, tally);
        return nullptr;
    }
    return tally;
}

void tallies_clear(struct totals *t)
{
    while (t->tallies != nullptr) {
        end_tally(t, tree_first(t->tallies));
    }
}

static void follow_key(struct totals *t, enum total_kind kind, const struct hearsay_entry *entry)
{
    struct hearsay_bytes name, owner;
    struct tally *tally = totals_split_key(entry->key, kind, &name, &owner) ? find_tally(t, kind, name) : nullptr;
    if (tally == nullptr) {
        return;
    }

    struct term *former = tree_find(tally->terms, &(struct term){.owner = owner}, by_owner);
    if (former != nullptr) {
        remove_term(tally, former);
    }

    bool has_memory = entry->is_tombstone || add_term(t, tally, owner, entry->value);
    if (!has_memory || tally->terms == nullptr) {
        end_tally(t, tally);
    }
}

void tallies_follow(struct totals *t)
{
    if (t->tallies == nullptr) {
        t->tallied_change = UINT64_MAX;
    }

    struct hearsay_entry entry;
    for (enum hearsay_change change; (change = hearsay_next_change(t->host.node, bytes_of_string("_"), &t->tallied_change, &entry));) {
        if (change == HEARSAY_CHANGE_TOO_OLD) {
            tallies_clear(t);
        } else {
            follow_key(t, TOTAL_COUNTER, &entry);
            follow_key(t, TOTAL_GAUGE, &entry);
        }
    }
}

/* ---- reading ---- */

/* The key is the store's own, because that stays valid until the node changes. */
static struct hearsay_bytes key_of(const struct totals *t, const struct tally *tally, const struct term *term)
{
    char room[HEARSAY_KEY_MAX];
    size_t size = totals_key(room, tally->kind, tally->name, "").size;
    bytes_copy(room + size, term->owner.data, term->owner.size);

    struct hearsay_entry entry = {};
    (void)hearsay_get(t->host.node, bytes_of(room, size + term->owner.size), &entry);
    return entry.key;
}

static struct totals_sum sum_of(const struct totals *t, const struct tally *tally)
{
    struct totals_sum sum = tally->sum;
    const struct term *least = tree_first(tally->counted), *most = tree_last(tally->counted);
    sum.total.least = least != nullptr ? least->value : 0;
    sum.total.most = most != nullptr ? most->value : 0;

    if (tally->damaged != nullptr) {
        sum.total.damaged_key = key_of(t, tally, tree_first(tally->damaged));
    }
    return sum;
}

bool tallies_read(struct totals *t, enum total_kind kind, struct hearsay_bytes name, struct totals_sum *sum)
{
    tallies_follow(t); /* the event of a change may still wait */

    /* Which shares of a gauge count depends on the members. Those also bound the cost of a new tally. */
    struct tally *tally = find_tally(t, kind, name);
    if (tally != nullptr && kind == TOTAL_GAUGE && tally->member_events != t->member_events) {
        end_tally(t, tally);
        tally = nullptr;
    }
    if (tally == nullptr) {
        tally = begin_tally(t, kind, name);
    }
    if (tally == nullptr) {
        return false;
    }

    *sum = sum_of(t, tally);
    if (tally->terms == nullptr) {
        end_tally(t, tally);
    }
    return true;
}
