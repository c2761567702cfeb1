/* SPDX-License-Identifier: MIT
 *
 * Runs the connection checks, which confirm a crash long before a suspicion would time out. An attempt is one connection and one ping. A
 * witness needs one attempt, and so does a node that hears of the death from others. The node that noticed the crash itself makes
 * another attempt after the restart grace, and then asks the member's other watchers.
 */
#include "core/detector/early/connection_check.h"

#include "core/spread/packing.h"
#include "core/membership/abilities.h"
#include "core/detector/early/watch_ring.h"
#include "core/detector/detector.h"

/* A check makes this many attempts to find witnesses, since packets get lost and witnesses fail too. With too few, a crash would often be
 * left to the slower suspicion timer. */
#define TRIES_MAX 8

/* The limit for attempts that get no answer at all. The news of a death comes only once, so one lost packet should not end the check. While
 * several checks run, we repeat none. */
#define SILENT_ATTEMPTS_MAX 3

enum check_stage {
    NEW,
    CONNECTING, /* the connection is neither accepted nor refused yet */
    REFUSED,    /* the connection was refused, but the ack may still come */
    WAITING,    /* the process has ended, and the restart grace runs */
    ASKING,     /* the process is still gone, and we wait for the witnesses */
    CERTAIN,    /* enough witnesses were refused; the rest may still object */
    KNOWN,      /* the process seems gone, but we checked only on behalf of others */
    FINE        /* the process lives, so we ignore claims against it for a while */
};

struct connection_check {
    struct connection_check *next;
    struct timer timer; /* number: the sequence of the latest attempt */
    enum check_stage stage;
    uint32_t slot, stream;
    bool is_ours;    /* this node noticed the crash itself */
    bool is_claimed; /* another member has declared the death */
    uint8_t tries;
    uint64_t began_at, grace_until;
    uint32_t question; /* the sequence that witnesses answer */
    /* The witnesses, in this order: those that were refused, the others that answered, and the silent ones. */
    uint32_t asked[RING_MOST], asked_count, answered_count, refused_count;
    struct {
        struct hearsay_address address;
        uint32_t sequence;
    } askers[CHECK_ASKERS_MAX];
    uint32_t asker_count;
};

/* ---- the list -------------------------------------------------------------------------------------------------------------------- */

void connection_checks_deinit(struct connection_checks *s, struct turn *turn)
{
    while (s->first != NULL) {
        struct connection_check *next = s->first->next;
        memory_free(turn->memory, s->first);
        s->first = next;
    }
    memory_free(turn->memory, s->reached);
}

static struct connection_check *find(const struct connection_checks *s, uint32_t slot)
{
    struct connection_check *c = s->first;
    while (c != NULL && c->slot != slot) {
        c = c->next;
    }
    return c;
}

static struct connection_check *find_by_stream(const struct connection_checks *s, uint32_t stream)
{
    struct connection_check *c = s->first;
    while (c != NULL && c->stream != stream) {
        c = c->next;
    }
    return stream == 0 ? NULL : c;
}

void connection_check_end(struct connection_checks *s, struct turn *turn, uint32_t slot)
{
    struct connection_check *c = find(s, slot);
    if (c != NULL) {
        timers_cancel(turn->timers, &c->timer);
        LIST_UNLINK(connection_check, s->first, c, next);
        s->count--;
        memory_free(turn->memory, c);
    }
}

static struct connection_check *add(struct connection_checks *s, struct turn *turn, uint32_t slot)
{
    struct connection_check *c = s->count < CHECKS_MAX ? memory_zeros(turn->memory, sizeof *c) : NULL;
    if (c == NULL) {
        return NULL;
    }

    c->timer.kind = TIMER_WATCH;
    c->slot = slot;
    c->began_at = turn->now;

    c->next = s->first;
    s->first = c;
    s->count++;
    return c;
}

/* ---- whom we have reached ----------------------------------------------------------------------------------------------------------- */

