/* SPDX-License-Identifier: MIT
 *
 * See joins.h and seek.h. Each peer is resolved and asked on its own; those of a former life one after the other, as one is enough.
 * A round is over when all peers are decided; who waits is told earlier, once somebody has answered and the others have had as long again.
 * Whoever waits is told from the loop, never from inside hearsay_uv_join.
 */
#include "driver/joins.h"

#include "common/address.h"
#include "core/base/join_fault.h"
#include "core/base/search.h"
#include "driver/driver.h"
#include "driver/net/lookup.h"
#include "driver/net/machine.h"
#include "driver/seek.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NEVER UINT64_MAX
#define SERVICE "srv:"          /* before the name of a service */
#define GRACE_LEAST_US 250000   /* for the other peers, once the first has answered */
#define MET_US UINT64_C(600000000)
#define MET_BROKEN_US UINT64_C(20000000) /* while somebody has failed: who answered may have others for alive than we */
#define PEERS_AT_ONCE 128       /* more would only wait for a stream, in lists that each result has to search */
#define ADDRESSES_FIRST 8       /* of one name. The others are tried only if none of these answers */
#define ADDRESSES_LATER 32      /* … so many at a time */
#define SILENT_NAMED 5
#define TRIAL_WAIT_US 100000u   /* until a join on trial looks again whether the others are over */
#define NEXT_FORMER_US 500000u  /* so long the next one waits for the answer of the one before */

struct peer {
    struct join *join;
    char *text;                 /* cut in two where the slash was */
    const char *name, *place;   /* name: NULL = none was given */
    struct lookup *lookup;      /* NULL = no name server is being asked */
    uint32_t ticket;
    struct hearsay_target *targets; /* of this round; those from `asked` on have not been tried */
    size_t target_count, asked;
    bool is_contacted;
    struct peer *next_asking;   /* among those with a ticket */
};

struct join {
    struct joins *owner;
    struct join *next;
    hearsay_uv_joined done;     /* NULL once told */
    void *user;
    enum joins_kind kind;
    bool replay;
    bool is_waiting;            /* for the next round */
    bool had_targets;           /* somebody was contacted, or should have been */
    bool is_undecided;          /* on trial: an answer counts only when all addresses are decided */
    bool found_self;            /* a peer is this node */
    size_t open;                /* lookups and tickets under way */
    size_t contacted;
    size_t address_count;       /* of this round, with ours and those of members */
    size_t asked;               /* peers of this round so far */
    uint64_t began_at, due;     /* due: when to go on; NEVER = waiting for something else */
    uint64_t tell_at;           /* once somebody has answered: when the caller hears of it at the latest */
    char error[512];            /* what went wrong last */
    struct peer *asking;
    size_t peer_count;
    struct peer peers[];
};

static void release_memory(struct join *join)
{
    for (size_t i = 0; join != NULL && i < join->peer_count; i++) {
        if (join->peers[i].lookup != NULL) {
            lookup_forget(join->peers[i].lookup);
        }
        free(join->peers[i].text);
        free(join->peers[i].targets);
    }
    free(join);
}

static void find_deadline(struct joins *j)
{
    j->deadline = NEVER;
    for (struct join *join = j->first; join != NULL; join = join->next) {
        j->deadline = join->due < j->deadline ? join->due : j->deadline;
    }
}

static void go_on_at(struct join *join, uint64_t due)
{
    join->due = due;
    find_deadline(join->owner);
}

static void forget(struct join *join)
{
    struct joins *j = join->owner;
    LIST_UNLINK(join, j->first, join, next);
    if (join->kind == JOINS_SEEK) {
        release_memory(j->last_seek);
        j->last_seek = join;
    } else {
        release_memory(join);
    }
    find_deadline(j);
}

/* ---- whom to contact ---------------------------------------------------------------------------------------------------------------- */

static struct joins_met *find_met(struct joins *j, const struct hearsay_address *address)
{
    for (size_t i = 0; i < JOINS_MET; i++) {
        if (address_is_same(&j->met[i].address, address)) {
            return &j->met[i];
        }
    }
    return NULL;
}

