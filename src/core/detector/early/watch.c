/* SPDX-License-Identifier: MIT
 *
 * Holds idle connections to the nearest members on the ring, and starts a connection check when one closes. The node reviews these
 * connections only after the members have changed, so a quiet cluster costs nothing but the open connections.
 */
#include "core/detector/early/watch.h"

#include "core/base/bucket.h"
#include "core/spread/rumors.h"
#include "core/detector/early/watch_ring.h"
#include "core/detector/detector.h"

/* After the membership changes, the node waits this long before it reviews whom it watches, because more changes may follow and their
 * gossip goes first. A much longer wait would leave members unwatched. */
#define ROUND_US 300000u

/* While changes are rare, this short wait replaces ROUND_US, so that a newcomer is watched at once. Only so many reviews in a row may be
 * prompt, or a series of joins would keep replacing the connections. */
#define PROMPT_US 5000u
#define PROMPT_ROUNDS 8u

/* A member may decline our connection because it does not know us yet. We retry a few times, first after this pause and then four times as
 * long each time. If these end too soon, a newcomer stays unwatched for AGAIN_US. */
#define RETRY_US 20000u
#define QUICK_ATTEMPTS 3

/* The pause after a failed attempt to connect. A much shorter one would keep dialling a blocked port, and a much longer one would leave the
 * member unwatched after its port has opened. */
#define AGAIN_US 30000000u

/* A review dials this many members to learn whether their ports can be reached, since only then does a later refusal count. Fewer would
 * take more reviews, and more would open a burst of connections. */
#define REACHED_AT_ONCE 8

/* Reviews wait this long after a mass join, which keeps changing our neighbours. With much less, connections would be opened only to be
 * replaced; with much more, early crashes would be noticed late. */
#define CALM_US 1500000u

static bool is_held(void *context, uint32_t slot)
{
    const struct watch *w = context;
    for (uint32_t i = 0; i < WATCH_HELD_MAX; i++) {
        if (w->held[i].is_open && w->held[i].slot == slot) {
            return true;
        }
    }
    return false;
}

void watch_init(struct watch *w, struct detector *d, struct abilities *abilities, const struct hearsay_options *options)
{
    *w = (struct watch){.detector = d,
                        .abilities = abilities,
                        .timer.kind = TIMER_WATCH,
                        .reach = UINT64_MAX,
                        .is_on = options->announce_abilities && options->watch_connections > 0};
    w->checks = (struct connection_checks){.detector = d, .is_held = is_held, .context = w};
}

/* ---- whom we watch --------------------------------------------------------------------------------------------------------------- */

/* Schedules a review after a random delay between `in` and twice that, unless one is due by then. */
static void review_soon(struct watch *w, struct turn *turn, uint64_t in)
{
    if (w->is_on && (!w->timer.is_armed || w->timer.at > turn->now + in + in)) {
        timers_set(turn->timers, &w->timer, turn->now + in + rng_below(turn->rng, in));
    }
}

static uint64_t round_us(const struct watch *w, const struct turn *turn)
{
    return w->busy_until < turn->now + (uint64_t)PROMPT_ROUNDS * ROUND_US ? PROMPT_US : ROUND_US;
}

/* Is the member near enough on the ring for us to watch it? Other nodes watch the rest. */
static bool is_ours_to_watch(const struct watch *w, uint32_t slot)
{
    const struct members *m = w->detector->members;
    return watch_ring_place(m, m->self) - watch_ring_place(m, slot) <= w->reach;
}

/* Stream 0 finds a free entry. */
static struct held *find_held_entry(struct watch *w, uint32_t stream)
{
    for (uint32_t i = 0; i < WATCH_HELD_MAX; i++) {
        if (w->held[i].stream == stream) {
            return &w->held[i];
        }
    }
    return NULL;
}

static struct held *find(struct watch *w, uint32_t stream)
{
    return stream == 0 ? NULL : find_held_entry(w, stream);
}

/* Finds the connection that we opened to this member. */
static struct held *find_own(struct watch *w, uint32_t slot)
{
    for (uint32_t i = 0; i < WATCH_HELD_MAX; i++) {
        if (w->held[i].stream != 0 && w->held[i].slot == slot && !w->held[i].is_inbound) {
            return &w->held[i];
        }
    }
    return NULL;
}

static void release_held(struct turn *turn, struct held *h)
{
    if (h->is_open) {
        links_close(turn, h->stream);
    }
    *h = (struct held){0};
}