void connection_check_note(struct connection_checks *s, struct turn *turn, uint32_t slot, unsigned bits)
{
    uint32_t size = slot / 4 + 1;
    if (size > s->reached_size) {
        size += size / 2 + 8;
        uint8_t *grown = bits == 0 ? NULL : memory_resize(turn->memory, s->reached, size);
        if (grown == NULL) {
            return;
        }

        memset(grown + s->reached_size, 0, size - s->reached_size);
        s->reached = grown;
        s->reached_size = size;
    }

    unsigned shift = slot % 4 * 2;
    s->reached[slot / 4] = (uint8_t)((s->reached[slot / 4] & ~(3u << shift)) | bits << shift);
}

unsigned connection_check_noted(const struct connection_checks *s, uint32_t slot)
{
    return slot / 4 < s->reached_size ? s->reached[slot / 4] >> slot % 4 * 2 & 3u : 0;
}

static bool was_reached(const struct connection_checks *s, uint32_t slot)
{
    return (connection_check_noted(s, slot) & CHECK_REACHED) != 0;
}

/* Returns our answer as a witness after the member has refused us. The refusal proves nothing if we have never reached it. */
static uint32_t statement(const struct connection_checks *s, uint32_t slot)
{
    return was_reached(s, slot) ? WATCH_SAYS_REFUSED : WATCH_CANNOT_SAY;
}

/* ---- one attempt ---- */

static void start_attempt(struct connection_checks *s, struct turn *turn, struct connection_check *c)
{
    c->stage = CONNECTING;
    c->timer.number = ping_table_send(s->detector, turn, PING_CHECK, c->slot, 0);
    timers_set(turn->timers, &c->timer, turn->now + round_trips_timeout_us(s->detector, turn, c->slot));

    /* If no connection can be opened, the stream is 0 and the timer ends the attempt. */
    c->stream = s->detector->connect(s->detector, turn, c->slot, turn->options->probe_timeout_ms);
}

/* Answers a member that has asked us as a witness. `what` is one of the WATCH_ bits, or 0 if the checked member lives. */
static void tell(struct turn *turn, const struct hearsay_address *to, uint32_t sequence, uint32_t what)
{
    uint8_t bytes[MESSAGE_BYTES_MAX];
    struct message ack = {.type = MESSAGE_ACK, .ack = {.sequence = sequence, .abilities = HEARSAY_WIRE_VERSION | what}};
    packing_send(turn, to, message_bytes(&ack, bytes), false);
}

static void tell_askers(struct turn *turn, struct connection_check *c, uint32_t what)
{
    for (uint32_t i = 0; i < c->asker_count; i++) {
        tell(turn, &c->askers[i].address, c->askers[i].sequence, what);
    }
    c->asker_count = 0;
}

static void on_fine(struct turn *turn, struct connection_check *c)
{
    tell_askers(turn, c, 0);
    c->stage = FINE;
    c->is_claimed = false;
    timers_set(turn->timers, &c->timer, turn->now + turn_ms(turn->options->probe_interval_ms));
}

/* ---- the verdict ------------------------------------------------------------------------------------------------------------------- */

/* Counts the members that run memberlist or Serf. They gossip only on their ticks, so we tell as many as possible of a death directly. */
static uint32_t count_go(const struct members *m)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < m->listed; i++) {
        members_fetch_listed(m, i);
        const struct member *member = members_at(m, m->list[i]);
        if (m->list[i] != m->self && member->state == MESSAGE_STATE_ALIVE && abilities_is_go(member)) {
            count++;
        }
    }
    return count;
}

static void declare_dead(struct connection_checks *s, struct turn *turn, const struct connection_check *c)
{
    struct members *m = s->detector->members;
    const struct member *member = members_at(m, c->slot);
    struct hearsay_cause evidence = {.probe = {.direct = HEARSAY_PATH_SILENT,
                                               .stream = HEARSAY_PATH_REFUSED,
                                               .relays_asked = (uint8_t)c->asked_count,
                                               .nacks = (uint8_t)c->refused_count,
                                               .waited_ms = (uint32_t)((turn->now - c->began_at) / 1000)}};
    struct claim_source source = {.reason = HEARSAY_BECAUSE_GONE, .evidence = &evidence, .is_proven = true, .copies = count_go(m)};

    char name[HEARSAY_NAME_MAX];
    struct hearsay_bytes known = pool_name(member->identity);
    bytes_copy(name, known.data, known.size);
    struct message_accusation claim = {
        .incarnation = member->incarnation, .node = bytes_of(name, known.size), .from = pool_name(members_at(m, m->self)->identity)};

    connection_check_end(s, turn, c->slot);
    claims_dead(s->detector->membership, turn, &claim, &source);
}

