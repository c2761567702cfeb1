/* SPDX-License-Identifier: MIT
 *
 * See copies.h. A receipt names the version by place and moment, mixed into one number that both sides can compute.
 */
#include "core/replication/copies.h"

#include "core/replication/talk.h"

#define WAITING_MAX 65536
#define TOLD_MAX 64     /* peers that are told at once */
#define RETRY_MS 200

struct copy {
    uint64_t place, hlc;
    uint64_t deadline, retry_at;
    uint32_t ticket, wanted;
    uint32_t *acked; /* peers */
    uint32_t count;
};

static uint64_t receipt_of(uint64_t place, uint64_t hlc)
{
    return place ^ hlc * 0x9e3779b97f4a7c15u;
}

void copies_init(struct copies *copies, struct exchange *exchange)
{
    *copies = (struct copies){.exchange = exchange, .replica = exchange->replica, .peers = &exchange->peers, .timer.kind = TIMER_COPIES};
}

void copies_deinit(struct copies *copies, const struct hearsay_allocator *memory)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        memory_free(memory, copies->list[i].acked);
    }
    memory_free(memory, copies->list);
    copies->list = NULL;
    copies->count = copies->capacity = 0;
}

static bool has_acked(const struct copy *c, uint32_t peer)
{
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->acked[i] == peer) {
            return true;
        }
    }
    return false;
}

static const struct entry *entry_of(const struct copies *copies, const struct copy *c)
{
    uint64_t at = c->place;
    unsigned rank = 0;
    struct index_item item;
    while (index_next(&copies->replica->store.index, &at, &rank, &item) && item.place == c->place) {
        if (item.entry->hlc == c->hlc && item.entry->origin == copies->replica->origin) {
            return item.entry;
        }
    }
    return NULL;
}

/* A node with a disk counts only disks. */
static bool counts_as_copy(const struct copies *copies, const struct turn *turn, uint32_t peer)
{
    return !turn->options->store_durable || !copies->peers->list[peer].is_in_memory;
}

static uint32_t peers_without_disk(const struct copies *copies, const struct turn *turn)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < copies->peers->count; i++) {
        count += !counts_as_copy(copies, turn, i);
    }
    return count;
}

/* To as many peers as are missing that have not confirmed it yet. */
static void tell(struct copies *copies, struct turn *turn, struct copy *c, const struct entry *entry)
{
    uint32_t chosen[TOLD_MAX], missing = c->wanted - 1 - c->count, told = 0;
    uint64_t needed = (uint64_t)c->count + missing + peers_without_disk(copies, turn);
    uint32_t most = needed < TOLD_MAX ? (uint32_t)needed : TOLD_MAX; /* others at the next occasion */
    uint32_t count = exchange_choose(copies->exchange, turn, most, chosen);
    struct talk t;
    for (uint32_t i = 0; i < count && told < missing; i++) {
        if (!has_acked(c, chosen[i]) && talk_begin(&t, copies->exchange, turn, chosen[i], 0, STORE_MESSAGE_PUSH, NULL)) {
            (void)talk_entry(&t, entry, STORE_MESSAGE_ENTRY_RECEIPT);
            talk_end(&t, false);
            told += counts_as_copy(copies, turn, chosen[i]); /* the others may have restarted with a disk */
        }
    }
    c->retry_at = turn->now + turn_ms(RETRY_MS);
}

static void report(struct copies *copies, struct turn *turn, uint32_t number, const char *text)
{
    struct copy *c = &copies->list[number];
    replica_report(turn, c->ticket, &(struct hearsay_entry_version){c->hlc, copies->replica->origin}, c->count + 1, text == NULL, text);
    memory_free(turn->memory, c->acked);
    *c = copies->list[--copies->count];
}

static void arm(struct copies *copies, struct turn *turn)
{
    uint64_t at = UINT64_MAX;
    for (uint32_t i = 0; i < copies->count; i++) {
        at = copies->list[i].retry_at < at ? copies->list[i].retry_at : at;
        at = copies->list[i].deadline < at ? copies->list[i].deadline : at;
    }
    if (at == UINT64_MAX) {
        timers_cancel(turn->timers, &copies->timer);
    } else {
        timers_set(turn->timers, &copies->timer, at > turn->now ? at : turn->now + 1);
    }
}