/* Holds connections to the nearest members, and closes our others. Returns the time until the next attempt; 0 = none is pending. */
static uint64_t hold_nearest(struct watch *w, struct turn *turn, const uint32_t *slots, uint32_t count)
{
    uint64_t again = 0;
    if (count > turn->options->watch_connections) {
        count = turn->options->watch_connections;
    }

    for (uint32_t i = 0; i < WATCH_HELD_MAX; i++) {
        struct held *h = &w->held[i];
        if (h->stream != 0 && !h->is_inbound && !is_among(slots, count, h->slot)) {
            release_held(turn, h);
        }
    }

    for (uint32_t i = 0; i < count; i++) {
        struct held *h = find_own(w, slots[i]);
        if (h == NULL) {
            h = find_held_entry(w, 0);
            if (h == NULL) {
                continue;
            }
            *h = (struct held){.slot = slots[i]};
        }

        if (!h->is_open && h->until <= turn->now) {
            h->until = turn->now + AGAIN_US;
            h->stream = w->detector->connect(w->detector, turn, h->slot, turn->options->stream_timeout_ms);
        }
        if (!h->is_open && (again == 0 || h->until - turn->now < again)) {
            again = h->until - turn->now;
        }
    }
    return again;
}

/* Asks the nearest members whether they can watch. Returns false if all of them were asked before. */
static bool ask_nearest(struct watch *w, struct turn *turn, const uint32_t *slots, uint32_t count)
{
    bool has_asked = false;
    for (uint32_t i = 0; i < count; i++) {
        if (!members_at(w->detector->members, slots[i])->is_asked) {
            abilities_ask(w->abilities, w->detector->membership, turn, slots[i]);
            has_asked = true;
        }
    }
    return has_asked;
}

static bool are_nearest_able(const struct watch *w, const struct turn *turn, const uint32_t *slots, uint32_t count)
{
    for (uint32_t i = 0; i < count && i < turn->options->watch_connections; i++) {
        if (!members_at(w->detector->members, slots[i])->can_watch) {
            return false;
        }
    }
    return true;
}

/* Dials some of the members that we watch without a connection, since a later refusal counts only if we reached them once. Returns true
 * if it dialled any. */
static bool reach_some(struct watch *w, struct turn *turn)
{
    const struct members *m = w->detector->members;
    uint64_t place = watch_ring_place(m, m->self);
    uint32_t begun = 0;

    for (uint32_t slot = 0; begun < REACHED_AT_ONCE && (slot = members_next_on_arc(m, slot, place - w->reach, w->reach)) < m->used;
         slot++) {
        const struct member *member = members_at(m, slot);
        if (slot == m->self || member->place == MEMBERS_NONE || member->state != MESSAGE_STATE_ALIVE) {
            continue;
        }

        if (member->is_asked && connection_check_noted(&w->checks, slot) == 0 && find_own(w, slot) == NULL) {
            connection_check_reach(&w->checks, turn, slot);
            begun++;
        }
    }
    return begun > 0;
}

/* ---- what happens ------------------------------------------------------------------------------------------------------------------ */

static void forget(struct watch *w, struct turn *turn, uint32_t slot)
{
    for (uint32_t i = 0; i < WATCH_HELD_MAX; i++) {
        if (w->held[i].stream != 0 && w->held[i].slot == slot) {
            release_held(turn, &w->held[i]);
        }
    }
    connection_check_end(&w->checks, turn, slot);
}

/* Nobody holds a connection to a member that runs memberlist or Serf. A check can still work if we have reached its port before. */
static bool is_checked_on_suspicion(const struct watch *w, uint32_t slot)
{
    return !members_at(w->detector->members, slot)->can_watch && (connection_check_noted(&w->checks, slot) & CHECK_REACHED) != 0;
}

void watch_on_change(struct watch *w, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause)
{
    const struct members *m = w->detector->members;
    if (!w->is_on || slot == m->self) {
        return;
    }
    if (members_at(m, slot)->identity == NULL) { /* the member has been removed already */
        forget(w, turn, slot);
        return;
    }

    bool is_ours = is_ours_to_watch(w, slot);
    bool is_accusation = change == MEMBERS_SUSPECTED || change == MEMBERS_DECLARED;

    if (is_accusation && cause->reason == HEARSAY_BECAUSE_DECLARED_DEAD) {
        connection_check_claim(&w->checks, turn, slot);
    } else if (change == MEMBERS_SUSPECTED && is_ours && is_checked_on_suspicion(w, slot)) {
        /* The member was already silent during the probe that led to the suspicion, so that time counts towards the grace. */
        uint32_t silent_ms = turn->options->probe_interval_ms, grace_ms = turn->options->restart_grace_ms;
        connection_check_begin(&w->checks, turn, slot, grace_ms > silent_ms ? grace_ms - silent_ms : 0);
    } else if (change == MEMBERS_JOINED) {
        connection_check_note(&w->checks, turn, slot, 0);
        if (is_ours) {
            review_soon(w, turn, round_us(w, turn));
        }
    } else if (change == MEMBERS_DIED || change == MEMBERS_PURGED) {
        forget(w, turn, slot);
        if (is_ours) {
            review_soon(w, turn, ROUND_US);
        }
    }
}

void watch_on_able(struct watch *w, struct turn *turn, uint32_t slot)
{
    if (is_ours_to_watch(w, slot)) {
        review_soon(w, turn, round_us(w, turn));
    }
}

