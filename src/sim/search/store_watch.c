/* SPDX-License-Identifier: MIT
 *
 * See store_watch.h. Keys "k…" are only written, keys "d…" are also deleted; a tombstone's version cannot be seen from outside, so of those
 * the oracle knows a moment before and one after. Keys "t…" live for some seconds only. Where nodes wait for others for some minutes only, a delete
 * says nothing about what the other side wrote meanwhile (see hearsay_delete), so there it is not asked whether deleted keys are back.
 */
#include "sim/search/store_watch.h"

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "sim/store_faults.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void store_watch_draw(uint64_t seed, struct hearsay_options *node)
{
    struct rng rng;
    rng_init(&rng, seed ^ 0x570eu);
    node->store = 1;
    node->store_mode = 1 + (uint32_t)rng_below(&rng, 3);
    node->store_fanout = 1 + (uint32_t)rng_below(&rng, 3);
    node->store_interval_ms = 200 + (uint32_t)rng_below(&rng, 800);
    node->store_durable = rng_below(&rng, 4) != 0;
    node->tombstone_grace_ms = 5000 + (uint32_t)rng_below(&rng, 60000);
    node->store_cassandra = rng_below(&rng, 6) == 0;
    node->store_secret[0] = 9;
}

bool store_watch_draw_fault(uint64_t seed, uint64_t span_us, const struct link *usual, struct hearsay_options *node, struct fault *fault)
{
    struct rng rng;
    rng_init(&rng, seed ^ 0x10a57u);
    if (rng_below(&rng, 4) != 0) {
        return false;
    }
    node->forget_after_ms = 60000 + (uint32_t)rng_below(&rng, 60000);
    node->tombstone_grace_ms = 1000 + (uint32_t)rng_below(&rng, 10000);
    *fault = (struct fault){.kind = FAULT_PARTITION, .link = *usual, .at_us = 20000000 + rng_below(&rng, span_us / 6)};
    fault->for_us = span_us / 2 + rng_below(&rng, span_us / 4);
    fault->who.share = 0.1 + rng_unit(&rng) * 0.4;
    fault->who.salt = rng_next(&rng) | 1;
    return true;
}

static void on_complete(void *context, const struct seat *seat)
{
    struct store_watch *w = context;
    if (seat->number < w->seat_count && w->cluster->options.node.store_durable) {
        memcpy(w->inherited_deletes[seat->number], w->common_deletes, sizeof w->common_deletes);
    }
}

struct store_watch *store_watch_create(struct cluster *cluster, struct checkers *checkers, uint64_t seed)
{
    struct store_watch *w = calloc(1, sizeof *w);
    CHECK(w != NULL);
    w->cluster = cluster;
    w->checkers = checkers;
    w->lists = store_lists_create(cluster, checkers, "k", on_complete, w);
    w->figures.equal_s = -1;
    w->is_patient = cluster->options.node.forget_after_ms > 3600000;
    rng_init(&w->rng, seed ^ 0x0a7c4u);
    rng_init(&w->odd, seed ^ 0xc10c4u);
    return w;
}

void store_watch_destroy(struct store_watch *w)
{
    for (uint32_t i = 0; i < RESTORED_MOST; i++) {
        disk_deinit(&w->backups[i].copy);
    }
    store_lists_destroy(w->lists);
    free(w->inherited_deletes);
    free(w);
}

void store_watch_get_figures(const struct store_watch *w, struct store_watch_figures *figures)
{
    *figures = w->figures;
}

static struct hearsay_bytes key_of(uint32_t number, char text[16])
{
    int size = snprintf(text, 16, "%c%04u", number < KEYS / 2 ? 'k' : number < KEYS ? 'd' : 't', number);
    return bytes_of(text, (size_t)size);
}

/* ---- writing ---------------------------------------------------------------------------------------------------------------- */

static uint64_t hlc_at(const struct seat *seat)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(seat->host->node, &stats);
    return stats.hlc;
}