/* Behind the address of a load balancer is nobody we know by it: so it is remembered who answered. */
static void note_met(struct joins *j, const struct hearsay_address *address)
{
    struct hearsay_member member;
    struct joins_met *met = find_met(j, address);
    if (met == NULL) {
        met = &j->met[j->next_met++ % JOINS_MET];
    }
    *met = (struct joins_met){.address = *address, .at = door_now()};
    for (size_t position = 0; hearsay_next_member(j->door->node, &position, &member);) {
        if (address_is_same(&member.address, address)) {
            snprintf(met->name, sizeof met->name, "%s", member.name);
        }
    }
}

/* Leaves out the addresses of living members and, while we have company, those that answered lately. Where a member was that has moved since, there
 * may be another cluster by now: the name lets the node look first. */
static size_t leave_out_known(struct joins *j, struct hearsay_target *targets, size_t count)
{
    struct hearsay_member member;
    bool has_company = false;
    uint64_t now = door_now(), lately_us = MET_US;
    for (size_t position = 0; hearsay_next_member(j->door->node, &position, &member);) {
        lately_us = member.status == HEARSAY_FAILED ? MET_BROKEN_US : lately_us;
        if (member.is_self || (member.status != HEARSAY_ALIVE && member.status != HEARSAY_SUSPECT)) {
            continue;
        }
        has_company = true;
        for (size_t i = count; i-- > 0;) {
            if (address_is_same(&targets[i].address, &member.address)) {
                targets[i] = targets[--count];
            }
        }
    }
    for (size_t i = count; has_company && i-- > 0;) {
        const struct joins_met *met = find_met(j, &targets[i].address);
        if (met != NULL && met->name[0] != '\0') {
            targets[i].name = met->name;
        } else if (met != NULL && now < met->at + lately_us) {
            targets[i] = targets[--count];
        }
    }
    return count;
}

/* ---- one peer ------------------------------------------------------------------------------------------------------------------------ */

static bool has_room_for_more(const struct join *join)
{
    return join->kind != JOINS_FORMER && join->asked < join->peer_count && join->open < PEERS_AT_ONCE;
}

/* Nothing is under way for this peer any more. */
static void close_peer(struct join *join)
{
    if (--join->open == 0 || has_room_for_more(join)) {
        go_on_at(join, door_now());
    }
}

static void swap_targets(struct hearsay_target *a, struct hearsay_target *b)
{
    struct hearsay_target kept = *a;
    *a = *b;
    *b = kept;
}

/* Draws the addresses that are tried first. Those of strangers go before those of living members, so that a join merges clusters. */
static void draw_first(struct joins *j, struct hearsay_target *targets, size_t count)
{
    struct hearsay_member member;
    size_t strangers = count;
    for (size_t position = 0; hearsay_next_member(j->door->node, &position, &member);) {
        for (size_t i = strangers; member.status == HEARSAY_ALIVE && i-- > 0;) {
            if (address_is_same(&targets[i].address, &member.address)) {
                swap_targets(&targets[i], &targets[--strangers]);
            }
        }
    }
    for (size_t i = 0; i < ADDRESSES_FIRST && i < strangers; i++) {
        uint32_t chance = 0;
        (void)uv_random(NULL, NULL, &chance, sizeof chance, 0, NULL);
        swap_targets(&targets[i], &targets[i + chance % (strangers - i)]);
    }
}

/* The next addresses of the peer. */
static void ask_targets(struct peer *peer)
{
    struct join *join = peer->join;
    size_t left = peer->target_count - peer->asked, count = peer->asked == 0 && left > ADDRESSES_FIRST ? ADDRESSES_FIRST : left;
    if (peer->asked > 0 && count > ADDRESSES_LATER) {
        count = ADDRESSES_LATER;
    }
    struct input input = {.kind = INPUT_JOIN, .targets = peer->targets + peer->asked, .target_count = count, .flag = join->replay};
    hearsay_err err = door_apply(join->owner->door, &input, &peer->ticket);
    peer->asked += count;
    join->had_targets = true;
    if (err == HEARSAY_OK) {
        join->open++;
        peer->next_asking = join->asking;
        join->asking = peer;
    } else {
        snprintf(join->error, sizeof join->error, "cannot join: %s", hearsay_err_text(err));
    }
}

