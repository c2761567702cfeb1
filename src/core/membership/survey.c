/* SPDX-License-Identifier: MIT
 *
 * See survey.h. Probe rounds drive all stages, so surveys cause no wake-ups of their own.
 */
#include "core/membership/survey.h"

#include "core/membership/detection.h"
#include "core/membership/probe.h"
#include "core/membership/watch_ring.h"

#define BURST_PINGS 16
#define LOSSY_FROM 7 /* lost pings of a burst; a link that loses 5 % of its packets gets there in one of 2,000 bursts */
#define LOSSY_UNTIL 2
#define BURST_SILENCES_MAX 4
#define BURST_GRACE_US 900000u /* beyond two timeouts: late is not lost, and TCP repeats a lost SYN after a second */
#define SURVEY_PINGS_PER_ROUND 36
#define SURVEY_AGAIN_US 5000000u
#define SURVEY_AGAIN_MEMBER_US 200000u /* all members may survey the same one */
#define DIAL_EVERY_US 40000000u
#define CANARIES (sizeof((struct surveys *)0)->canaries / sizeof(uint32_t))

static void enter_stage(struct survey *s, const struct turn *turn, enum survey_stage stage, uint64_t wait_us)
{
    s->stage = (uint8_t)stage;
    s->began_at = turn->now;
    s->due_at = turn->now + wait_us;
    s->answered = 0;
    s->has_tcp_answer = false;
}

/* ---- what begins a survey ---- */

/* NULL if one runs already. */
static struct survey *new_survey(struct membership *b, struct turn *turn, uint32_t slot)
{
    struct path *path = detection_surveys(turn->options) && slot != b->members.self ? paths_add(&b->members.paths, turn, slot) : NULL;
    return path != NULL && path->survey.stage == SURVEY_IDLE ? &path->survey : NULL;
}

void survey_begin(struct membership *b, struct turn *turn, uint32_t slot)
{
    bool is_explained = b->surveys.has_no_udp || troubles_are_own(&b->troubles, b->surveys.lossy);
    struct survey *s = is_explained ? NULL : new_survey(b, turn, slot);
    if (s != NULL) {
        enter_stage(s, turn, SURVEY_PING_DUE, 0);
    }
}

void survey_dial(struct membership *b, struct turn *turn, uint32_t slot)
{
    struct survey *s = probe_may_dial(turn, members_at(&b->members, slot)->identity) ? new_survey(b, turn, slot) : NULL;
    if (s != NULL) {
        enter_stage(s, turn, SURVEY_DIALLED, 2 * round_trips_timeout_us(b, turn, slot));
        probe_dial(b, turn, slot, s->due_at);
    }
}

void survey_on_tcp_only(struct membership *b, struct turn *turn, uint32_t slot, uint64_t pinged_at)
{
    survey_begin(b, turn, slot);
    struct path *path = paths_find(&b->members.paths, slot);
    if (path != NULL && path->survey.stage != SURVEY_IDLE) {
        path->survey.needs_tunnel = true;
        b->surveys.has_no_udp |= b->surveys.udp_ack_at < pinged_at;
    }
}

bool survey_needs_tunnel(const struct membership *b, uint32_t slot)
{
    const struct path *path = paths_find(&b->members.paths, slot);
    return b->surveys.has_no_udp || (path != NULL && path->survey.needs_tunnel);
}

/* ---- answers ---- */

/* What was found while no datagram got through says nothing about single members. */
static void on_udp_back(struct membership *b, const struct turn *turn)
{
    b->surveys.has_no_udp = false;
    for (uint32_t i = 0; i < b->members.paths.count; i++) {
        struct survey *s = &b->members.paths.list[i].survey;
        s->needs_tunnel = false;
        if (s->state == PATH_NO_UDP) {
            s->state = PATH_FINE;
            enter_stage(s, turn, SURVEY_PING_DUE, 0);
        }
    }
}