static void note_ticket(struct store_watch *w, const struct seat *seat, uint32_t number, uint32_t key, bool is_delete, uint64_t before_hlc)
{
    w->tickets[w->ticket_next++ % TICKETS] = (struct ticket){seat, seat->host->life, number, key, before_hlc, is_delete, w->cluster->world->now};
}

void store_watch_write_once(struct store_watch *w, struct seat *seat)
{
    char text[16], value[64];
    uint32_t number = (uint32_t)rng_below(&w->rng, KEYS + MORTALS), ticket = 0, copies = rng_below(&w->rng, 4) == 0 ? 2 : 1;
    bool is_mortal = number >= KEYS, is_delete = number >= KEYS / 2 && !is_mortal && rng_below(&w->rng, 2) == 0;
    uint64_t ttl_ms = is_mortal ? 1 + rng_below(&w->rng, TTL_MOST_MS) : 0;
    struct hearsay_bytes key = key_of(number, text);
    struct host *host = seat->host;
    if (!is_mortal && number >= KEYS - RETIRED && w->keys[number].maybe_deleted_hlc != 0) {
        return;
    }
    uint64_t before = hlc_at(seat);
    w->lead_us = host_now(host) > w->cluster->world->now + w->lead_us ? host_now(host) - w->cluster->world->now : w->lead_us;
    int size = snprintf(value, sizeof value, "%s %llu", host->name, (unsigned long long)w->cluster->world->now);
    /* its ticket may be reported within the drain below, so the next number is guessed from the last */
    hearsay_err err = is_delete ? hearsay_delete(host->node, host_now(host), key, copies, &ticket)
                                : hearsay_put(host->node, host_now(host), key, bytes_of(value, (size_t)size), ttl_ms, copies, &ticket);
    if (err == HEARSAY_OK && is_mortal) {
        w->figures.writes++;
        host_drain(host);
    }
    if (err != HEARSAY_OK || is_mortal) {
        return;
    }
    note_ticket(w, seat, ticket, number, is_delete, before);
    *(is_delete ? &w->figures.deletes : &w->figures.writes) += 1;
    if (is_delete) {
        uint64_t after = hlc_at(seat) + 1;
        w->keys[number].maybe_deleted_hlc = after > w->keys[number].maybe_deleted_hlc ? after : w->keys[number].maybe_deleted_hlc;
    }
    host_drain(host);
}

static void on_write(struct world *world, struct event *event)
{
    struct store_watch *w = event->object;
    if (!w->is_writing) {
        return;
    }
    for (int tries = 0; tries < 8; tries++) {
        struct seat *seat = w->cluster->seats[rng_below(&w->rng, w->cluster->count)];
        if (is_up(seat) && seat->host->state == HOST_RUNNING) {
            store_watch_write_once(w, seat);
            break;
        }
    }
    struct event *next = world_schedule(world, world->now + w->gap_us / 20 + rng_below(&w->rng, w->gap_us), on_write);
    next->object = w;
}

void store_watch_begin(struct store_watch *w, uint32_t per_second)
{
    w->seat_count = w->cluster->count;
    w->inherited_deletes = calloc(w->seat_count, sizeof *w->inherited_deletes);
    CHECK(w->inherited_deletes != NULL);
    store_faults_begin(w);
    w->gap_us = 2000000 / per_second;
    w->is_writing = true;
    struct event *first = world_schedule(w->cluster->world, w->cluster->world->now + 1000, on_write);
    first->object = w;
}

void store_watch_stop(struct store_watch *w)
{
    w->is_writing = false;
    store_faults_boot_stopped(w);
}

/* ---- what was acknowledged --------------------------------------------------------------------------------------------------------- */

static bool is_newer(uint64_t hlc, uint64_t origin, uint64_t than_hlc, uint64_t than_origin)
{
    return hlc != than_hlc ? hlc > than_hlc : origin > than_origin;
}

/* A value says when it was really written. */
static uint64_t written_at(const struct hearsay_entry *e)
{
    char value[64] = "";
    memcpy(value, e->value.data, e->value.size);
    return strtoull(strchr(value, ' '), NULL, 10);
}

