/* SPDX-License-Identifier: MIT
 *
 * See coalesce.h. Serf's serf/coalesce_member.go and coalesce_user.go. Differs: what was told of a member is forgotten when it is
 * reaped (Serf never forgets it), and a pile that grows too large is told early.
 */
#include "agent/handlers/coalesce.h"

#include "agent/base/lists.h"
#include "agent/base/tree_walk.h"
#include "core/base/bytes.h"

#include <search.h>

#define WAITING_MAX 4096

/* What is known of one name. */
struct kept {
    const char *name;             /* first */
    struct hearsay_event *events; /* that wait; owned copies */
    uint32_t count;
    uint64_t arrival; /* of the last of them */
    enum hearsay_event_type told;
    bool is_told;
    uint64_t told_as; /* hash of the address and tags that were told */
};

static bool is_member_event(enum hearsay_event_type type)
{
    return type == HEARSAY_MEMBER_JOIN || type == HEARSAY_MEMBER_LEAVE || type == HEARSAY_MEMBER_FAILED || type == HEARSAY_MEMBER_UPDATE;
}

static struct kept *find(const struct coalesce_pile *pile, const char *name)
{
    struct kept *const *at = tfind(&name, &pile->tree, lists_compare_names);
    return at == NULL ? NULL : *at;
}

static struct kept *get(struct coalesce_pile *pile, const char *name)
{
    struct kept *k = find(pile, name);
    if (k == NULL) {
        k = must(calloc(1, sizeof *k));
        k->name = must(strdup(name));
        must(tsearch(k, &pile->tree, lists_compare_names));
    }
    return k;
}

static void *copy_of(const void *data, size_t size)
{
    return size == 0 ? NULL : memcpy(must(malloc(size)), data, size);
}

static void drop_waiting(struct coalesce *c, struct kept *k)
{
    for (uint32_t i = 0; i < k->count; i++) {
        event_journal_release(c->journal, COALESCE_READER, k->events[i].life, k->events[i].number);
        free((void *)k->events[i].member.meta.data);
        free((void *)k->events[i].payload.data);
        free((void *)k->events[i].from);
    }
    free(k->events);
    k->events = NULL;
    k->count = 0;
}

/* What streams and handlers look at; names are k's. */
static void keep(struct kept *k, const struct hearsay_event *event)
{
    struct hearsay_event copy = {.type = event->type, .member = event->member, .ltime = event->ltime, .coalesce = event->coalesce,
                                 .life = event->life, .number = event->number, .last_number = event->last_number, .age_us = event->age_us,
                                 .copies = event->copies};
    copy.from = event->from == NULL ? NULL : must(strdup(event->from));
    copy.member.name = k->name;
    copy.member.meta.data = copy_of(event->member.meta.data, event->member.meta.size);
    copy.name = event->name == NULL ? NULL : k->name;
    copy.payload = (struct hearsay_bytes){copy_of(event->payload.data, event->payload.size), event->payload.size};
    k->events = must(realloc(k->events, (k->count + 1) * sizeof *k->events));
    k->events[k->count++] = copy;
}

static void forget(struct coalesce *c, struct coalesce_pile *pile, struct kept *k)
{
    tdelete(k, &pile->tree, lists_compare_names);
    drop_waiting(c, k);
    free((char *)k->name);
    free(k);
}

/* ---- telling ---- */

struct round {
    struct coalesce *c;
    enum hearsay_event_type type;
};

static void tell_member(void *context, void *item)
{
    struct kept *k = item;
    const struct round *round = context;
    if (k->count == 0 || k->events[0].type != round->type) {
        return;
    }
    const struct hearsay_member *m = &k->events[0].member;
    uint64_t as = bytes_hash(m->meta, bytes_hash(bytes_of(m->address.bytes, m->address.size), m->address.port));
    bool is_news = !k->is_told || k->told != round->type || round->type == HEARSAY_MEMBER_UPDATE ||
                   (round->type == HEARSAY_MEMBER_JOIN && as != k->told_as);
    k->told = round->type;
    k->told_as = as;
    k->is_told = true;
    if (is_news) {
        round->c->deliver(round->c->context, &k->events[0]);
    }
    drop_waiting(round->c, k);
}

static void tell_members(struct coalesce *c)
{
    static const enum hearsay_event_type order[] = {HEARSAY_MEMBER_JOIN, HEARSAY_MEMBER_UPDATE, HEARSAY_MEMBER_LEAVE, HEARSAY_MEMBER_FAILED};
    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++) {
        struct round round = {c, order[i]};
        tree_walk(c->members.tree, tell_member, &round);
    }
    c->members.waiting = 0;
}

static int by_arrival(const void *a, const void *b)
{
    uint64_t one = (*(struct kept *const *)a)->arrival, other = (*(struct kept *const *)b)->arrival;
    return (one > other) - (one < other);
}