static void ask_node(struct peer *peer, const struct hearsay_address *addresses, size_t count)
{
    struct join *join = peer->join;
    struct joins *j = join->owner;
    struct hearsay_target *targets = malloc((count + 1) * sizeof *targets);
    size_t wanted = 0;
    for (size_t i = 0; targets != NULL && i < count; i++) {
        if (address_is_same(&j->uv->advertised, &addresses[i]) || machine_is_here(&j->uv->bound, &addresses[i])) {
            join->found_self = true;
        } else {
            targets[wanted++] = (struct hearsay_target){.address = addresses[i], .name = join->kind == JOINS_FORMER ? peer->name : NULL};
        }
    }
    wanted = join->kind == JOINS_SEEK ? leave_out_known(j, targets, wanted) : wanted;
    if (wanted > ADDRESSES_FIRST) {
        draw_first(j, targets, wanted);
    }
    free(peer->targets);
    peer->targets = targets;
    join->address_count += count;
    peer->target_count = wanted;
    peer->asked = 0;
    peer->is_contacted = false;
    if (wanted > 0) {
        ask_targets(peer);
    }
}

static void on_found(void *user, const struct lookup_answer *answer)
{
    struct peer *peer = user;
    struct join *join = peer->join;
    struct door *door = join->owner->door;
    peer->lookup = NULL;
    if (answer->count == 0) {
        join->had_targets = true;
        snprintf(join->error, sizeof join->error, "cannot resolve \"%.100s\": %.130s", peer->place, answer->error);
    } else {
        ask_node(peer, answer->addresses, answer->count);
    }
    close_peer(join);
    door->settle(door->owner);
}

static void ask_peer(struct peer *peer)
{
    struct join *join = peer->join;
    uv_loop_t *loop = join->owner->door->loop;
    struct hearsay_address address;
    char host[ADDRESS_HOST_MAX];
    uint16_t port;
    if (strncmp(peer->place, SERVICE, sizeof SERVICE - 1) == 0) {
        peer->lookup = lookup_service(loop, peer->place + sizeof SERVICE - 1, on_found, peer);
    } else if (hearsay_address_parse(peer->place, ADDRESS_DEFAULT_PORT, &address)) {
        ask_node(peer, &address, 1);
        return;
    } else if (!address_split(peer->place, ADDRESS_DEFAULT_PORT, host, &port) || host[0] == '\0') {
        const char *fault = address_fault(peer->place);
        join->had_targets = true;
        snprintf(join->error, sizeof join->error, "\"%.100s\" is no address; %s", peer->place,
                 fault != NULL ? fault : "write host, host:port, [v6]:port, name/host:port or " SERVICE "_hearsay._tcp.domain");
        return;
    } else {
        peer->lookup = lookup_host(loop, host, port, on_found, peer);
    }
    if (peer->lookup == NULL) {
        join->had_targets = true;
        snprintf(join->error, sizeof join->error, "cannot resolve \"%.100s\": no memory or descriptors left", peer->place);
    }
    join->open += peer->lookup != NULL;
}

/* ---- rounds --------------------------------------------------------------------------------------------------------------------------- */

/* The next peer, or as many as there is room for. */
static void ask_more(struct join *join)
{
    join->open++; /* ours, so that the round is not over before it has begun */
    join->due = join->contacted > 0 && join->done != NULL ? join->tell_at : NEVER;
    for (bool is_next = true; is_next && join->asked < join->peer_count; is_next = has_room_for_more(join)) {
        ask_peer(&join->peers[join->asked++]);
    }
    if (join->kind == JOINS_FORMER && join->asked < join->peer_count) {
        join->due = door_now() + NEXT_FORMER_US;
    }
    close_peer(join);
    find_deadline(join->owner);
}

static void start_round(struct join *join)
{
    join->is_waiting = join->had_targets = join->found_self = join->is_undecided = false;
    join->contacted = join->address_count = 0;
    join->error[0] = '\0';
    join->began_at = door_now();
    join->asked = 0;
    ask_more(join);
}