static bool reserve(struct copies *copies, struct turn *turn)
{
    if (copies->count < copies->capacity) {
        return true;
    }
    uint32_t capacity = copies->capacity == 0 ? 16 : copies->capacity * 2;
    struct copy *list = capacity > WAITING_MAX ? NULL : memory_resize(turn->memory, copies->list, capacity * sizeof *list);
    if (list == NULL) {
        return false;
    }
    copies->list = list;
    copies->capacity = capacity;
    return true;
}

bool copies_on_durable(struct copies *copies, struct turn *turn, const struct pending *write, enum store_verdict verdict)
{
    if (write->ticket == 0 || write->copies <= 1) {
        return false;
    }
    const char *text = verdict != STORE_NEWER ? "a newer write came before it was told"
                       : !reserve(copies, turn)    ? "too many writes wait for copies"
                                              : NULL;
    if (text != NULL) {
        replica_report(turn, write->ticket, &write->version, 1, false, text);
        return true;
    }
    struct copy *c = &copies->list[copies->count++];
    *c = (struct copy){.place = write->place, .hlc = write->version.hlc, .ticket = write->ticket, .wanted = write->copies,
                       .deadline = turn->now + turn_ms(turn->options->copies_timeout_ms)};
    tell(copies, turn, c, write->entry);
    arm(copies, turn);
    return true;
}

void copies_on_timer(struct copies *copies, struct turn *turn)
{
    for (uint32_t i = copies->count; i-- > 0;) {
        struct copy *c = &copies->list[i];
        const struct entry *entry = entry_of(copies, c);
        if (entry == NULL) {
            report(copies, turn, i, "a newer write came before enough copies were confirmed");
        } else if (c->deadline <= turn->now) {
            report(copies, turn, i,
                   peers_without_disk(copies, turn) > 0 ? "fewer nodes confirmed it in time; nodes without a disk do not count"
                                                   : "fewer nodes confirmed it in time");
        } else if (c->retry_at <= turn->now) {
            tell(copies, turn, c, entry);
        }
    }
    arm(copies, turn);
}

static void note_ack(struct turn *turn, struct copy *c, uint32_t peer)
{
    uint32_t *acked = memory_resize(turn->memory, c->acked, (c->count + 1) * sizeof *acked);
    if (acked == NULL) { /* it is told again, and says so again */
        turn->counters->drop_no_memory++;
        return;
    }
    c->acked = acked;
    acked[c->count++] = peer;
}

void copies_on_receipt(struct copies *copies, struct turn *turn, uint32_t peer, const struct store_message *m)
{
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    uint64_t receipt;
    peers_note_in_memory(copies->peers, peer, m->is_in_memory);
    while (counts_as_copy(copies, turn, peer) && store_message_next_section(&sections, &type, &body)) {
        while (type == STORE_MESSAGE_IDS && store_message_next_number(&body, &receipt)) {
            for (uint32_t i = copies->count; i-- > 0;) {
                struct copy *c = &copies->list[i];
                if (receipt_of(c->place, c->hlc) == receipt && !has_acked(c, peer)) {
                    note_ack(turn, c, peer);
                    if (c->count + 1 >= c->wanted) {
                        report(copies, turn, i, NULL);
                    }
                }
            }
        }
    }
    arm(copies, turn);
}

void copies_confirm(struct copies *copies, struct turn *turn, uint32_t peer, uint64_t place, const struct hearsay_entry_version *version)
{
    uint64_t at = place;
    unsigned rank = 0;
    struct index_item item;
    struct talk t;
    while (index_next(&copies->replica->store.index, &at, &rank, &item) && item.place == place) {
        const struct entry *e = item.entry;
        if (entry_compare_versions(e->hlc, e->origin, version->hlc, version->origin) >= 0 &&
            talk_begin(&t, copies->exchange, turn, peer, 0, STORE_MESSAGE_RECEIPT, NULL)) {
            if (!turn->options->store_durable) {
                store_message_end(&t.w, store_message_begin(&t.w, STORE_MESSAGE_IN_MEMORY));
            }
            talk_number(&t, STORE_MESSAGE_IDS, receipt_of(place, version->hlc));
            talk_end(&t, true);
            return;
        }
    }
}