static bool holds(const struct seat *seat, struct hearsay_bytes key, const struct watched *k);

static uint64_t drift_error(const struct store_watch *w);

/* As many as were asked for have it: those who run, or ran when they said so and have a disk. */
static void check_copies(struct store_watch *w, const struct seat *seat, const struct hearsay_event *event, uint32_t number)
{
    char text[16];
    const struct watched written = {.acked_hlc = event->hlc - drift_error(w), .acked_origin = event->origin};
    uint32_t count = 0;
    for (uint32_t i = 0; i < w->cluster->count; i++) {
        count += holds(w->cluster->seats[i], key_of(number, text), &written);
    }
    if (count < event->copies && w->cluster->options.node.store_durable) {
        checkers_blame(w->checkers, "%s was told that %u have %s, but %u do", seat->host->name, event->copies, text, count);
    }
}

/* What a clock far ahead wrote is moved back once that is right: to when it was written, or earlier by what others' clocks are ahead. */
static uint64_t after_moves(const struct store_watch *w, uint64_t hlc)
{
    uint64_t now = w->cluster->world->now, latest = now, now_ms = HOST_UNIX_MS + now / 1000;
    if (hlc <= (now_ms + w->cluster->options.node.store_drift_max_ms) << 16) {
        return hlc;
    }
    for (uint32_t i = 0; i < w->cluster->count; i++) {
        uint64_t shown = host_now(w->cluster->seats[i]->host);
        latest = shown > latest ? shown : latest;
    }
    return (now_ms - (latest - now) / 1000 - DRIFT_MS) << 16;
}

void store_watch_on_event(struct store_watch *w, struct seat *seat, const struct hearsay_event *event)
{
    char text[16];
    struct hearsay_entry entry;
    if (event->type != HEARSAY_PUT_DONE || !event->is_ok) {
        return;
    }
    for (uint32_t i = 1; i <= TICKETS; i++) {
        struct ticket *t = &w->tickets[(w->ticket_next - i) % TICKETS];
        if (t->seat != seat || t->life != seat->host->life || t->number != event->ticket) {
            continue;
        }
        struct watched *k = &w->keys[t->key];
        w->figures.acknowledged++;
        if (!t->is_delete && event->copies > 1 && t->written_at > w->wiped_at) { /* or a receipt may speak of a lost disk */
            check_copies(w, seat, event, t->key);
        }
        if (t->is_delete) {
            uint64_t moved = after_moves(w, event->hlc), before = t->before_hlc < moved ? t->before_hlc : moved;
            k->deleted_hlc = before > k->deleted_hlc ? before : k->deleted_hlc;
            k->deleted_at = w->cluster->world->now;
        } else if (hearsay_get(seat->host->node, key_of(t->key, text), &entry) &&
                   is_newer(after_moves(w, entry.version.hlc), entry.version.origin, k->acked_hlc, k->acked_origin)) {
            k->acked_hlc = after_moves(w, entry.version.hlc);
            k->acked_origin = entry.version.origin;
            k->acked_at = written_at(&entry);
            k->is_excused = false;
        }
        t->seat = NULL;
        return;
    }
}

static bool holds(const struct seat *seat, struct hearsay_bytes key, const struct watched *k)
{
    struct hearsay_entry entry;
    const struct hearsay_entry *row = disk_find(&seat->host->disk, key);
    if (row != NULL && !is_newer(k->acked_hlc, k->acked_origin, row->version.hlc, row->version.origin)) {
        return true;
    }
    return seat->host->node != NULL && hearsay_get(seat->host->node, key, &entry) &&
           !is_newer(k->acked_hlc, k->acked_origin, entry.version.hlc, entry.version.origin);
}