enum hearsay_belonging joins_trial_step(const struct joins *j)
{
    bool has_seeds = j->has_seeds;
    for (const struct join *join = j->first; join != NULL && !has_seeds; join = join->next) {
        has_seeds = join->kind != JOINS_FORMER && !join->is_waiting;
    }
    return !has_seeds ? HEARSAY_TRIAL_FIRST : j->has_looked ? HEARSAY_TRIAL_LOOKED : HEARSAY_TRIAL_LOOKING;
}

/* A node on trial must hear every address before it trusts one that is on trial too, or has no id. Returns true if the join goes on. */
static bool repeat_for_trial(struct join *join)
{
    struct joins *j = join->owner;
    bool is_last = true;
    for (const struct join *other = j->first; other != NULL; other = other->next) {
        is_last &= other->kind == JOINS_FORMER || other->open == 0;
    }
    j->has_seeds |= join->had_targets;
    j->has_looked |= is_last && j->has_seeds;
    if (!join->is_undecided || join->contacted > 0) {
        return false;
    }
    if (is_last) {
        start_round(join);
    } else {
        go_on_at(join, door_now() + TRIAL_WAIT_US);
    }
    return true;
}

/* The outcome is certain: tells it, and goes on with what is still open, or with another round. */
static void conclude(struct join *join)
{
    struct joins *j = join->owner;
    hearsay_uv_joined done = join->done;
    void *user = join->user;
    size_t contacted = join->contacted;
    char text[sizeof join->error];
    const char *error = contacted > 0 ? NULL : text, *objection = hearsay_get_cluster(j->door->node).objection;
    if (join->kind != JOINS_FORMER && repeat_for_trial(join)) {
        return;
    }
    snprintf(text, sizeof text, "%s", join->error);
    if (objection != NULL) {
        snprintf(text, sizeof text, "cannot join: %s; empty the folders, or remove their file `cluster` to merge the data", objection);
    }
    if (contacted == 0 && !join->had_targets) {
        snprintf(text, sizeof text, "cannot join: no address but this node's own was given");
        error = join->kind == JOINS_SEEK ? NULL : text;
    }
    j->found_self = join->found_self;
    join->done = NULL;
    if (join->open > 0) {
        go_on_at(join, NEVER);
    } else if (contacted == 0 && j->retry_ms > 0) {
        join->is_waiting = true;
        go_on_at(join, door_now() + j->retry_ms * UINT64_C(1000));
    } else {
        forget(join);
    }
    if (done != NULL) { /* last, as it may stop us */
        done(j->uv, contacted, error, user);
    }
}

void joins_expire(struct joins *j, uint64_t now)
{
    struct join *join = j->first;
    while (join != NULL && !j->door->is_stopping) {
        if (join->due > now) {
            join = join->next;
            continue;
        }
        if (join->is_waiting) {
            start_round(join);
        } else if (has_room_for_more(join) || (join->contacted == 0 && join->asked < join->peer_count)) {
            ask_more(join);
        } else {
            conclude(join);
        }
        join = j->first; /* callbacks may have changed the list */
    }
}

static struct peer **find_asking(struct joins *j, uint32_t ticket)
{
    for (struct join *join = j->first; join != NULL; join = join->next) {
        for (struct peer **at = &join->asking; *at != NULL; at = &(*at)->next_asking) {
            if ((*at)->ticket == ticket) {
                return at;
            }
        }
    }
    return NULL;
}

void joins_on_result(struct joins *j, const struct hearsay_event *event)
{
    struct peer **at = find_asking(j, event->ticket);
    if (at == NULL) {
        return; /* the user's own hearsay_join */
    }
    struct join *join = (*at)->join;
    if (event->contacted) {
        (*at)->is_contacted = true;
        note_met(j, &event->other_address);
        if (join->contacted++ == 0 && join->done != NULL) {
            uint64_t now = door_now(), took = now - join->began_at;
            join->tell_at = now + (took > GRACE_LEAST_US ? took : GRACE_LEAST_US);
            go_on_at(join, join->tell_at);
        }
    } else {
        char place[ADDRESS_TEXT_MAX];
        join->is_undecided |= event->errors == JOIN_FAULT_UNDECIDED;
        hearsay_address_text(&event->other_address, place, sizeof place);
        snprintf(join->error, sizeof join->error, "cannot join through %s: %s", place, event->text == NULL ? "no answer" : event->text);
    }
    if (event->is_last) {
        struct peer *peer = *at;
        *at = peer->next_asking;
        if (!peer->is_contacted && peer->asked < peer->target_count) {
            ask_targets(peer);
        }
        close_peer(join);
    }
}

