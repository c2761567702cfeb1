/* SPDX-License-Identifier: MIT
 *
 * See event_watch.h.
 */
#include "sim/search/event_watch.h"

#include "core/base/bytes.h"
#include "core/base/check.h"
#include <stdlib.h>
#include <string.h>

#define GAP_US 10000000u
#define BURST_MAX 40
#define JOIN_SLACK_US 2000000u /* an event that is sent this close to a member's join may count as older */
#define POLL_US 250000u
#define NEVER UINT64_MAX

struct sender {
    uint64_t life, *sent_at; /* by number */
    uint64_t end;
    const struct seat *seat;
    uint32_t former;     /* 1 + the index of the life that its node had restored last; 0 = none */
    uint64_t former_end; /* of that life, at that time */
};

struct observer {
    uint64_t joined_at;
    uint64_t *next; /* by sender; 0 = it has had nothing of it */
    uint32_t width;
    uint32_t former; /* as in struct sender, for its next life */
    bool is_restored;
    bool has_only_clock; /* of its snapshot: it takes the events of its downtime as Serf does */
    uint64_t accepted;   /* events of its own that it has not heard yet */
};

struct event_watch {
    struct cluster *cluster;
    struct checkers *checkers;
    struct rng rng;
    uint64_t until, slack_us;
    struct sender *senders;
    struct observer *observers;
    uint32_t sender_count, observer_count;
};

void event_watch_draw(uint64_t seed, struct hearsay_options *options)
{
    options->event_history_s = seed % 3 == 0 ? 20 : options->event_history_s;
}

struct event_watch *event_watch_create(struct cluster *cluster, struct checkers *checkers, uint64_t seed)
{
    struct event_watch *w = calloc(1, sizeof *w);
    CHECK(w != NULL);
    *w = (struct event_watch){.cluster = cluster, .checkers = checkers};
    rng_init(&w->rng, ~seed);
    return w;
}

void event_watch_destroy(struct event_watch *w)
{
    for (uint32_t i = 0; i < w->sender_count; i++) {
        free(w->senders[i].sent_at);
    }
    for (uint32_t i = 0; i < w->observer_count; i++) {
        free(w->observers[i].next);
    }
    free(w->senders);
    free(w->observers);
    free(w);
}

static struct observer *observer_of(struct event_watch *w, const struct seat *seat)
{
    for (; w->observer_count <= seat->number; w->observer_count++) {
        w->observers = world_resize(w->observers, (w->observer_count + 1) * sizeof *w->observers);
        w->observers[w->observer_count] = (struct observer){.joined_at = NEVER};
    }
    struct observer *o = &w->observers[seat->number];
    for (; o->width <= w->sender_count; o->width++) { /* with room for one new sender */
        o->next = world_resize(o->next, (o->width + 1) * sizeof *o->next);
        o->next[o->width] = 0;
    }
    return o;
}

static void on_send(struct world *world, struct event *event)
{
    struct event_watch *w = event->object;
    if (world->now >= w->until) {
        return;
    }
    struct seat *seat = w->cluster->seats[rng_below(&w->rng, w->cluster->count)];
    struct host *host = seat->host;
    if (host->node != NULL && host->state == HOST_RUNNING) {
        for (uint64_t left = rng_below(&w->rng, 4) == 0 ? 1 + rng_below(&w->rng, BURST_MAX) : 1; left > 0; left--) {
            observer_of(w, seat)->accepted += hearsay_send_event(host->node, host_now(host), "watched", NULL, 0, false) == HEARSAY_OK;
        }
        host_drain(host);
    }
    world_schedule(world, world->now + 1 + rng_below(&w->rng, GAP_US), on_send)->object = w;
}

void event_watch_send_until(struct event_watch *w, uint64_t until, uint64_t jumps_us)
{
    w->until = until;
    w->slack_us = JOIN_SLACK_US + jumps_us;
    world_schedule(w->cluster->world, w->cluster->world->now + 1, on_send)->object = w;
}

/* The first to hear an event is its sender. */
static uint32_t note_sender(struct event_watch *w, const struct seat *seat, const struct hearsay_event *event)
{
    uint32_t at = 0;
    while (at < w->sender_count && w->senders[at].life != event->life) {
        at++;
    }
    if (at == w->sender_count) {
        w->senders = world_resize(w->senders, ++w->sender_count * sizeof *w->senders);
        uint32_t former = w->observers[seat->number].former;
        w->senders[at] = (struct sender){
            .life = event->life, .end = 1, .seat = seat, .former = former, .former_end = former == 0 ? 0 : w->senders[former - 1].end};
    }
    struct sender *s = &w->senders[at];
    if (event->last_number >= s->end && strcmp(event->from, seat->host->name) != 0) {
        checkers_blame(w->checkers, "no event is invented: %s hears of number %llu of %s", seat->host->name,
                       (unsigned long long)event->last_number, event->from);
    }
    for (; s->end <= event->last_number; s->end++) {
        s->sent_at = world_resize(s->sent_at, (s->end + 1) * sizeof *s->sent_at);
        s->sent_at[s->end] = w->cluster->world->now;
    }
    return at;
}

static bool is_due(const struct event_watch *w, const struct observer *o, const struct sender *s, uint64_t number)
{
    return number > 0 && o->joined_at != NEVER && s->sent_at[number] > o->joined_at + w->slack_us;
}

