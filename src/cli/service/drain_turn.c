/* SPDX-License-Identifier: MIT
 *
 * See drain.h. The catalog alone cannot decide, because two drains that start together each see the other's instance as healthy. So a drain
 * first claims its own instances at its agent, and then asks the other hosts themselves. It counts only the instances that serve and that
 * are not claimed. Of all drains that go ahead, the one that claimed last has seen the claims of all others, so what it counted stays.
 *
 * Drains that block each other agree by name: the one on the host with the later name withdraws its claim for a while.
 *
 * Those hosts may still leave or fail while the drain waits for the load balancers, so it keeps looking until its command starts. Claims do
 * not matter then, because a drain that has claimed since does not count on this host.
 *
 * A host that reboots leaves the cluster, just as one that retires does. Only time tells them apart, so a drain takes its host for the
 * only one once the last other instance has been gone for a while.
 */
#include "cli/service/drain.h"

#include "agent/base/lists.h"
#include "agent/config/definition.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"

#include <poll.h>
#include <strings.h>

static constexpr uint64_t SPARE_HOSTS = 16; /* are asked beyond those that --keep needs */
static constexpr uint64_t HOSTS_MAX = 16384;
static constexpr size_t HOSTS_NAMED = 5;
static constexpr int RETRY_MS = 400;
static constexpr int AFTER_LOSS_MS = 2000; /* a drain that was at work when the agent restarted reconnects sooner */
static constexpr uint64_t REBOOT_MS = 120000;

/* What the other hosts have of the service. */
struct tally {
    uint64_t instances;
    uint64_t free;     /* they serve, and nobody has claimed them */
    uint64_t claimed;  /* they serve, and a drain has claimed them */
    uint64_t yielding; /* those of them whose drain gives way to ours */
    json_t *out;       /* the name of a host -> why an instance there does not count */
    const char *gap;   /* why the list may lack instances, or nullptr */
};

enum outcome { GO_AHEAD, CLAIM, YIELD, AWAIT_RETURN, NO_ANSWER };

/* ---- counting ---- */

static bool is_elsewhere(const struct drain *d, const json_t *instance)
{
    return strcmp(definition_text(instance, "node"), d->state.node) != 0;
}

/* A standby is offered as soon as it is needed. */
static bool can_serve(const json_t *instance)
{
    return json_is_true(json_object_get(instance, "offered")) ||
           (json_is_true(json_object_get(instance, "healthy")) && json_is_true(json_object_get(instance, "standby")));
}

static void note_out(struct tally *tally, const json_t *instance, const char *why)
{
    json_object_set_new(tally->out, definition_text(instance, "node"), json_string_nocheck(why));
}

static void note_unhealthy(struct tally *tally, const json_t *instance)
{
    const char *output = definition_text(instance, "output");
    char why[200], *text = text_format("%s: %.*s", definition_text(instance, "state"), (int)strcspn(output, "\r\n"), output);
    plain_into(why, sizeof why, bytes_of_string(text));
    free(text);

    bool has_failed = strcmp(definition_text(instance, "node_status"), "failed") == 0;
    note_out(tally, instance, has_failed ? "the host has failed; if it is gone for good, remove it with `hearsay force-leave`" : why);
}

static bool lists(const json_t *document, const char *key, const char *word, int (*compare)(const char *, const char *))
{
    const json_t *list = json_object_get(document, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        if (item != nullptr && compare(item, word) == 0) {
            return true;
        }
    }
    return false;
}

/* word is what the instance's host has said: its DRAIN_DOCUMENT, or as a string why there is none. */
static void count_instance(const struct drain *d, const json_t *instance, const json_t *word, struct tally *tally)
{
    if (!json_is_object(word)) {
        note_out(tally, instance, json_is_string(word) ? json_string_value(word) : "it does not answer");
    } else if (lists(word, "unfit", definition_text(instance, "id"), strcmp)) {
        note_out(tally, instance, "its agent says that it does not serve; see `hearsay status`");
    } else if (lists(word, "claimed", d->name, strcasecmp)) {
        note_out(tally, instance, "another drain is about to take it out");
        tally->claimed++;
        tally->yielding += strcmp(definition_text(instance, "node"), d->state.node) > 0;
    } else {
        tally->free++;
    }
}

/* ---- asking ---- */

static json_t *parse(struct hearsay_bytes text)
{
    return json_loadb(text.size == 0 ? "" : (const char *)text.data, text.size, JSON_ALLOW_NUL, nullptr);
}

static json_t *fetch_list(struct drain *d)
{
    struct hearsay_bytes answer, text = {};
    if (!drain_ask(d, "service-list", FIELDS(field_str("Name", d->name)), &answer)) {
        return nullptr;
    }

    json_t *list = ANSWER_READ(answer, INTO("Services", &text)) ? parse(text) : nullptr;
    if (list == nullptr) {
        snprintf(d->error, sizeof d->error, "the agent sent an invalid answer");
    }
    return list;
}