/* ---- life ------------------------------------------------------------------------------------------------------------------------------ */

void joins_init(struct joins *j, struct door *door, struct hearsay_uv *uv, uint32_t retry_ms)
{
    *j = (struct joins){.door = door, .uv = uv, .retry_ms = retry_ms, .deadline = NEVER};
}

void joins_stop(struct joins *j)
{
    while (j->first != NULL) {
        struct join *join = j->first;
        hearsay_uv_joined done = join->done;
        void *user = join->user;
        size_t contacted = join->contacted;
        j->first = join->next;
        release_memory(join);
        if (done != NULL) {
            done(j->uv, contacted, contacted > 0 ? NULL : "cannot join: the node was stopped", user);
        }
    }
    release_memory(j->last_seek);
    j->last_seek = NULL;
    j->deadline = NEVER;
}

static bool copy_peer(struct join *join, const char *text)
{
    struct peer *peer = &join->peers[join->peer_count];
    peer->text = strdup(text);
    if (peer->text == NULL) {
        return false;
    }
    char *slash = strrchr(peer->text, '/'); /* before it stands a name */
    peer->join = join;
    peer->place = slash == NULL ? peer->text : slash + 1;
    if (slash != NULL) {
        *slash = '\0';
        peer->name = peer->text;
    }
    join->peer_count++;
    return true;
}

void joins_begin(struct joins *j, const char *const *peers, size_t count, bool replay, enum joins_kind kind, hearsay_uv_joined done, void *user)
{
    struct join *join = calloc(1, sizeof *join + count * sizeof join->peers[0]);
    for (size_t i = 0; join != NULL && i < count; i++) {
        if (!copy_peer(join, peers[i])) {
            release_memory(join);
            join = NULL;
        }
    }
    if (join == NULL) {
        if (done != NULL) {
            done(j->uv, 0, "cannot join: out of memory", user);
        }
        return;
    }
    j->has_looked &= kind != JOINS_WISH;
    join->owner = j;
    join->replay = replay;
    join->kind = kind;
    join->done = done;
    join->user = user;
    join->next = j->first;
    j->first = join;
    start_round(join);
    door_settle_call(j->door);
}

void seek_company(struct hearsay_uv *uv, const char *const *peers, size_t count, bool replay, hearsay_uv_joined done, void *user)
{
    joins_begin(&uv->joins, peers, count, replay, JOINS_SEEK, done, user);
}

void seek_former(struct hearsay_uv *uv, const char *const *peers, size_t count, hearsay_uv_joined done, void *user)
{
    joins_begin(&uv->joins, peers, count, true, JOINS_FORMER, done, user);
}

static bool has_answered(struct joins *j, const struct hearsay_address *address)
{
    struct hearsay_member member;
    bool is_known = find_met(j, address) != NULL;
    for (size_t position = 0; !is_known && hearsay_next_member(j->door->node, &position, &member);) {
        is_known = address_is_same(&member.address, address);
    }
    return is_known;
}

size_t seek_silent(struct hearsay_uv *uv, size_t *all, struct text *names)
{
    struct join *join = uv->joins.last_seek;
    size_t silent = 0;
    *all = join == NULL ? 0 : join->address_count;
    for (size_t p = 0; join != NULL && p < join->peer_count; p++) {
        struct peer *peer = &join->peers[p];
        for (size_t i = peer->target_count; i-- > 0;) {
            char place[ADDRESS_TEXT_MAX];
            if (has_answered(&uv->joins, &peer->targets[i].address)) {
                peer->targets[i] = peer->targets[--peer->target_count];
            } else if (silent++ < SILENT_NAMED) {
                hearsay_address_text(&peer->targets[i].address, place, sizeof place);
                text_printf(names, "%s%s", silent == 1 ? "" : ", ", place);
            }
        }
    }
    return silent;
}

bool seek_found_self(const struct hearsay_uv *uv)
{
    return uv->joins.found_self;
}