/* Looks ever further back through the changes, as far as the node remembers them. */
static bool has_tombstone(const struct hearsay_node *node, struct hearsay_bytes key, uint64_t after_hlc)
{
    struct hearsay_entry entry;
    enum hearsay_change found = HEARSAY_CHANGE_NONE;
    uint64_t newest = UINT64_MAX;
    (void)hearsay_next_change(node, key, &newest, &entry);
    for (uint64_t back = 1; found == HEARSAY_CHANGE_NONE && back <= newest; back *= 2) {
        uint64_t number = newest - back;
        found = hearsay_next_change(node, key, &number, &entry);
    }
    return found == HEARSAY_CHANGE_FOUND && entry.is_tombstone && entry.version.hlc > after_hlc;
}

/* Does it know that the key was deleted? */
static bool holds_delete(const struct store_watch *w, const struct seat *seat, uint32_t number)
{
    char text[16];
    struct hearsay_bytes key = key_of(number, text);
    const struct watched *k = &w->keys[number];
    if (seat->number < w->seat_count && w->inherited_deletes[seat->number][number] >= k->deleted_hlc) {
        return true;
    }
    const struct hearsay_entry *row = disk_find(&seat->host->disk, key);
    struct hearsay_entry entry;
    if (row != NULL) {
        return row->version.hlc > k->deleted_hlc;
    }
    bool was_there = seat->host->node != NULL && seat->up_at <= k->deleted_at && has_tombstone(seat->host->node, key, k->deleted_hlc);
    return was_there && seat->cluster->options.node.store_durable == 0 && !hearsay_get(seat->host->node, key, &entry);
}

/* Those that get other disks are down. The rest has what they must come to have. */
void store_watch_note_survivors(struct store_watch *w)
{
    for (uint32_t i = KEYS / 2; i < KEYS; i++) {
        w->common_deletes[i] = w->keys[i].deleted_hlc;
        for (uint32_t s = 0; s < w->cluster->count && w->common_deletes[i] != 0; s++) {
            const struct seat *seat = w->cluster->seats[s];
            w->common_deletes[i] = seat->host->node == NULL || holds_delete(w, seat, i) ? w->common_deletes[i] : 0;
        }
    }
    store_lists_begin(w->lists);
}

/* What a clock far ahead wrote looks newer than it is, so it is no copy of anything. */
static bool holds_from_future(const struct store_watch *w, const struct seat *seat, uint32_t number)
{
    char text[16];
    const struct hearsay_entry *row = disk_find(&seat->host->disk, key_of(number, text));
    return row != NULL && row->version.hlc >> 16 > HOST_UNIX_MS + (w->cluster->world->now + w->lead_us) / 1000 + DRIFT_MS;
}

/* The true time may have overtaken such a version before its node corrects it. */
static bool holds_earlier_write(const struct seat *seat, struct hearsay_bytes key, const struct watched *k)
{
    const struct hearsay_entry *row = disk_find(&seat->host->disk, key);
    return row != NULL && !row->is_tombstone && row->version.hlc > k->acked_hlc && written_at(row) + DRIFT_MS * UINT64_C(1000) < k->acked_at;
}

void store_watch_on_wipe(struct store_watch *w, struct seat *seat)
{
    char text[16];
    w->wiped_at = w->cluster->world->now;
    if (seat->number < w->seat_count) {
        memset(w->inherited_deletes[seat->number], 0, sizeof *w->inherited_deletes);
    }
    for (uint32_t i = 0; i < KEYS; i++) {
        struct watched *k = &w->keys[i];
        bool is_held = false;
        for (uint32_t s = 0; s < w->cluster->count && k->acked_hlc != 0 && !is_held; s++) {
            is_held = w->cluster->seats[s] != seat && holds(w->cluster->seats[s], key_of(i, text), k) &&
                      !holds_from_future(w, w->cluster->seats[s], i) && !holds_earlier_write(w->cluster->seats[s], key_of(i, text), k);
        }
        if (k->acked_hlc != 0 && !is_held && !k->is_excused) {
            k->is_excused = true;
            w->figures.excused++;
        }
        bool is_known = false;
        for (uint32_t s = 0; s < w->cluster->count && k->deleted_hlc != 0 && !is_known; s++) {
            is_known = w->cluster->seats[s] != seat && holds_delete(w, w->cluster->seats[s], i) && !holds_from_future(w, w->cluster->seats[s], i);
        }
        if (k->deleted_hlc != 0 && !is_known) {
            k->deleted_hlc = 0;
            w->figures.excused++;
        }
    }
}

