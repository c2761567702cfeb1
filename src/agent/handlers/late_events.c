/* SPDX-License-Identifier: MIT
 *
 * See late_events.h.
 */
#include "agent/handlers/late_events.h"

#include "common/text.h"
#include "driver/event_copy.h"

constexpr uint64_t LATE_US = 500000; /* an older event has probably come by repair */
constexpr uint64_t QUIET_MOST_MS = 1000;
constexpr uint64_t PERIOD_MOST_MS = 3000;
constexpr int64_t AGE_ERROR_MS = 500; /* an age lacks the time that the event has spent on the wire */

struct late_event {
    struct late_event *next, *next_of_sender;
    struct event_copy event;
    int64_t sent_ms;
    bool may_be_older; /* it seemed fresh, but may have lain in the socket while the process was frozen */
};

/* A queue for each sender keeps the order within each of its lives, whatever the ages say. */
struct late_sender {
    struct late_sender *next;
    struct late_event *oldest, *newest;
};

/* Lamport times decide between events whose ages cannot. They cannot decide between all, because that of a sender which was cut off lags
 * behind. A gap has none. */
static bool precedes(const struct late_event *a, const struct late_event *b)
{
    uint64_t a_ltime = a->event.copy.ltime, b_ltime = b->event.copy.ltime;
    bool is_unclear = llabs(a->sent_ms - b->sent_ms) < AGE_ERROR_MS || a->may_be_older || b->may_be_older;
    return is_unclear && a_ltime != b_ltime && a_ltime != 0 && b_ltime != 0 ? a_ltime < b_ltime : a->sent_ms < b->sent_ms;
}

/* ---- holding ---- */

static bool is_large(const struct hearsay_event *event)
{
    return event->life % 2 == 0;
}

static struct late_sender *sender_of(struct late_events *l, const char *name)
{
    struct late_sender **at = &l->senders;
    while (*at != nullptr && strcmp((*at)->oldest->event.copy.from, name) != 0) {
        at = &(*at)->next;
    }

    if (*at == nullptr) {
        *at = must(calloc(1, sizeof **at));
    }
    return *at;
}

static bool is_of_later_life(const struct late_event *a, const struct late_event *b)
{
    return a->event.copy.life != b->event.copy.life && a->sent_ms - b->sent_ms >= AGE_ERROR_MS && precedes(b, a);
}

/* Repair brings the lives of a sender in any order if it has restarted without a data directory. */
static void enqueue(struct late_sender *s, struct late_event *one)
{
    struct late_event **place = &s->oldest;
    struct late_event *from = s->newest != nullptr && is_of_later_life(s->newest, one) ? s->oldest : s->newest;
    for (struct late_event *e = from; e != nullptr; e = e->next_of_sender) {
        place = is_of_later_life(e, one) ? place : &e->next_of_sender;
    }

    one->next_of_sender = *place;
    *place = one;
    s->newest = one->next_of_sender == nullptr ? one : s->newest;
}

static void hold(struct late_events *l, const struct hearsay_event *event, uint64_t now_ms)
{
    struct late_event *one = must(calloc(1, sizeof *one));
    (void)must((void *)event_copy_make(&one->event, event));
    one->sent_ms = (int64_t)now_ms - (int64_t)(event->age_us / 1000);
    one->may_be_older = event->age_us < LATE_US && l->was_frozen(l->context);
    event_journal_keep(l->journal, LATE_READER, event);

    enqueue(sender_of(l, event->from), one);
    *(l->oldest == nullptr ? &l->oldest : &l->newest->next) = one;
    l->newest = one;
    l->large_count += is_large(event);
    l->bytes += event->payload.size;
    l->first_ms = l->count++ == 0 ? now_ms : l->first_ms;
}

/* From when the quiet time must count; 0 = the event is not late. Our own events never are, since our own writes are here. */
static uint64_t late_until_ms(const struct late_events *l, const struct hearsay_event *event, uint64_t now_ms)
{
    if (l->period_ms == 0 || strcmp(event->from, l->self) == 0) {
        return 0;
    }

    uint64_t recovered_at = l->recovered_at(l->context);
    if (recovered_at != 0 || event->age_us < LATE_US) {
        return recovered_at;
    }

    bool was_missed = !is_large(event) || now_ms < l->returned_at(l->context) + event->age_us / 1000;
    return was_missed ? now_ms : 0;
}

void late_events_take(struct late_events *l, const struct hearsay_event *event, uint64_t now_ms)
{
    bool has_number = (event->type == HEARSAY_USER_EVENT || event->type == HEARSAY_EVENTS_MISSED) && event->life != 0;
    uint64_t until_ms = has_number ? late_until_ms(l, event, now_ms) : 0;
    uint32_t ahead = is_large(event) ? l->large_count : l->count;
    if (until_ms != 0) {
        l->last_ms = until_ms;
    } else if (!has_number || ahead == 0) {
        l->deliver(l->context, event);
        return;
    }

    hold(l, event, now_ms); /* a fresh event must not overtake late ones, but it does not prolong their wait */
    if (l->count >= LATE_EVENTS_MAX || l->bytes >= LATE_BYTES_MAX) {
        late_events_release(l, now_ms);
    }
}

void late_events_resume(struct late_events *l, const struct hearsay_event *event, uint64_t now_ms)
{
    hold(l, event, now_ms);
    l->last_ms = now_ms;
}

uint64_t late_events_due_ms(const struct late_events *l)
{
    uint64_t period_at = l->first_ms + min_u64(l->period_ms, PERIOD_MOST_MS), quiet_at = l->last_ms + min_u64(l->quiet_ms, QUIET_MOST_MS);
    return l->count == 0 ? 0 : min_u64(period_at, quiet_at);
}

/* ---- releasing ---- */

/* Takes the next event from the queues of the senders. */
static struct late_event *take_earliest(struct late_events *l)
{
    struct late_sender **first = &l->senders;
    for (struct late_sender **at = &l->senders->next; *at != nullptr; at = &(*at)->next) {
        first = precedes((*at)->oldest, (*first)->oldest) ? at : first;
    }

    struct late_sender *s = *first;
    struct late_event *one = s->oldest;
    s->oldest = one->next_of_sender;
    if (s->oldest == nullptr) {
        *first = s->next;
        free(s);
    }
    return one;
}

void late_events_release(struct late_events *l, uint64_t now_ms)
{
    while (l->senders != nullptr) {
        struct late_event *one = take_earliest(l);
        one->event.copy.age_us = (uint64_t)((int64_t)now_ms - one->sent_ms) * 1000;
        l->deliver(l->context, &one->event.copy);
    }

    /* The next readers have their records by now. The journal finds ours fastest in the order of arrival. */
    for (const struct late_event *one = l->oldest; one != nullptr; one = one->next) {
        event_journal_release(l->journal, LATE_READER, one->event.copy.life, one->event.copy.number);
    }
    late_events_deinit(l);
}

void late_events_deinit(struct late_events *l)
{
    for (struct late_sender *s; (s = l->senders) != nullptr; free(s)) {
        l->senders = s->next;
    }
    for (struct late_event *one; (one = l->oldest) != nullptr; free(one)) {
        l->oldest = one->next;
        event_copy_deinit(&one->event);
    }
    l->count = l->large_count = 0;
    l->bytes = 0;
}