void survey_on_udp_ack(struct membership *b, const struct turn *turn, uint32_t sequence)
{
    bool is_udp_both_ways = false;
    b->surveys.udp_ack_at = turn->now;
    for (uint32_t i = 0; i < CANARIES; i++) {
        is_udp_both_ways |= sequence != 0 && sequence == b->surveys.canaries[i];
    }
    for (uint32_t i = 0; i < b->members.paths.count; i++) {
        struct survey *s = &b->members.paths.list[i].survey;
        uint32_t sent = s->stage == SURVEY_BURST ? BURST_PINGS : s->stage == SURVEY_PINGED;
        if (sequence - s->sequence < sent) {
            s->answered |= (uint16_t)(1u << (sequence - s->sequence));
            s->needs_tunnel = false;
            is_udp_both_ways = true;
        }
    }
    if (is_udp_both_ways && b->surveys.has_no_udp) {
        on_udp_back(b, turn);
    }
}

void survey_on_tcp_ack(struct membership *b, uint32_t slot)
{
    struct path *path = paths_find(&b->members.paths, slot);
    if (path != NULL) {
        path->survey.has_tcp_answer = true;
    }
}

/* ---- bursts ---- */

static void send_burst(struct membership *b, struct turn *turn, struct path *path)
{
    struct survey *s = &path->survey;
    enter_stage(s, turn, SURVEY_BURST, 2 * round_trips_timeout_us(b, turn, path->slot) + BURST_GRACE_US);
    s->sequence = probe_send_test(b, turn, path->slot, SURVEY_UDP_ONLY | (s->state == PATH_NO_TCP ? SURVEY_NO_TCP : 0));
    round_trips_time(b, turn, path->slot, s->sequence);
    for (uint32_t i = 1; i < BURST_PINGS; i++) {
        (void)probe_send_test(b, turn, path->slot, SURVEY_UDP_ONLY);
    }
    probe_dial(b, turn, path->slot, s->due_at);
}

static enum path_state finding_of(const struct survey *s, uint32_t lost, bool has_dialled)
{
    if (lost == BURST_PINGS) {
        return PATH_NO_UDP;
    }
    if (lost >= LOSSY_FROM || (s->state == PATH_LOSSY && lost > LOSSY_UNTIL)) {
        return PATH_LOSSY;
    }
    return has_dialled && !s->has_tcp_answer && lost <= LOSSY_UNTIL ? PATH_NO_TCP : PATH_FINE;
}

/* Paths that broke together often recover together. */
static void hasten_alike(struct paths *paths, const struct turn *turn, uint8_t state)
{
    for (uint32_t i = 0; i < paths->count; i++) {
        struct survey *s = &paths->list[i].survey;
        if (s->state == state && s->stage == SURVEY_BURST_DUE) {
            s->due_at = turn->now;
        }
    }
}

static void judge_burst(struct membership *b, struct turn *turn, struct path *path)
{
    static const uint8_t needed[] = {[PATH_FINE] = 1, [PATH_LOSSY] = 1, [PATH_NO_UDP] = 3, [PATH_NO_TCP] = 2};
    struct survey *s = &path->survey;
    uint32_t lost = BURST_PINGS - detection_count_bits(s->answered);
    enum path_state finding = finding_of(s, lost, probe_may_dial(turn, members_at(&b->members, path->slot)->identity));
    uint64_t pause = 0;
    s->repeats = finding != s->finding ? 1 : (uint8_t)(s->repeats + (s->repeats < UINT8_MAX));
    s->finding = (uint8_t)finding;
    s->silences = 0;
    if (finding == PATH_NO_UDP) {
        survey_on_tcp_only(b, turn, path->slot, s->began_at);
    } else {
        s->loss_percent = (uint8_t)(100 * lost / BURST_PINGS);
    }
    if (s->repeats >= needed[finding] && finding != s->state) {
        hasten_alike(&b->members.paths, turn, s->state);
        s->state = (uint8_t)finding;
        s->since = turn->host_now;
    } else if (finding == s->state) {
        pause = SURVEY_AGAIN_US + (uint64_t)turn->population * SURVEY_AGAIN_MEMBER_US;
    }
    enter_stage(s, turn, finding == PATH_FINE ? SURVEY_IDLE : SURVEY_BURST_DUE, pause);
}