/* ---- in the end ----------------------------------------------------------------------------------------------------------------------- */

void store_watch_set_clocks(struct store_watch *w)
{
    for (uint32_t i = 0; i < w->cluster->count; i++) {
        struct host *host = w->cluster->seats[i]->host;
        if (host->node != NULL) {
            hearsay_set_wall_clock(host->node, host_now(host), HOST_UNIX_MS + w->cluster->world->now / 1000);
            host_drain(host);
        }
    }
}

static uint64_t content_of(const struct seat *seat)
{
    struct hearsay_bytes after = {NULL, 0}, all = {NULL, 0};
    struct hearsay_entry e;
    uint64_t h = 1;
    while (hearsay_next_entry(seat->host->node, all, &after, &e)) {
        h = bytes_hash(e.value, bytes_hash(e.key, h)) ^ e.version.hlc * 0x9e3779b97f4a7c15u ^ e.version.origin;
    }
    return h;
}

/* The first two that differ, or false. */
static bool differ(struct store_watch *w, struct seat **a, struct seat **b)
{
    uint64_t content = 0;
    *a = *b = NULL;
    for (uint32_t i = 0; i < w->cluster->count; i++) {
        struct seat *seat = w->cluster->seats[i];
        if (!is_up(seat)) {
            continue;
        }
        uint64_t own = content_of(seat);
        if (*a == NULL) {
            *a = seat;
            content = own;
        } else if (own != content) {
            *b = seat;
            return true;
        }
    }
    return false;
}

/* Equal roots if and only if equal contents, where nothing is on its way. */
static void check_roots(struct store_watch *w)
{
    struct hearsay_store_stats first = {0};
    const struct seat *other = NULL;
    for (uint32_t i = 0; i < w->cluster->count; i++) {
        struct seat *seat = w->cluster->seats[i];
        struct hearsay_store_stats stats;
        if (!is_up(seat)) {
            continue;
        }
        hearsay_get_store_stats(seat->host->node, &stats);
        if (stats.unsettled > 0 || stats.pending > 0) {
            continue;
        }
        if (other == NULL) {
            other = seat;
            first = stats;
        } else if (stats.root_epoch == first.root_epoch && stats.purge_hlc == first.purge_hlc && stats.tombstones == first.tombstones) {
            bool same_root = memcmp(stats.root, first.root, sizeof stats.root) == 0;
            bool same_content = content_of(seat) == content_of(other);
            if (same_root != same_content && (same_root || stats.tombstones == 0)) {
                checkers_blame(w->checkers, "%s and %s have %s roots but %s contents", seat->host->name, other->host->name,
                               same_root ? "equal" : "different", same_content ? "equal" : "different");
            }
        }
    }
}

/* A version that is later than its write would win against writes that came after it. */
static void check_date(struct store_watch *w, const struct hearsay_entry *e)
{
    uint64_t written_ms = HOST_UNIX_MS + written_at(e) / 1000, version_ms = e->version.hlc >> 16;
    if (version_ms > written_ms + w->lead_us / 1000 + w->cluster->options.node.store_drift_max_ms + DRIFT_MS) {
        checkers_blame(w->checkers, "the version of %.*s (%.*s) is %llu ms later than its write", (int)e->key.size, (const char *)e->key.data,
                       (int)e->value.size, (const char *)e->value.data, (unsigned long long)(version_ms - written_ms));
    }
}

/* A clock that drifted far ahead was less wrong at first, but its writes are all moved back by its last error. */
static uint64_t drift_error(const struct store_watch *w)
{
    uint64_t lead_ms = w->lead_us / 1000;
    return lead_ms > DRIFT_MS ? (lead_ms + DRIFT_MS) << 16 : 0;
}

