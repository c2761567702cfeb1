/* SPDX-License-Identifier: MIT
 *
 * One sentence of diagnosis from the memories of a whole cluster: rules, the most telling evidence first. What the member itself remembers
 * (its pauses, its denials) weighs most, then how it was silent (refused, datagrams only, everything), then who alone could not reach it.
 * Only the last trouble is explained: what came before it, and ended, had causes of its own.
 */
#include "common/explain/recall.h"

#include "common/explain/line.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define BLAME_MS 3000 /* an accusation may come so long after the silence that it is for */
#define SETTLED_MS 1000 /* back for so long without a complaint: that trouble is over, the next one is another */
#define MOVE_MS 30000 /* for so long a member that moves may be known at two addresses */
#define NAMED_MAX 5
#define UNWELL 2 /* health scores from here on make a judge doubtful */

/* What the records say, counted. Names are of observers. */
struct evidence {
    const char *name;
    const struct recall *recall;
    size_t begin, earlier; /* the first record of the last trouble; how many troubles came before it */
    uint64_t pause_ms; /* a pause of the member itself */
    bool is_pause_guilty; /* for which it was accused */
    uint64_t last_failed_ms, last_alive_ms, last_left_ms, last_accused_ms;
    size_t accusers, failures, denials, refused, streams_answered, silent, unwell, nacks, probes;
    bool has_goodbye, is_gone, has_foreign, was_told_to_leave, was_removed;
    const char *lone_accuser, *unwell_one, *told_accuser; /* the last: as others were told */
    const struct recall_record *problem; /* that some node lists about it now, or NULL */
    const char *last_stream; /* what the newest failed probe found */
    uint64_t away_ms; /* a pause of an accuser, just before its probe failed */
    uint64_t conflict_ms;
};