/* ---- rounds ---- */

/* The time for answers is over. Complete silence is for probes to judge. */
static void close_stage(struct membership *b, struct turn *turn, struct path *path)
{
    struct survey *s = &path->survey;
    if (s->stage == SURVEY_BURST && (s->answered != 0 || s->has_tcp_answer)) {
        judge_burst(b, turn, path);
    } else if (s->stage == SURVEY_BURST || s->stage == SURVEY_PINGED || s->stage == SURVEY_DIALLED) {
        bool is_fine = s->stage == SURVEY_DIALLED ? s->has_tcp_answer && !s->needs_tunnel : s->answered != 0;
        s->silences = (uint8_t)(s->silences + (s->stage == SURVEY_BURST));
        enter_stage(s, turn, SURVEY_BURST_DUE, 0);
        if (is_fine || s->silences >= BURST_SILENCES_MAX) {
            *s = (struct survey){0};
        }
    }
}

/* Returns how many pings it sent. */
static uint32_t open_stage(struct membership *b, struct turn *turn, struct path *path, uint32_t allowed)
{
    struct survey *s = &path->survey;
    if (s->stage == SURVEY_PING_DUE && allowed > 0) {
        enter_stage(s, turn, SURVEY_PINGED, round_trips_timeout_us(b, turn, path->slot));
        s->sequence = probe_send_test(b, turn, path->slot, SURVEY_UDP_ONLY);
        round_trips_time(b, turn, path->slot, s->sequence);
        return 1;
    }
    if (s->stage == SURVEY_BURST_DUE && s->due_at <= turn->now && allowed >= BURST_PINGS) {
        send_burst(b, turn, path);
        return BURST_PINGS;
    }
    return 0;
}

static bool may_be_canary(const struct members *m, uint32_t slot, const void *context)
{
    (void)context;
    return slot != m->self && members_is_living(m, slot);
}

/* Without UDP, one survey is enough to say so. */
static void send_canary(struct membership *b, struct turn *turn, bool has_survey)
{
    uint32_t slot;
    if (members_choose(&b->members, turn->rng, 1, may_be_canary, NULL, &slot) == 0) {
        return;
    }
    b->surveys.canaries[b->surveys.rounds % CANARIES] = probe_send_test(b, turn, slot, SURVEY_UDP_ONLY);
    struct survey *s = has_survey ? NULL : new_survey(b, turn, slot);
    if (s != NULL) {
        enter_stage(s, turn, SURVEY_BURST_DUE, 0);
    }
}

static void dial_neighbour(struct membership *b, struct turn *turn)
{
    struct surveys *all = &b->surveys;
    if (all->neighbour_as_of != b->members.changes) {
        all->neighbour = watch_ring_next(&b->members);
        all->neighbour_as_of = b->members.changes;
    }
    uint32_t slot = all->dial_at == 0 ? MEMBERS_NONE : all->neighbour;
    all->dial_at = turn->now + DIAL_EVERY_US;
    if (slot != MEMBERS_NONE && members_is_living(&b->members, slot)) {
        survey_dial(b, turn, slot);
    }
}

void survey_on_round(struct membership *b, struct turn *turn)
{
    struct paths *paths = &b->members.paths;
    uint32_t allowed = SURVEY_PINGS_PER_ROUND;
    bool has_survey = false;
    b->surveys.rounds++;
    b->surveys.lossy = 0;
    for (uint32_t i = 0; i < paths->count; i++) {
        struct path *path = &paths->list[(b->surveys.rounds + i) % paths->count];
        if (path->survey.stage == SURVEY_IDLE || !members_is_living(&b->members, path->slot)) {
            continue;
        }
        has_survey = true;
        b->surveys.lossy += path->survey.state == PATH_LOSSY;
        if (path->survey.due_at <= turn->now) {
            close_stage(b, turn, path);
            allowed -= open_stage(b, turn, path, allowed);
        }
    }
    if (b->surveys.has_no_udp) {
        send_canary(b, turn, has_survey);
    } else if (turn->now >= b->surveys.dial_at) {
        dial_neighbour(b, turn);
    }
}