void watch_on_tcp_only(struct watch *w, struct turn *turn)
{
    for (uint32_t i = 0; i < WATCH_HELD_MAX; i++) {
        if (w->held[i].is_open) {
            tunnels_keep_warm(w->detector, turn, w->held[i].slot);
        }
    }
    review_soon(w, turn, ROUND_US);
}

void watch_on_timer(struct watch *w, struct turn *turn, uint32_t number)
{
    if (number != 0) {
        connection_check_on_timer(&w->checks, turn, number);
        return;
    }
    if (w->detector->members->is_leaving) {
        return;
    }

    bool is_after_mass_join = turn->conditions->calm_at > 0 && turn->now < turn->conditions->calm_at + CALM_US;
    if (conditions_hold(turn, WHEN_LULL) || is_after_mass_join) {
        review_soon(w, turn, CALM_US);
        return;
    }

    bucket_charge(&w->busy_until, turn->now, ROUND_US);

    uint32_t slots[RING_MOST];
    uint32_t count = watch_ring_watched(w->detector->members, connection_check_watchers(turn), slots, &w->reach);
    bool has_asked = ask_nearest(w, turn, slots, count);
    uint64_t again = are_nearest_able(w, turn, slots, count) ? hold_nearest(w, turn, slots, count) : 0;
    bool has_dialled = reach_some(w, turn);

    if ((has_dialled || has_asked) && (again == 0 || again > ROUND_US)) {
        again = ROUND_US;
    }
    if (again > 0) {
        review_soon(w, turn, again);
    }
}

/* Only a member may ask us to hold a connection or to act as a witness, and `from` must be on its host. For a connection, `from` is the
 * address that the ping names. */
static bool may_ask(const struct watch *w, uint32_t slot, const struct hearsay_address *from)
{
    const struct members *m = w->detector->members;
    return w->is_on && slot != MEMBERS_NONE && slot != m->self && members_at(m, slot)->place != MEMBERS_NONE &&
           address_same_host(members_address(m, slot), from);
}

void watch_on_request(struct watch *w, struct turn *turn, const struct message_indirect_ping *request, const struct hearsay_address *from)
{
    const struct members *m = w->detector->members;
    uint32_t slot = members_find(m, request->node), asker = members_find(m, request->source_node);
    if (may_ask(w, asker, from) && slot != MEMBERS_NONE && address_same_place(members_address(m, slot), &request->target)) {
        connection_check_answer(&w->checks, turn, slot, members_address(m, asker), request->sequence);
    }
}

bool watch_on_hold(struct watch *w, uint32_t slot, const struct hearsay_address *from, uint32_t stream)
{
    struct held *h = find_held_entry(w, 0);
    uint32_t inbound = 0;
    for (uint32_t i = 0; i < WATCH_HELD_MAX; i++) {
        if (w->held[i].is_inbound && w->held[i].slot == slot) {
            return false; /* one connection for each member is enough */
        }
        if (w->held[i].is_inbound) {
            inbound++;
        }
    }

    if (!may_ask(w, slot, from) || h == NULL || inbound >= WATCH_HELD_MAX - RING_MOST) {
        return false;
    }

    *h = (struct held){.slot = slot, .stream = stream, .is_inbound = true, .is_open = true};
    return true;
}

bool watch_on_connected(struct watch *w, struct turn *turn, uint32_t stream)
{
    struct held *h = find(w, stream);
    if (h != NULL) {
        connection_check_note(&w->checks, turn, h->slot, CHECK_TRIED | CHECK_REACHED);
    } else {
        connection_check_on_connected(&w->checks, turn, stream);
    }
    return h != NULL;
}

bool watch_on_held(struct watch *w, uint32_t stream)
{
    struct held *h = find(w, stream);
    if (h != NULL) {
        h->is_open = true;
    }
    return h != NULL;
}

void watch_on_declined(struct watch *w, struct turn *turn, uint32_t stream)
{
    struct held *h = find(w, stream);
    if (h != NULL && h->attempts < QUICK_ATTEMPTS) {
        h->until = turn->now + ((uint64_t)RETRY_US << 2 * h->attempts++);
        review_soon(w, turn, h->until - turn->now);
    }
}

void watch_on_goodbye(struct watch *w, uint32_t stream)
{
    struct held *h = find(w, stream);
    if (h != NULL) {
        *h = (struct held){0};
    }
}

void watch_on_closed(struct watch *w, struct turn *turn, uint32_t stream, bool is_refused)
{
    struct held *h = find(w, stream);
    if (h == NULL) {
        if (is_refused) {
            connection_check_on_refused(&w->checks, turn, stream);
        } else {
            connection_check_on_closed(&w->checks, turn, stream);
        }
        return;
    }

    uint32_t slot = h->slot;
    bool was_open = h->is_open;
    h->is_open = false;
    if (h->is_inbound) {
        *h = (struct held){0};
    }

    if (was_open) {
        connection_check_end(&w->checks, turn, slot); /* the result of an earlier check is out of date */
        connection_check_begin(&w->checks, turn, slot, turn->options->restart_grace_ms);
        review_soon(w, turn, ROUND_US);
    }
}