static void tell_users(struct coalesce *c)
{
    struct kept **all = must(calloc(c->users.waiting + 1, sizeof *all));
    size_t count = 0;
    while (c->users.tree != NULL) {
        all[count] = *(struct kept **)c->users.tree;
        tdelete(all[count++], &c->users.tree, lists_compare_names);
    }
    c->users.waiting = 0;
    qsort(all, count, sizeof *all, by_arrival);
    for (size_t at = 0; at < count; at++) {
        for (uint32_t i = 0; i < all[at]->count; i++) {
            c->deliver(c->context, &all[at]->events[i]);
        }
        forget(c, &c->users, all[at]);
    }
    free(all);
}

/* ---- gathering ---- */

static void note(struct coalesce_pile *pile, uint64_t now_ms, int64_t sent_ms)
{
    pile->first_sent_ms = pile->waiting == 0 ? sent_ms : pile->first_sent_ms;
    pile->last_sent_ms = sent_ms;
    pile->first_ms = pile->waiting++ == 0 ? now_ms : pile->first_ms;
    pile->last_ms = now_ms;
}

void coalesce_event(struct coalesce *c, const struct hearsay_event *event, uint64_t now_ms)
{
    bool is_member = is_member_event(event->type), is_user = event->type == HEARSAY_USER_EVENT && event->coalesce;
    if (event->type == HEARSAY_MEMBER_REAP) {
        struct kept *k = find(&c->members, event->member.name);
        if (k != NULL && k->count > 0) { /* its end comes first */
            tell_members(c);
        }
        if (k != NULL) {
            forget(c, &c->members, k);
        }
    }
    if (c->period_ms == 0 || (!is_member && !is_user)) {
        if (event->life != 0) { /* it must not overtake its sender's earlier events */
            tell_users(c);
        }
        c->deliver(c->context, event);
        return;
    }
    struct coalesce_pile *pile = is_member ? &c->members : &c->users;
    int64_t sent_ms = (int64_t)(now_ms - event->age_us / 1000);
    if (is_user && ((uint64_t)llabs(sent_ms - pile->last_sent_ms) > c->quiet_ms || (uint64_t)llabs(sent_ms - pile->first_sent_ms) > c->period_ms)) {
        tell_users(c);
    }
    struct kept *k = get(pile, is_member ? event->member.name : event->name);
    note(pile, now_ms, sent_ms);
    /* A sender's events come in order, although its Lamport time may fall after a restart. */
    const char *last_from = is_user && k->count > 0 ? k->events[k->count - 1].from : NULL;
    bool is_same_sender = last_from != NULL && event->life != 0 && strcmp(last_from, event->from) == 0;
    if (is_user && k->count > 0 && k->events[0].ltime > event->ltime && !is_same_sender) {
        k->events[0].copies += 1 + event->copies;
        return;
    }
    struct hearsay_event latest = *event;
    if (event->type == HEARSAY_MEMBER_UPDATE && k->count > 0 && k->events[0].type == HEARSAY_MEMBER_JOIN) {
        latest.type = HEARSAY_MEMBER_JOIN; /* the join is told, with the new tags */
    }
    if (is_member || is_same_sender || (k->count > 0 && k->events[0].ltime < event->ltime)) {
        for (uint32_t i = 0; i < k->count; i++) {
            latest.copies += 1 + k->events[i].copies;
        }
        drop_waiting(c, k);
    }
    keep(k, &latest);
    k->arrival = ++c->arrivals;
    event_journal_keep(c->journal, COALESCE_READER, &latest);
    if (pile->waiting >= WAITING_MAX) {
        is_member ? tell_members(c) : tell_users(c);
    }
}

static uint64_t due_of(const struct coalesce *c, const struct coalesce_pile *pile)
{
    return pile->waiting == 0 ? 0 : min_u64(pile->first_ms + c->period_ms, pile->last_ms + c->quiet_ms);
}

uint64_t coalesce_due_ms(const struct coalesce *c)
{
    uint64_t members = due_of(c, &c->members), users = due_of(c, &c->users);
    return members == 0 ? users : users == 0 || members < users ? members : users;
}

void coalesce_run(struct coalesce *c, uint64_t now_ms, bool is_everything)
{
    uint64_t members = due_of(c, &c->members), users = due_of(c, &c->users);
    if (members != 0 && (is_everything || members <= now_ms)) {
        tell_members(c);
    }
    if (users != 0 && (is_everything || users <= now_ms)) {
        tell_users(c);
    }
}

void coalesce_deinit(struct coalesce *c)
{
    while (c->members.tree != NULL) {
        forget(c, &c->members, *(struct kept **)c->members.tree);
    }
    while (c->users.tree != NULL) {
        forget(c, &c->users, *(struct kept **)c->users.tree);
    }
}