static bool is(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static bool is_back(const struct story_record *s)
{
    return is(s->event, "member-join") || is(s->event, "member-alive");
}

static bool is_trouble(const struct story_record *s)
{
    return is(s->event, "member-suspect") || is(s->event, "member-failed") || is(s->event, "member-leave") || is(s->event, "conflict")
           || is(s->event, "foreign-cluster") || is(s->reason, "probe-failed");
}

/* A probe that was under way when the member came back fails late, and tells nothing new. */
static bool is_late(const struct story_record *s, uint64_t back_ms)
{
    return back_ms > 0 && is(s->event, "note") && s->at_ms - s->waited_ms < back_ms + SETTLED_MS;
}

/* Records are in the order of time. Nodes hear of a return one after the other, so it takes a moment until it counts. */
static void find_last_trouble(struct evidence *e)
{
    uint64_t back_ms = 0;
    bool has_trouble = false;
    for (size_t i = 0; i < e->recall->count; i++) {
        const struct story_record *s = &e->recall->at[i].record;
        if (!is(s->name, e->name) || is(e->recall->at[i].observer, e->name)) {
            continue;
        }
        if (is_back(s)) {
            back_ms = s->at_ms;
        } else if (is_trouble(s) && !is_late(s, back_ms)) {
            if (has_trouble && back_ms > 0 && s->at_ms - back_ms > SETTLED_MS) {
                e->begin = i;
                e->earlier++;
            }
            has_trouble = true;
            back_ms = 0;
        }
    }
}

static bool is_failure(const struct story_record *s)
{
    return is(s->event, "member-failed");
}

static bool is_failed_probe(const struct story_record *s)
{
    return s->direct[0] != 0 && !is(s->direct, "answered") && !is(s->reason, "relayed");
}

/* The first time in this trouble that this observer says so: nodes are counted, not records. */
static bool is_news(const struct evidence *e, const struct recall_record *r, bool (*says)(const struct story_record *))
{
    for (const struct recall_record *at = &e->recall->at[e->begin]; at < r; at++) {
        if (says(&at->record) && is(at->record.name, e->name) && is(at->observer, r->observer)) {
            return false;
        }
    }
    return true;
}

static void take_probe(struct evidence *e, const struct recall_record *r)
{
    const struct story_record *s = &r->record;
    if (!is_failed_probe(s)) {
        return;
    }
    e->probes++;
    e->last_stream = s->stream;
    e->refused += is(s->stream, "refused");
    e->streams_answered += is(s->stream, "answered");
    e->silent += !is(s->stream, "refused") && !is(s->stream, "answered");
    e->nacks += s->nacks > 0;
    if (s->own_health >= UNWELL) {
        e->unwell++;
        e->unwell_one = r->observer;
    }
    for (const struct recall_record *at = e->recall->at; at < r; at++) {
        if (at->record.at_ms + BLAME_MS >= s->at_ms && is(at->record.reason, "paused") && is(at->observer, r->observer)) {
            e->away_ms = at->record.own_pause_ms;
        }
    }
    e->accusers += is_news(e, r, is_failed_probe);
    e->lone_accuser = r->observer;
    e->last_accused_ms = s->at_ms;
}

static void take_decision(struct evidence *e, const struct recall_record *r)
{
    const struct story_record *s = &r->record;
    if (is_failure(s)) {
        e->failures += is_news(e, r, is_failure);
        e->last_failed_ms = s->at_ms;
        e->is_gone |= is(s->reason, "process-gone");
    } else if (is(s->event, "member-alive") || is(s->event, "member-join")) {
        e->last_alive_ms = s->at_ms;
    } else if (is(s->event, "member-leave")) {
        e->last_left_ms = s->at_ms;
        e->has_goodbye |= is(s->reason, "goodbye") || is(s->reason, "self");
    } else if (is(s->event, "conflict")) {
        e->conflict_ms = s->at_ms;
    } else if (is(s->event, "foreign-cluster")) {
        e->has_foreign = true;
    }
    if (s->accuser[0] != 0 && (is(s->event, "member-suspect") || is(s->event, "member-failed"))) {
        e->told_accuser = s->accuser;
    }
    if (is(s->reason, "leave-intent")) {
        /* Only force-leave comes after the failure. A node that missed the first announcement proves nothing. */
        e->was_removed |= !e->was_told_to_leave && is(s->event, "member-leave");
        e->was_told_to_leave = true;
    }
}

/* Was it accused while it paused, or right after? A pause explains nothing else. */
static bool is_blamed(const struct evidence *e, const struct story_record *pause)
{
    uint64_t from = pause->at_ms - pause->own_pause_ms;
    for (size_t i = 0; i < e->recall->count; i++) {
        const struct story_record *s = &e->recall->at[i].record;
        bool is_accused = is(s->name, e->name) && (is(s->event, "member-suspect") || is(s->event, "member-failed") || is(s->reason, "refuted") ||
                                                   is(s->reason, "probe-failed"));
        if (is_accused && s->at_ms >= from && s->at_ms <= pause->at_ms + BLAME_MS) {
            return true;
        }
    }
    return false;
}

/* The longest of those that explain something, or else the longest. */
static void take_pause(struct evidence *e, const struct story_record *pause)
{
    bool is_guilty = is_blamed(e, pause);
    if (is_guilty > e->is_pause_guilty || (is_guilty == e->is_pause_guilty && pause->own_pause_ms > e->pause_ms)) {
        e->pause_ms = pause->own_pause_ms;
        e->is_pause_guilty = is_guilty;
    }
}

static void take(struct evidence *e, const struct recall_record *r)
{
    const struct story_record *s = &r->record;
    bool is_own = is(r->observer, e->name);
    if (is(s->reason, "paused")) {
        if (is_own) {
            take_pause(e, s);
        }
        return;
    }
    if (!is(s->name, e->name)) {
        return;
    }
    if (is(s->event, "problem") && (is_own || e->problem == NULL || !is(e->problem->observer, e->name))) { /* it knows best */
        e->problem = r;
    }
    if (is_own) {
        e->denials += is(s->reason, "refuted");
        e->has_goodbye |= is(s->event, "member-leave");
        return;
    }
    take_probe(e, r);
    take_decision(e, r);
}

/* A conflict is only a change of address if the others gave up the old address at about that time. */
static bool has_moved(const struct evidence *e)
{
    for (size_t i = 0; i < e->recall->count; i++) {
        const struct story_record *s = &e->recall->at[i].record;
        bool is_moving = is(s->reason, "name-reclaimed") ? !is(s->event, "member-suspect") : is_failure(s);
        if (is(s->name, e->name) && is_moving && s->at_ms + MOVE_MS > e->conflict_ms && s->at_ms < e->conflict_ms + MOVE_MS) {
            return true;
        }
    }
    return false;
}

/* ---- words ---------------------------------------------------------------------------------------------------------------------- */

static void say_how_it_stands(struct line *line, const struct evidence *e)
{
    if (e->last_failed_ms > e->last_alive_ms) {
        line_say(line, " %zu of %zu nodes declared it failed, and it has not come back.", e->failures, e->recall->observer_count);
    } else if (e->failures > 0) {
        line_say(line, " %zu node%s declared it failed; it is back.", e->failures, e->failures == 1 ? "" : "s");
    } else if (e->denials > 0 || e->last_alive_ms > e->last_accused_ms) {
        line_say(line, " It refuted the suspicion in time: nobody declared it failed.");
    }
}

static bool say_departure(struct line *line, const struct evidence *e)
{
    if (e->last_left_ms == 0 || e->last_left_ms < e->last_alive_ms) {
        return false;
    }
    if (e->has_goodbye) {
        line_say(line, "%s left the cluster itself.", e->name);
    } else if (e->was_removed) {
        line_say(line, "%s was removed with force-leave.", e->name);
    } else {
        line_say(line, "%s counts as left, but nobody got its leave message: it ended while it was leaving, or force-leave removed it.", e->name);
    }
    return true;
}

static void say_trouble(struct line *line, const struct evidence *e)
{
    const char *doubt = "";
    if (e->is_pause_guilty) {
        line_say(line, "%s was frozen for %.0f s: it answered nobody, and its own timers fired %.1f s late. Look for SIGSTOP, swapping, a paused "
                  "machine or lack of CPU.",
            e->name, (double)e->pause_ms / 1000, (double)e->pause_ms / 1000);
    } else if (!e->is_gone && is(e->last_stream, "answered") && e->streams_answered > e->silent + e->refused) {
        line_say(line, "%s answers over TCP, but not over UDP. %zu node%s saw this%s%s.", e->name, e->accusers,
            e->accusers == 1 ? "" : "s", e->accusers == 1 ? ": " : "", e->accusers == 1 ? e->lone_accuser : "");
    } else if (e->is_gone || (is(e->last_stream, "refused") && e->refused >= e->silent)) {
        line_say(line, "The host of %s answered, but refused connections: its process was gone.", e->name);
        doubt = " A firewall that rejects connections looks the same.";
    } else if (e->unwell > 0 && e->unwell == e->probes && (e->accusers == 1 || 2 * e->accusers <= e->recall->observer_count)) {
        line_say(line, "The nodes that suspected %s had problems themselves (%s): check them first.", e->name, e->unwell_one);
    } else if (e->away_ms > 0 && e->accusers == 1) {
        line_say(line, "%s suspected %s after a pause of %.1f s of its own, so the suspicion is doubtful.", e->lone_accuser, e->name,
            (double)e->away_ms / 1000);
    } else if (e->probes == 0) {
        line_say(line, "%s was suspected by %s, which keeps no record or did not answer.", e->name,
                 e->told_accuser == NULL ? "somebody" : e->told_accuser);
    } else if (e->accusers == 1 && e->failures == 0) {
        line_say(line, "Only %s could not reach %s: look at the path between the two.", e->lone_accuser, e->name);
    } else {
        line_say(line, "%s was silent on every path to %zu node%s%s: it crashed, froze or was cut off, or its host is down.", e->name, e->accusers,
            e->accusers == 1 ? "" : "s", e->nacks > 0 ? ", and their relays got no answer either" : "");
    }
    say_how_it_stands(line, e);
    line_say(line, "%s", doubt);
    if (e->earlier > 0) {
        line_say(line, " This explains the last incident; the timeline has %zu earlier.", e->earlier);
    }
}

static void say_problem(struct line *line, const struct evidence *e)
{
    if (is(e->problem->record.reason, "udp-blocked")) {
        line_say(line, "%s answers over TCP, but not over UDP", e->name);
    } else {
        line_say(line, "%s has the problem %s", e->name, e->problem->record.reason);
    }
    line_say(line, ", according to %s; `hearsay status` says what to do.", e->problem->observer);
}

static bool is_still_relayed(const struct evidence *e, const struct recall_record *r)
{
    for (const struct recall_record *later = r + 1; later < e->recall->at + e->recall->count; later++) {
        if (is(later->observer, r->observer) && is(later->record.name, e->name) && story_tells_of_path(&later->record)) {
            return false;
        }
    }
    return true;
}

/* Names the nodes whose last word is that they reach the member only through relays. False if there is none. */
static bool say_relays(struct line *line, const struct evidence *e, const char *before)
{
    size_t count = 0;
    for (const struct recall_record *r = e->recall->at; r < e->recall->at + e->recall->count; r++) {
        if (!is(r->record.reason, "relayed") || !is(r->record.name, e->name) || r->record.at_ms < e->last_failed_ms || !is_still_relayed(e, r)) {
            continue;
        }
        if (count++ == 0) {
            line_say(line, "%s%s is alive, but answers %s", before, e->name, r->observer);
        } else if (count <= NAMED_MAX) {
            line_say(line, ", %s", r->observer);
        }
    }
    if (count > NAMED_MAX) {
        line_say(line, " and %zu more", count - NAMED_MAX);
    }
    if (count > 0) {
        line_say(line, " only through relays. Indirect pings keep it a member; look at the direct path between them.");
    }
    return count > 0;
}

void recall_verdict(const struct recall *recall, const char *name, char *out, size_t size)
{
    struct line line = line_of(out, size);
    struct evidence e = {.name = name, .recall = recall, .last_stream = ""};
    find_last_trouble(&e);
    uint64_t begin_ms = e.begin == 0 ? 0 : recall->at[e.begin].record.at_ms - BLAME_MS;
    for (size_t i = 0; i < recall->count; i++) {
        bool is_pause = is(recall->at[i].record.reason, "paused"); /* it may have caused what followed */
        if (i >= e.begin || (is_pause && recall->at[i].record.at_ms >= begin_ms)) {
            take(&e, &recall->at[i]);
        }
    }
    if (e.conflict_ms > 0 && has_moved(&e)) {
        line_say(&line, "%s moved to another address. ", name);
    } else if (e.conflict_ms > 0) {
        line_say(&line, "Two nodes claim the name %s: rename one of them. ", name);
    }
    if (e.has_foreign) {
        line_say(&line, "The address of %s was given to a node of another cluster. ", name);
    }
    if (say_departure(&line, &e)) {
        return;
    }
    const char *id = e.problem == NULL || e.failures > 0 ? "" : e.problem->record.reason;
    bool is_udp_only = e.probes == 0 || is(e.last_stream, "answered"); /* a fault of UDP explains no silent stream */
    bool is_explained = is(id, "address-unreachable") || (is_udp_only && (is(id, "udp-blocked") || is(id, "send-refused")));
    if ((e.probes > 0 && !is_explained) || e.failures > 0 || e.is_pause_guilty) {
        say_trouble(&line, &e);
        if (e.problem != NULL) {
            line_say(&line, " ");
            say_problem(&line, &e);
        }
        (void)say_relays(&line, &e, " ");
    } else if (e.problem != NULL) {
        say_problem(&line, &e);
        (void)(is_explained || say_relays(&line, &e, " "));
    } else if (say_relays(&line, &e, "")) {
        return;
    } else if (recall->count == 0) {
        line_say(&line, "None of %zu nodes has a record about %s; `hearsay members` lists all names.", recall->observer_count, name);
    } else if (recall->is_silent && e.conflict_ms == 0 && !e.has_foreign) {
        line_say(&line, "%s does not answer, but no node had recorded a failed probe yet: ask again in a few seconds.", name);
    } else if (e.was_told_to_leave && e.last_left_ms == 0) {
        line_say(&line, "A leave or force-leave of %s was announced, but it is still a member.", name);
    } else if (e.pause_ms > 0) {
        line_say(&line, "%s was paused for %.1f s, but nobody suspected it.", name, (double)e.pause_ms / 1000);
    } else if (e.conflict_ms == 0 && !e.has_foreign) {
        line_say(&line, "%s is well, according to all %zu nodes.", name, recall->observer_count);
    }
}