/* Returns how many members must be refused: this node and its witnesses, or all other living members if those are fewer. */
static uint32_t refusals_needed(const struct connection_checks *s, const struct turn *turn, uint32_t slot)
{
    const struct members *m = s->detector->members;
    uint32_t living = 0;
    for (uint32_t i = 0; i < m->listed && living <= turn->options->watch_witnesses; i++) {
        if (m->list[i] != slot && members_is_living(m, m->list[i])) {
            living++;
        }
    }
    return living;
}

static void ask_witnesses(struct connection_checks *s, struct turn *turn, struct connection_check *c)
{
    struct members *m = s->detector->members;
    const struct identity *target = members_at(m, c->slot)->identity, *self = members_at(m, m->self)->identity;
    uint32_t slots[RING_MOST], count = watch_ring_watchers(m, c->slot, connection_check_watchers(turn) + 1, slots);

    c->stage = ASKING;
    c->question = ping_table_add(&s->detector->pings, turn, PING_WITNESSES, c->slot);
    c->asked_count = c->answered_count = c->refused_count = 0;

    for (uint32_t i = 0; i < count && c->asked_count < connection_check_watchers(turn); i++) {
        uint8_t bytes[MESSAGE_BYTES_MAX];
        struct message question = {.type = MESSAGE_INDIRECT_PING,
                                   .indirect_ping = {.sequence = c->question,
                                                     .target = target->address,
                                                     .node = pool_name(target),
                                                     .source = self->address,
                                                     .source_node = pool_name(self),
                                                     .abilities = HEARSAY_WIRE_VERSION | WATCH_ASKS_CHECK}};
        if (slots[i] == m->self) {
            continue;
        }

        for (int copies = conditions_hold(turn, WHEN_LOSSY) ? 2 : 1; copies > 0; copies--) {
            packing_send(turn, members_address(m, slots[i]), message_bytes(&question, bytes), false);
        }
        c->asked[c->asked_count++] = slots[i];
    }

    timers_set(turn->timers, &c->timer,
               turn->now + turn_ms(turn->options->probe_timeout_ms) + 2 * round_trips_far_us(s->detector, turn, MEMBERS_NONE));
}

/* The member has refused the connection and has not answered the ping. */
static void on_gone(struct connection_checks *s, struct turn *turn, struct connection_check *c)
{
    tell_askers(turn, c, statement(s, c->slot));
    if (c->is_ours && members_at(s->detector->members, c->slot)->can_watch) { /* a closed connection began the check */
        isolation_on_process_end(&s->detector->isolation, turn);
    }

    bool is_grace_over = turn->now >= c->grace_until;
    bool needs_no_witness = c->is_ours && is_grace_over && was_reached(s, c->slot) && refusals_needed(s, turn, c->slot) <= 1;
    if (c->is_claimed || needs_no_witness) {
        declare_dead(s, turn, c);
    } else if (c->is_ours && !is_grace_over) {
        c->stage = WAITING;
        timers_set(turn->timers, &c->timer, c->grace_until);
    } else if (c->is_ours) {
        ask_witnesses(s, turn, c);
    } else {
        c->stage = KNOWN;
        timers_set(turn->timers, &c->timer, turn->now + turn_ms(turn->options->probe_timeout_ms));
    }
}

static void swap(uint32_t *slots, uint32_t a, uint32_t b)
{
    uint32_t kept = slots[a];
    slots[a] = slots[b];
    slots[b] = kept;
}

/* Takes the answer of a witness. Once enough were refused, the rest get watch_answer_ms to answer, since one of them may reach the
 * member. */