/* A correction of a clock may have moved a version too far. Before that, it was later than its write by as much as a clock was ahead. */
static uint64_t latest_date(const struct store_watch *w, const struct hearsay_entry *e)
{
    bool is_moved = (e->version.hlc >> 16) + DRIFT_MS < HOST_UNIX_MS + written_at(e) / 1000;
    return written_at(e) + (is_moved ? w->lead_us : 0);
}

static void check_oracle(struct store_watch *w, const struct seat *seat)
{
    char text[16];
    for (uint32_t i = 0; i < KEYS; i++) {
        const struct watched *k = &w->keys[i];
        struct hearsay_entry e = {.version.hlc = 0};
        bool is_shown = hearsay_get(seat->host->node, key_of(i, text), &e);
        uint64_t hlc = e.version.hlc + drift_error(w);
        if (w->is_patient && k->deleted_hlc != 0 && is_shown && hlc <= k->deleted_hlc) {
            checkers_blame(w->checkers, "%s shows %s, which was deleted", seat->host->name, text);
        }
        if (is_shown) {
            check_date(w, &e);
        }
        bool was_deleted = k->maybe_deleted_hlc + drift_error(w) >= k->acked_hlc;
        bool is_kept = is_shown && latest_date(w, &e) >= k->acked_at;
        bool is_older = !is_kept && is_newer(k->acked_hlc, k->acked_origin, hlc, e.version.origin);
        bool is_lost = k->acked_hlc != 0 && (is_shown ? is_older && (w->is_patient || !was_deleted) : !was_deleted);
        if (is_lost && !k->is_excused) {
            checkers_blame(w->checkers, "%s has lost %s, which was acknowledged (version %llu, shows %llu)", seat->host->name, text,
                           (unsigned long long)k->acked_hlc, is_shown ? (unsigned long long)e.version.hlc : 0);
        }
    }
    for (uint32_t i = KEYS; i < KEYS + MORTALS; i++) {
        struct hearsay_entry e;
        struct hearsay_store_stats stats;
        hearsay_get_store_stats(seat->host->node, &stats);
        if (hearsay_get(seat->host->node, key_of(i, text), &e) && e.expires_hlc < stats.hlc) {
            checkers_blame(w->checkers, "%s shows %s, which has expired", seat->host->name, text);
        }
    }
}

/* Equal lists are not enough: tombstones may differ, or a doubt may last. */
static void expect_complete(struct store_watch *w, uint64_t until)
{
    struct world *world = w->cluster->world;
    for (uint32_t i = 0; i < w->cluster->count; i++) {
        const struct seat *seat = w->cluster->seats[i];
        while (is_up(seat) && hearsay_store_completeness(seat->host->node) != HEARSAY_STORE_COMPLETE) {
            if (world->now > until) {
                checkers_blame(w->checkers, "%s has all entries, but never calls its store complete", seat->host->name);
                return;
            }
            world_run(world, world->now + POLL_US);
        }
    }
}

void store_watch_expect_equal(struct store_watch *w, uint64_t patience_us)
{
    struct world *world = w->cluster->world;
    uint64_t began = world->now;
    struct seat *a, *b;
    while (differ(w, &a, &b)) {
        if (world->now - began > patience_us) {
            struct hearsay_store_stats x, y;
            hearsay_get_store_stats(a->host->node, &x);
            hearsay_get_store_stats(b->host->node, &y);
            checkers_blame(w->checkers, "all replicas are equal within %.0f s: %s has %llu entries and %llu tombstones, %s %llu and %llu",
                           (double)patience_us / 1e6, a->host->name, (unsigned long long)x.entries, (unsigned long long)x.tombstones,
                           b->host->name, (unsigned long long)y.entries, (unsigned long long)y.tombstones);
            return;
        }
        world_run(world, world->now + POLL_US);
    }
    w->figures.equal_s = (double)(world->now - began) / 1e6;
    check_roots(w);
    if (a != NULL) {
        check_oracle(w, a);
    }
    expect_complete(w, began + patience_us);
}
