/* SPDX-License-Identifier: MIT
 *
 * Shares member records between nodes by copy-on-write, so that a large simulated cluster fits into memory. Callers do not expect a
 * write to a member to fail, so the process ends if a copy gets no memory. Nodes therefore share records only if the host asks for it.
 */
#include "core/membership/roster.h"

#include "core/base/check.h"

struct roster_copy {
    struct member member;
    struct member *original;
    struct roster_copy *next; /* of this turn */
    uint32_t slot;
};

_Static_assert(sizeof(struct roster_copy) <= POOL_CELL, "a copy fills one cell of the pool");

static struct hearsay_bytes name_key(const void *owner, uint32_t number)
{
    const struct roster *roster = owner;
    return pool_name(roster->members[number].identity);
}

static struct hearsay_bytes host_key(const void *owner, uint32_t number)
{
    const struct roster *roster = owner;
    const struct hearsay_address *address = &roster->members[number].identity->address;
    return bytes_of(address->bytes, address->size);
}

static struct member record_of(const struct member *theirs, struct member pattern)
{
    pattern.identity = theirs->identity;
    pattern.status_ltime = theirs->status_ltime;
    pattern.incarnation = theirs->incarnation;
    return pattern;
}

static bool is_equal(const struct member *a, const struct member *b)
{
    return memcmp((const uint8_t *)a, (const uint8_t *)b, sizeof *a) == 0; /* every bit belongs to a field */
}

static void release(struct hearsay_pool *pool, struct roster *roster)
{
    if (--roster->references > 0) {
        return;
    }

    for (uint32_t i = 0; i < roster->count; i++) {
        pool_release(pool, roster->members[i].identity);
    }
    if (pool->roster == roster) {
        pool->roster = NULL;
    }
    table_deinit(&roster->names);
    table_deinit(&roster->hosts);
    memory_free(&pool->memory, roster);
}

static void index_hosts(struct hearsay_pool *pool, struct roster *roster)
{
    table_init(&roster->hosts, &pool->memory, roster->names.seed, host_key, roster);
    for (uint32_t i = 0; i < roster->count && table_reserve(&roster->hosts); i++) {
        struct hearsay_bytes host = host_key(roster, i);
        if (host.size == 4 && table_find(&roster->hosts, host) == TABLE_NONE) {
            table_insert(&roster->hosts, i);
        }
    }
}

static struct roster *create(struct hearsay_pool *pool, const struct members *from, struct member pattern)
{
    struct roster *roster = memory_zeros(&pool->memory, sizeof *roster + (from->used + 1) * (sizeof(struct member) + sizeof(uint64_t)));
    if (roster == NULL) {
        return NULL;
    }

    table_init(&roster->names, &pool->memory, from->names.seed, name_key, roster);
    if (!table_reserve_many(&roster->names, from->used)) {
        memory_free(&pool->memory, roster);
        return NULL;
    }

    roster->ring_places = (void *)&roster->members[from->used + 1];
    for (; roster->count < from->used; roster->count++) {
        roster->members[roster->count] = record_of(members_at(from, roster->count), pattern);
        roster->ring_places[roster->count] = pool_hold(roster->members[roster->count].identity)->ring_place;
        table_insert(&roster->names, roster->count);
    }

    index_hosts(pool, roster);
    pool->roster = roster;
    return roster;
}

/* Returns the pool's latest roster if it has these members, or else a new one. Returns NULL if one of them is not alive. */
static struct roster *roster_of(struct hearsay_pool *pool, const struct members *from, struct member pattern)
{
    bool is_same = pool->roster != NULL && pool->roster->count == from->used;
    for (uint32_t i = 0; i < from->used; i++) {
        const struct member *theirs = members_at(from, i);
        if (theirs->status != MEMBERS_STATUS_ALIVE) {
            return NULL;
        }
        struct member record = record_of(theirs, pattern);
        is_same = is_same && is_equal(&record, &pool->roster->members[i]);
    }

    return is_same ? pool->roster : create(pool, from, pattern);
}

bool roster_adopt(struct members *m, struct turn *turn, const struct members *from, uint32_t ours, struct member pattern)
{
    if (m->roster != NULL || ours == MEMBERS_NONE || from->used > turn->options->members_max) {
        return false;
    }

    struct member **records = memory_resize(turn->memory, NULL, from->used * sizeof(struct member *));
    struct roster *roster = records == NULL ? NULL : roster_of(m->pool, from, pattern);
    if (roster == NULL) {
        memory_free(turn->memory, records);
        return false;
    }

    roster->references++;
    m->roster = roster;
    m->records = records;
    m->own_number = ours;
    m->has_roster_addresses = roster->hosts.count == roster->count;
    m->used = m->capacity = roster->count;

    for (uint32_t i = 0; i < roster->count; i++) {
        records[members_slot_of(m, i)] = &roster->members[i];
    }
    records[0] = &roster->members[roster->count];
    *roster_edit(m, 0) = m->slots[0];

    table_deinit(&m->names);
    m->names.slots = roster->names.slots;
    m->names.capacity = roster->names.capacity;
    m->names.count = roster->names.count;
    m->names.seed = roster->names.seed;
    return true;
}

uint32_t roster_find_address(const struct members *m, const struct hearsay_address *address)
{
    struct hearsay_address normal = address_normal(address);
    uint32_t number = table_find(&m->roster->hosts, bytes_of(normal.bytes, normal.size));
    bool is_there = number != TABLE_NONE && m->roster->members[number].identity->address.port == address->port;
    return is_there ? members_slot_of(m, number) : MEMBERS_NONE;
}

static bool is_shared(const struct members *m, const struct member *record)
{
    return (uintptr_t)record - (uintptr_t)m->roster->members <= m->roster->count * sizeof *record;
}

struct member *roster_edit(struct members *m, uint32_t slot)
{
    struct member *record = m->records[slot];
    if (!is_shared(m, record)) {
        return record;
    }

    struct roster_copy *copy = pool_take_cell(m->pool);
    CHECK(copy != NULL);
    *copy = (struct roster_copy){.member = *record, .original = record, .next = m->copies, .slot = slot};
    if (record->identity != NULL) {
        (void)pool_hold(record->identity);
    }

    m->copies = copy;
    m->records[slot] = &copy->member;
    return &copy->member;
}

static void discard(struct members *m, struct member *copy)
{
    pool_release(m->pool, copy->identity);
    pool_give_cell(m->pool, copy);
}

void roster_settle(struct members *m)
{
    while (m->copies != NULL) {
        struct roster_copy *copy = m->copies;
        m->copies = copy->next;
        if (is_equal(&copy->member, copy->original)) {
            m->records[copy->slot] = copy->original;
            discard(m, &copy->member);
        }
    }
}

void roster_own_names(struct members *m)
{
    if (m->roster != NULL && m->names.slots == m->roster->names.slots) {
        size_t size = m->names.capacity * sizeof *m->names.slots;
        m->names.memory = &m->pool->memory;
        m->names.slots = memory_resize(m->names.memory, NULL, size);
        CHECK(m->names.slots != NULL);
        memcpy(m->names.slots, m->roster->names.slots, size);
    }
}

void roster_leave(struct members *m, struct turn *turn)
{
    for (uint32_t slot = 0; slot < m->used; slot++) {
        if (!is_shared(m, m->records[slot])) {
            discard(m, m->records[slot]);
        }
    }

    if (m->names.slots == m->roster->names.slots) {
        m->names.slots = NULL;
    }
    m->used = 0;
    memory_free(turn->memory, m->records);
    release(m->pool, m->roster);
}