static void on_witness(struct connection_checks *s, struct turn *turn, struct connection_check *c, bool is_refused,
                       const struct hearsay_address *from)
{
    uint32_t at = c->answered_count;
    while (at < c->asked_count && !address_same_place(members_address(s->detector->members, c->asked[at]), from)) {
        at++;
    }

    if (at == c->asked_count) {
        return; /* we did not ask this sender, or it has answered before */
    }

    swap(c->asked, at, c->answered_count);
    if (is_refused) {
        swap(c->asked, c->answered_count, c->refused_count++);
    }
    c->answered_count++;

    if (c->refused_count + was_reached(s, c->slot) < refusals_needed(s, turn, c->slot)) {
        return;
    }
    if (c->answered_count == c->asked_count) {
        declare_dead(s, turn, c);
    } else if (c->stage == ASKING) {
        c->stage = CERTAIN;
        timers_set(turn->timers, &c->timer, turn->now + turn_ms(turn->options->watch_answer_ms));
    }
}

/* ---- what starts a check ---- */

/* Has the latest attempt just shown that the process is gone? */
static bool is_gone(const struct connection_check *c)
{
    return c->stage == ASKING || c->stage == CERTAIN || c->stage == KNOWN;
}

/* Only other living members are checked, and a node that leaves checks nobody. */
static bool may_check(const struct connection_checks *s, uint32_t slot)
{
    const struct members *m = s->detector->members;
    return !m->is_leaving && members_is_other_living(m, slot, NULL);
}

/* Finds or adds the check for a sign that the member's process has ended. Returns NULL if that sign does not count. */
static struct connection_check *check_for_sign(struct connection_checks *s, struct turn *turn, uint32_t slot)
{
    if (!may_check(s, slot) || s->is_held(s->context, slot)) {
        return NULL;
    }

    struct connection_check *c = find(s, slot);
    if (c == NULL) {
        return add(s, turn, slot);
    }
    return c->stage == FINE ? NULL : c;
}

void connection_check_reach(struct connection_checks *s, struct turn *turn, uint32_t slot)
{
    struct connection_check *c = find(s, slot) == NULL ? add(s, turn, slot) : NULL;
    connection_check_note(s, turn, slot, CHECK_TRIED);
    if (c != NULL) {
        start_attempt(s, turn, c);
    }
}

void connection_check_begin(struct connection_checks *s, struct turn *turn, uint32_t slot, uint32_t grace_ms)
{
    struct connection_check *c = check_for_sign(s, turn, slot);
    if (c == NULL || c->is_ours) {
        return;
    }

    c->is_ours = true;
    c->began_at = turn->now;
    c->grace_until = turn->now + turn_ms(grace_ms);
    if (c->stage == NEW || c->stage == KNOWN) {
        start_attempt(s, turn, c);
    }
}

void connection_check_claim(struct connection_checks *s, struct turn *turn, uint32_t slot)
{
    struct connection_check *c = check_for_sign(s, turn, slot);
    if (c == NULL) {
        return;
    }

    c->is_claimed = true;
    if (is_gone(c)) {
        s->has_verdict = true;
    } else if (c->stage == NEW || c->stage == WAITING) {
        start_attempt(s, turn, c);
    }
}

void connection_checks_flush(struct connection_checks *s, struct turn *turn)
{
    while (s->has_verdict) {
        struct connection_check *c = s->first;
        while (c != NULL && !(c->is_claimed && is_gone(c))) {
            c = c->next;
        }
        s->has_verdict = c != NULL;
        if (c != NULL) {
            declare_dead(s, turn, c);
        }
    }
}