/* A program that uses the library, or an older agent, answers that it has no such document. It is alive, and it cannot drain. */
static json_t *read_word(struct hearsay_bytes content, struct hearsay_bytes error)
{
    char text[200];
    plain_into(text, sizeof text, error);

    json_t *word = error.size == 0 ? parse(content) : strcmp(text, "it has no such document") == 0 ? json_object() : json_string(text);
    return word != nullptr ? word : json_null();
}

/* Gives each key of hosts the word of that host. */
static bool ask_hosts(struct drain *d, json_t *hosts)
{
    size_t room = json_object_size(hosts) * (3 * HEARSAY_NAME_MAX + 3);
    struct writer names = writer_of(must(malloc(room)), room);
    for (void *at = json_object_iter(hosts); at != nullptr; at = json_object_iter_next(hosts, at)) {
        msgpack_put_str(&names, bytes_of_string(json_object_iter_key(at)));
    }

    struct hearsay_bytes answer;
    struct reader documents = FIELD_MISSING;
    bool is_answered =
        drain_ask(d, "documents",
                  FIELDS(field_str("Name", DRAIN_DOCUMENT), field_array("Nodes", json_object_size(hosts), writer_bytes(&names))), &answer);
    free(names.data);
    if (is_answered) {
        (void)ANSWER_READ(answer, INTO("Documents", &documents));
    }

    for (uint32_t left = msgpack_get_array(&documents); left > 0 && !documents.is_bad; left--) {
        struct hearsay_bytes node = {}, content = {}, error = {};
        if (FIELDS_READ(&documents, INTO("Node", &node), INTO("Content", &content), INTO("Error", &error))) {
            char *name = plain_copy(node);
            json_object_set_new(hosts, name, read_word(content, error));
            free(name);
        }
    }
    return is_answered;
}

/* Counts by the catalog, and enters the nearest hosts that are worth asking into hosts. */
static void count_by_catalog(const struct drain *d, const json_t *instances, json_t *hosts, struct tally *tally)
{
    for (size_t i = 0; i < json_array_size(instances); i++) {
        const json_t *instance = json_array_get(instances, i);
        if (!is_elsewhere(d, instance)) {
            continue;
        }

        tally->instances++;
        if (!can_serve(instance)) {
            note_unhealthy(tally, instance);
            continue;
        }

        tally->free++;
        if (json_object_size(hosts) < d->keep + SPARE_HOSTS && json_object_size(hosts) < HOSTS_MAX) {
            json_object_set_new(hosts, definition_text(instance, "node"), json_null());
        }
    }
}

static void count_by_hosts(const struct drain *d, const json_t *instances, const json_t *hosts, struct tally *tally)
{
    tally->free = 0;
    for (size_t i = 0; i < json_array_size(instances); i++) {
        const json_t *instance = json_array_get(instances, i), *word = json_object_get(hosts, definition_text(instance, "node"));
        if (word != nullptr && is_elsewhere(d, instance) && can_serve(instance)) {
            count_instance(d, instance, word, tally);
        }
    }
}

static bool count_others(struct drain *d, const json_t *list, bool asks_hosts, struct tally *tally)
{
    const json_t *instances = json_object_get(list, "services");
    json_t *hosts = must(json_object());
    bool is_counted = true;

    tally->gap = json_string_value(json_object_get(list, "warning"));
    count_by_catalog(d, instances, hosts, tally);
    if (asks_hosts && tally->free >= d->keep) {
        is_counted = ask_hosts(d, hosts);
        count_by_hosts(d, instances, hosts, tally);
    }

    json_decref(hosts);
    return is_counted;
}

/* ---- deciding ---- */

/* How much longer the host whose instance has gone may take to return, or 0. */
static uint64_t time_to_return_ms(const struct drain *d)
{
    uint64_t limit_ms = d->wait_ms > REBOOT_MS ? d->wait_ms : REBOOT_MS;
    return d->state.departed[0] != '\0' && d->state.departed_ms < limit_ms ? limit_ms - d->state.departed_ms : 0;
}

static enum outcome decide(const struct drain *d, const struct tally *tally)
{
    if (tally->instances == 0 && tally->gap == nullptr) {
        return time_to_return_ms(d) > 0 ? AWAIT_RETURN : GO_AHEAD;
    }
    if (tally->free >= d->keep) {
        return GO_AHEAD;
    }
    return tally->free + tally->yielding >= d->keep ? CLAIM : YIELD;
}