void event_watch_on_event(struct event_watch *w, struct seat *seat, const struct hearsay_event *event)
{
    struct observer *o = observer_of(w, seat);
    if (event->type == HEARSAY_JOIN_RESULT && event->contacted && !o->is_restored) { /* a join leaves out the past of strangers */
        o->joined_at = w->cluster->world->now;
    }
    if (event->type != HEARSAY_USER_EVENT && event->type != HEARSAY_EVENTS_MISSED) {
        return;
    }
    if (event->life == 0) {
        if (!o->has_only_clock) {
            checkers_blame(w->checkers, "every event has a number: %s hears one without", seat->host->name);
        }
        return;
    }
    uint32_t at = note_sender(w, seat, event);
    const struct sender *s = &w->senders[at];
    o->accepted -= o->accepted > 0 && s->seat == seat && event->name != NULL && strcmp(event->name, "watched") == 0;
    if (o->next[at] == 0 ? is_due(w, o, s, event->number - 1) : event->number != o->next[at]) {
        checkers_blame(w->checkers, "events come once and in order: %s gets number %llu of %s and expects %llu", seat->host->name,
                       (unsigned long long)event->number, event->from, (unsigned long long)o->next[at]);
    }
    uint64_t former_next = s->former == 0 || event->number != 1 || event->name == NULL ? 0 : o->next[s->former - 1];
    if (former_next != 0 && former_next < s->former_end) {
        checkers_blame(w->checkers, "a sender's lives come in order: %s gets a new life of %s and expects number %llu of the former",
                       seat->host->name, event->from, (unsigned long long)former_next);
    }
    o->next[at] = event->last_number + 1;
}

static uint32_t age_ms(const struct event_watch *w, uint64_t at)
{
    return (uint32_t)((w->cluster->world->now - at) / 1000);
}

/* As the driver's journal does. */
static bool restore(const struct event_watch *w, struct seat *seat, const struct sender *s, uint64_t next)
{
    struct host *host = seat->host;
    const char *name = s->seat == seat ? NULL : s->seat->host->name;
    bool is_done = hearsay_restore_sender(host->node, host_now(host), name, s->life, next, age_ms(w, s->sent_at[next - 1])) == HEARSAY_OK;
    for (uint64_t number = 1; is_done && name == NULL && number < s->end; number++) {
        (void)!hearsay_restore_event(host->node, host_now(host), number, 0, age_ms(w, s->sent_at[number]), "restored", bytes_of(NULL, 0),
                                     false);
    }
    return is_done;
}

void event_watch_on_boot(struct event_watch *w, struct seat *seat, bool keeps_disk)
{
    struct observer *o = observer_of(w, seat);
    struct host *host = seat->host;
    o->is_restored = keeps_disk && o->joined_at != NEVER &&
                     hearsay_restore_sender(host->node, host_now(host), NULL, 0, 0, age_ms(w, o->joined_at)) == HEARSAY_OK;
    o->former = 0;
    for (uint32_t i = 0; i < w->sender_count; i++) {
        const struct sender *s = &w->senders[i];
        bool goes_on = keeps_disk && o->next[i] != 0 && restore(w, seat, s, o->next[i]); /* memory may be scarce */
        o->former = goes_on && s->seat == seat && o->next[i] == s->end ? i + 1 : o->former;
        o->next[i] = goes_on ? o->next[i] : 0;
    }
    o->joined_at = o->is_restored ? o->joined_at : NEVER;
    o->accepted = 0;
    o->has_only_clock = keeps_disk && !o->is_restored;
}

static bool is_running(const struct seat *seat)
{
    return seat->host->node != NULL && !seat->has_left;
}

/* A running member that lacks the newest event of the sender that any running member has had; else NULL. */
static const struct seat *find_laggard(struct event_watch *w, uint32_t at, uint64_t *end)
{
    *end = 1;
    for (int is_judging = 0; is_judging <= 1; is_judging++) {
        for (uint32_t i = 0; i < w->cluster->count; i++) {
            const struct seat *seat = w->cluster->seats[i];
            const struct observer *o = observer_of(w, seat);
            *end = is_running(seat) && o->next[at] > *end ? o->next[at] : *end;
            if (is_judging && is_running(seat) &&
                (o->accepted > 0 || (o->next[at] < *end && (o->next[at] != 0 || is_due(w, o, &w->senders[at], *end - 1))))) {
                return seat;
            }
        }
    }
    return NULL;
}

void event_watch_expect_all(struct event_watch *w, uint64_t bound_us)
{
    struct world *world = w->cluster->world;
    uint64_t until = world->now + bound_us, end = 0;
    for (uint32_t at = 0; at < w->sender_count;) {
        const struct seat *laggard = find_laggard(w, at, &end);
        if (laggard == NULL) {
            at++;
        } else if (world->now < until) {
            world_run(world, world->now + POLL_US);
        } else {
            checkers_blame(w->checkers, "all get each event within %.0f s: %s expects number %llu of %s, and others %llu",
                           (double)bound_us / 1e6, laggard->host->name, (unsigned long long)observer_of(w, laggard)->next[at],
                           w->senders[at].seat->host->name, (unsigned long long)end);
            return;
        }
    }
}
