/* SPDX-License-Identifier: MIT
 *
 * See story.h.
 */
#include "common/explain/story.h"

#include "common/explain/line.h"
#include "core/wire/msgpack.h"

#include <string.h>

static bool is(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

/* What was tried before somebody was blamed, behind a colon or a semicolon. */
static void say_probe(struct line *line, const struct story_record *r, char before)
{
    if (r->direct[0] == 0 || is(r->direct, "not-tried")) {
        return;
    }
    line_say(line, "%c no direct answer", before);
    if (r->relays_asked > 0) {
        line_say(line, ", %llu relay%s asked", (unsigned long long)r->relays_asked, r->relays_asked == 1 ? "" : "s");
        if (r->nacks > 0) {
            line_say(line, " (%llu got no answer either)", (unsigned long long)r->nacks);
        } else {
            line_say(line, " (none reported back)");
        }
    } else {
        line_say(line, ", no relay to ask");
    }
    if (is(r->stream, "refused")) {
        line_say(line, ", TCP refused");
    } else if (is(r->stream, "answered")) {
        line_say(line, ", but it answered over TCP");
    } else if (is(r->stream, "silent")) {
        line_say(line, ", no answer over TCP");
    }
    if (r->waited_ms > 0) {
        line_say(line, "; waited %llu ms", (unsigned long long)r->waited_ms);
    }
}

static void say_timer(struct line *line, const struct story_record *r)
{
    if (r->timer_max_ms > 0) {
        line_say(line, "; it had %.1f s to refute (%llu of %llu wanted confirmations came)", (double)r->timer_ran_ms / 1000,
            (unsigned long long)r->confirmations, (unsigned long long)r->confirmations_wanted);
    }
}

static void say_own_state(struct line *line, const struct story_record *r)
{
    if (r->own_health > 0) {
        line_say(line, "; our own health was %llu (0 is well)", (unsigned long long)r->own_health);
    }
    if (r->own_pause_ms > 0) {
        line_say(line, "; this node had just been paused for %llu ms", (unsigned long long)r->own_pause_ms);
    }
}

static const char *by(const struct story_record *r)
{
    return r->accuser[0] == 0 ? "somebody" : r->accuser;
}

static void say_note(struct line *line, const struct story_record *r)
{
    if (is(r->reason, "probe-failed")) {
        line_say(line, is(r->stream, "answered") ? "UDP to it fails" : "our probe failed");
        say_probe(line, r, ':');
    } else if (is(r->reason, "relayed")) {
        line_say(line, "answers only through relays: our pings get no direct answer, but indirect pings do");
    } else if (is(r->reason, "answered")) {
        line_say(line, "answers our pings directly again");
    } else if (is(r->reason, "confirmed")) {
        line_say(line, "%s suspects it too (confirmation %llu of %llu)", by(r), (unsigned long long)r->confirmations,
            (unsigned long long)r->confirmations_wanted);
    } else if (is(r->reason, "refuted") && is(r->accuser, r->name)) { /* a goodbye and a list's "dead" both name no other accuser */
        line_say(line, "others listed us as failed or left; we refuted that with incarnation %llu", (unsigned long long)r->incarnation);
    } else if (is(r->reason, "refuted")) {
        line_say(line, "we were suspected%s%s and refuted that with incarnation %llu", r->accuser[0] == 0 ? "" : " by ", r->accuser,
            (unsigned long long)r->incarnation);
    } else if (is(r->reason, "paused")) {
        line_say(line, "this node was paused for %llu ms; its timeouts do not count that time", (unsigned long long)r->own_pause_ms);
        return;
    } else if (is(r->reason, "leave-intent")) {
        line_say(line, "leave announced: by force-leave or by the member");
    } else {
        line_say(line, "%s", r->reason);
    }
    say_own_state(line, r);
}

static void say_joined(struct line *line, const struct story_record *r)
{
    if (is(r->reason, "self")) {
        line_say(line, "started here");
    } else if (is(r->reason, "push-pull")) {
        line_say(line, "joined: learned by state sync%s%s", r->accuser[0] == 0 ? "" : " with ", r->accuser);
    } else if (is(r->reason, "address-book")) {
        line_say(line, "joined again: the address book found it");
    } else if (is(r->reason, "name-reclaimed")) {
        line_say(line, "came back under its name from another address");
    } else {
        line_say(line, "joined: learned by gossip");
    }
    if (r->incarnation > 0) {
        line_say(line, " (incarnation %llu)", (unsigned long long)r->incarnation);
    }
}

static void say_suspected(struct line *line, const struct story_record *r)
{
    if (is(r->reason, "probe-failed")) {
        line_say(line, "suspected by us");
    } else if (is(r->reason, "declared-dead")) {
        line_say(line, "suspected: %s declared it dead, so we probe it", by(r));
    } else if (is(r->reason, "name-reclaimed")) {
        line_say(line, "suspected: its name is claimed from another address, so we probe the old one");
    } else {
        line_say(line, "suspected: reported by %s", by(r));
    }
}

/* Only others that were refused too are counted: who did not answer in time says nothing. */
static void say_gone(struct line *line, const struct story_record *r)
{
    line_say(line, "failed: its process is gone: connection refused to this node");
    if (r->nacks > 0) {
        line_say(line, " and %llu other%s", (unsigned long long)r->nacks, r->nacks == 1 ? "" : "s");
    }
    if (r->waited_ms > 0) {
        line_say(line, " after %llu ms", (unsigned long long)r->waited_ms);
    }
}

static void say_failed(struct line *line, const struct story_record *r)
{
    if (is(r->reason, "process-gone")) {
        say_gone(line, r);
        say_own_state(line, r);
        return;
    }
    if (is(r->reason, "host-unreachable")) {
        line_say(line, "failed: its host answered neither pings nor TCP connections, so unreachable_ms ended the suspicion early");
        say_own_state(line, r);
        return;
    }
    if (is(r->reason, "push-pull") && r->accuser[0] == 0) {
        line_say(line, "failed: learned by state sync");
    } else if (is(r->reason, "declared-dead")) {
        line_say(line, "failed: %s declared it dead", by(r));
    } else if (is(r->reason, "name-reclaimed")) {
        line_say(line, "failed: nobody answers at its address, and its name is claimed from another");
    } else {
        line_say(line, "failed: it did not refute the suspicion in time");
    }
    say_timer(line, r);
    say_probe(line, r, ';');
    say_own_state(line, r);
}

void story_sentence(const struct story_record *r, char *out, size_t size)
{
    struct line line = line_of(out, size);
    if (is(r->event, "note")) {
        say_note(&line, r);
    } else if (is(r->event, "member-join")) {
        say_joined(&line, r);
    } else if (is(r->event, "member-suspect")) {
        say_suspected(&line, r);
        say_probe(&line, r, ':');
        say_own_state(&line, r);
    } else if (is(r->event, "member-alive")) {
        line_say(&line, is(r->reason, "answered") ? "answered us before the verdict: alive with incarnation %llu"
                                                  : "refuted the suspicion: alive with incarnation %llu", (unsigned long long)r->incarnation);
    } else if (is(r->event, "member-failed")) {
        say_failed(&line, r);
    } else if (is(r->event, "member-leave")) {
        line_say(&line, is(r->reason, "goodbye")        ? "left: it or a peer announced that"
                        : is(r->reason, "leave-intent") ? "left: it was removed after it had failed"
                                                        : "left: it was declared gone (%s)", r->reason);
    } else if (is(r->event, "member-update")) {
        line_say(&line, "changed its tags or address");
    } else if (is(r->event, "member-learned")) {
        line_say(&line, "had %s before this node met it, as other members say", is(r->reason, "goodbye") ? "left" : "failed");
    } else if (is(r->event, "member-restart")) {
        line_say(&line, "restarted: a new process has its name");
    } else if (is(r->event, "member-reap")) {
        line_say(&line, "forgotten: gone for too long, or pruned");
    } else if (is(r->event, "conflict")) {
        line_say(&line, "announced at a second address: it has moved, or two nodes share the name");
    } else if (is(r->event, "foreign-cluster")) {
        line_say(&line, "its address now belongs to another cluster, which is left alone");
    } else if (is(r->event, "problem")) {
        line_say(&line, "has the problem %s now", r->reason);
    } else if (is(r->event, "isolated")) {
        line_say(&line, "almost nobody answered this node: it was cut off, and declared nobody dead");
    } else if (is(r->event, "isolation-over")) {
        line_say(&line, "enough others answer this node again: it is no longer cut off");
    } else {
        line_say(&line, "%s (%s)", r->event, r->reason);
    }
}

/* ---- evidence by name ---------------------------------------------------------------------------------------------------------- */

struct story_place story_place(struct story_record *r, const char *name, size_t length)
{
    const struct {
        const char *name;
        struct story_place place;
    } all[] = {
        {"reason", {r->reason, sizeof r->reason, NULL}},
        {"accuser", {r->accuser, sizeof r->accuser, NULL}},
        {"probe_direct", {r->direct, sizeof r->direct, NULL}},
        {"probe_indirect", {r->indirect, sizeof r->indirect, NULL}},
        {"probe_stream", {r->stream, sizeof r->stream, NULL}},
        {"incarnation", {NULL, 0, &r->incarnation}},
        {"probe_relays_asked", {NULL, 0, &r->relays_asked}},
        {"probe_nacks", {NULL, 0, &r->nacks}},
        {"probe_acks", {NULL, 0, &r->acks}},
        {"probe_waited_ms", {NULL, 0, &r->waited_ms}},
        {"confirmations", {NULL, 0, &r->confirmations}},
        {"confirmations_wanted", {NULL, 0, &r->confirmations_wanted}},
        {"timer_min_ms", {NULL, 0, &r->timer_min_ms}},
        {"timer_max_ms", {NULL, 0, &r->timer_max_ms}},
        {"timer_ran_ms", {NULL, 0, &r->timer_ran_ms}},
        {"own_health", {NULL, 0, &r->own_health}},
        {"own_pause_ms", {NULL, 0, &r->own_pause_ms}},
    };
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        if (strlen(all[i].name) == length && memcmp(all[i].name, name, length) == 0) {
            return all[i].place;
        }
    }
    return (struct story_place){NULL, 0, NULL};
}

void story_read_value(struct reader *r, struct story_record *record, struct hearsay_bytes name, story_copy *copy)
{
    struct story_place place = story_place(record, (const char *)name.data, name.size);
    if (place.text != NULL) {
        copy(place.text, place.size, msgpack_get_raw(r));
    } else if (place.number != NULL) {
        *place.number = msgpack_get_uint(r, UINT64_MAX);
    } else {
        msgpack_skip(r);
    }
}

void story_read_cause(struct reader *r, struct story_record *record, story_copy *copy)
{
    for (uint32_t n = msgpack_get_map(r); n > 0 && !r->is_bad; n--) {
        story_read_value(r, record, msgpack_get_raw(r), copy);
    }
}