static void explain(const struct drain *d, const struct tally *tally, struct text *why)
{
    text_printf(why, "without this host, %s would have %llu healthy instance%s, and --keep is %llu.\n", d->name,
                (unsigned long long)tally->free, tally->free == 1 ? "" : "s", (unsigned long long)d->keep);
    if (tally->gap != nullptr) {
        text_printf(why, "  This agent may not know all instances: %s.\n", tally->gap);
    }

    size_t count = json_object_size(tally->out);
    void *at = json_object_iter(tally->out);
    for (size_t i = 0; i < count && i < HOSTS_NAMED; i++, at = json_object_iter_next(tally->out, at)) {
        text_printf(why, "  %s is out (%s)\n", json_object_iter_key(at), json_string_value(json_object_iter_value(at)));
    }
    if (count > HOSTS_NAMED) {
        text_printf(why, "  and %zu more; see `hearsay service list %s`\n", count - HOSTS_NAMED, d->name);
    }

    text_puts(why, count > 0               ? "Repair those hosts first, or deploy to them first (`hearsay query --node NAME`). "
                   : tally->gap != nullptr ? "See `hearsay status`. "
                                           : "Start more instances. ");
    text_puts(why, "To go ahead anyway, lower --keep.");
}

/* One look at the service, with or without our claim. why gets the obstacle, if there is one. */
static enum outcome look(struct drain *d, bool claims, struct text *why)
{
    enum drain_stage stage = claims ? DRAIN_CLAIM : DRAIN_WAIT;
    if (!drain_step(d, stage)) {
        text_puts(why, d->error);
        return NO_ANSWER;
    }
    if ((d->state.serving == 0 && !d->counts_on_others) || d->keep == 0) { /* we may have taken them out ourselves */
        return GO_AHEAD;
    }

    struct tally tally = {.out = must(json_object())};
    json_t *list = fetch_list(d);
    bool is_counted = list != nullptr && count_others(d, list, true, &tally);
    if (is_counted && tally.instances == 0) {
        is_counted = drain_step(d, stage); /* the last one may have gone since the first step */
    }
    enum outcome outcome = is_counted ? decide(d, &tally) : NO_ANSWER;

    if (outcome == NO_ANSWER) {
        text_puts(why, d->error);
    } else if (outcome == AWAIT_RETURN) {
        text_printf(why,
                    "the only other instance of %s has just gone, and its host %s may be rebooting. If it is gone for good, use --keep 0.",
                    d->name, d->state.departed);
    } else if (outcome != GO_AHEAD) {
        explain(d, &tally, why);
    } else if (tally.instances == 0 && claims) {
        fprintf(stderr, "No other host has an instance of %s, so the service is down until this one is back.\n", d->name);
    }
    if (outcome == GO_AHEAD && claims) {
        d->counts_on_others = tally.instances > 0;
    }

    json_decref(list);
    json_decref(tally.out);
    return outcome;
}

/* The claim and the maintenance must reach the same agent, so a lost connection in between means another look. */
static enum outcome try_turn(struct drain *d, bool claims, struct text *why)
{
    enum outcome outcome = look(d, claims, why);
    if (outcome == GO_AHEAD && !claims) {
        outcome = look(d, true, why);
    }

    bool is_told = outcome == GO_AHEAD ? drain_step(d, DRAIN_DELAY) : outcome != YIELD || drain_step(d, DRAIN_WAIT);
    if (!is_told) {
        text_set(why, bytes_of_string(d->error));
    }
    return is_told ? outcome : NO_ANSWER;
}

bool drain_take_turn(struct drain *d)
{
    uint64_t began_ms = drain_now_ms() - d->waited_ms;
    struct text why = {};
    bool has_said[2] = {}; /* by whether we wait for a return */

    enum outcome outcome = try_turn(d, true, &why);
    while (outcome != GO_AHEAD && drain_now_ms() - began_ms < d->wait_ms) {
        bool awaits_return = outcome == AWAIT_RETURN;
        if (!has_said[awaits_return]) {
            uint64_t limit_ms = awaits_return ? (time_to_return_ms(d) + 999) / 1000 * 1000 : d->wait_ms - d->waited_ms;
            command_fail("waiting up to %g s: %.*s", (double)limit_ms / 1000, (int)strcspn(why.data, "\n"), why.data);
            has_said[awaits_return] = true;
        }
        (void)poll(nullptr, 0, d->is_connected ? RETRY_MS : AFTER_LOSS_MS);

        text_clear(&why);
        outcome = try_turn(d, outcome == CLAIM, &why);
        began_ms = outcome == AWAIT_RETURN ? drain_now_ms() : began_ms; /* after the return, the service there has yet to start */
    }

    if (outcome != GO_AHEAD) {
        command_fail("the command was not run: %s%s", why.data, d->state.rival[0] != '\0' ? "; try again when it has ended" : "");
    }
    text_deinit(&why);
    d->waited_ms = (drain_now_ms() - began_ms) / 1000 * 1000;
    return outcome == GO_AHEAD;
}

bool drain_look_again(struct drain *d, bool is_last_look, bool *are_enough)
{
    struct tally tally = {.out = must(json_object())};
    json_t *list = fetch_list(d);
    bool is_counted = list != nullptr && count_others(d, list, is_last_look, &tally);
    *are_enough = tally.free + tally.claimed >= d->keep;

    json_decref(list);
    json_decref(tally.out);
    return is_counted;
}