void connection_check_answer(struct connection_checks *s, struct turn *turn, uint32_t slot, const struct hearsay_address *asker,
                             uint32_t sequence)
{
    struct connection_check *c = find(s, slot);
    if (may_check(s, slot) && s->is_held(s->context, slot)) {
        tell(turn, asker, sequence, 0);
        return;
    }

    if (c != NULL && is_gone(c)) {
        tell(turn, asker, sequence, statement(s, slot));
        return;
    }

    if (c == NULL && may_check(s, slot)) {
        c = add(s, turn, slot);
    }
    if (c == NULL || c->asker_count == CHECK_ASKERS_MAX) {
        return;
    }

    c->askers[c->asker_count].address = *asker;
    c->askers[c->asker_count++].sequence = sequence;
    if (c->stage != CONNECTING && c->stage != REFUSED) {
        start_attempt(s, turn, c);
    }
}

/* ---- outcomes ---- */

void connection_check_on_connected(struct connection_checks *s, struct turn *turn, uint32_t stream)
{
    struct connection_check *c = find_by_stream(s, stream);
    if (c == NULL) {
        return;
    }

    connection_check_note(s, turn, c->slot, CHECK_TRIED | CHECK_REACHED);
    if (c->stage == CONNECTING) { /* otherwise the ack came first */
        on_fine(turn, c);
    }
}

/* The member accepted the connection and closed it without an answer. An ending process closes its sockets one by one, so its listener
 * may just have been open still. We try again. */
void connection_check_on_closed(struct connection_checks *s, struct turn *turn, uint32_t stream)
{
    struct connection_check *c = find_by_stream(s, stream);
    if (c == NULL || c->stage != FINE || !c->is_ours) {
        return;
    }

    c->tries++;
    if (c->tries < TRIES_MAX) {
        start_attempt(s, turn, c);
    }
}

void connection_check_on_refused(struct connection_checks *s, struct turn *turn, uint32_t stream)
{
    struct connection_check *c = find_by_stream(s, stream);
    if (c != NULL && c->stage == CONNECTING) {
        c->stage = REFUSED;
        timers_set(turn->timers, &c->timer, turn->now + turn_ms(turn->options->watch_answer_ms));
    }
}

static bool awaits_sequence(const struct connection_check *c, uint32_t sequence)
{
    return c->timer.number == sequence || (c->question == sequence && sequence != 0);
}

bool connection_check_on_ack(struct connection_checks *s, struct turn *turn, const struct message_ack *ack,
                             const struct hearsay_address *from)
{
    struct connection_check *c = s->first;
    while (c != NULL && !awaits_sequence(c, ack->sequence)) {
        c = c->next;
    }
    if (c == NULL) {
        return false;
    }

    /* Only a witness that was refused sets one of these bits. Any other ack shows that the member lives. */
    bool is_statement = (ack->abilities & (WATCH_SAYS_REFUSED | WATCH_CANNOT_SAY)) != 0;
    bool answers_question = c->question == ack->sequence && (c->stage == ASKING || c->stage == CERTAIN);
    if (!is_statement && c->stage != FINE) {
        on_fine(turn, c);
    } else if (is_statement && answers_question) {
        on_witness(s, turn, c, (ack->abilities & WATCH_SAYS_REFUSED) != 0, from);
    }
    return true;
}

/* Decides whether another attempt follows a timeout, and counts it against the limit of its stage. */
static bool take_retry(const struct connection_checks *s, struct connection_check *c)
{
    if (c->stage == WAITING) {
        return true;
    }
    if (c->stage == ASKING) {
        return ++c->tries < TRIES_MAX;
    }

    bool may_end_in_verdict = c->is_ours || c->is_claimed;
    return c->stage == CONNECTING && may_end_in_verdict && s->count == 1 && ++c->tries < SILENT_ATTEMPTS_MAX;
}

void connection_check_on_timer(struct connection_checks *s, struct turn *turn, uint32_t number)
{
    struct connection_check *c = s->first;
    while (c != NULL && c->timer.number != number) {
        c = c->next;
    }
    if (c == NULL) {
        return;
    }

    if (c->stage == REFUSED) {
        on_gone(s, turn, c);
    } else if (c->stage == CERTAIN) {
        declare_dead(s, turn, c);
    } else if (take_retry(s, c)) {
        start_attempt(s, turn, c);
    } else {
        connection_check_end(s, turn, c->slot); /* silence proves nothing, so the suspicion timer decides */
    }
}
