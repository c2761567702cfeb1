/* SPDX-License-Identifier: MIT
 *
 * hearsay doctor: looks at every member that the seeds know, compares what they believe, and prints findings, worst first. It joins nothing
 * and costs each member one state sync and three pings. census.c gathers, diagnosis_*.c judge, findings.c prints.
 */
#include "cli/base/command.h"
#include "cli/doctor/behind_hubs.h"
#include "cli/doctor/diagnosis.h"
#include "cli/doctor/look.h"
#include "cli/doctor/ring_states.h"
#include "cli/doctor/seeds.h"
#include "cli/doctor/whereabouts.h"
#include "cli/base/plain.h"
#include "cli/status/problem_text.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PINGS 3
#define MORE_PINGS 32
#define PING_WAIT_MS 400
#define PING_GAP_MS 250
#define ROUNDS 4 /* at most, a fifth of the timeout or a second apart */

enum { DOCTOR_HEALTHY = 0, DOCTOR_FINDINGS = 1, DOCTOR_BLIND = 2, DOCTOR_AGAIN = -1, DOCTOR_AFTER_HEARTBEATS = -2 };

static bool is_whole;

static void tell(uint32_t looked, uint32_t known)
{
    fprintf(stderr, "\rasked %u of %u \033[K", looked, known);
}

/* An incident is as severe as the worst finding that it stands for, since those decide the exit code. */
static enum severity severity_of(const struct findings *f, size_t incident)
{
    for (size_t i = 0; i < f->count; i++) {
        if (f->at[i].incident == (int)incident) {
            return f->at[i].severity;
        }
    }
    return FINDING_NOTE;
}

static void print_incident(struct census *c, const json_t *incident, enum severity severity)
{
    struct findings paragraph = {.count = 0};
    struct finding *one = findings_add(&paragraph, severity, "", PROBLEM_FIELD(incident, "remedy"), "%s", PROBLEM_FIELD(incident, "text"));
    if (json_string_length(json_object_get(incident, "proof")) > 0) {
        finding_show(one, "%s", PROBLEM_FIELD(incident, "proof"));
    }
    whereabouts_show(c, &paragraph);
    finding_print(one, isatty(STDOUT_FILENO));
    findings_free(&paragraph);
}

/* A seed may be another address of a member. Its report tells which; without reports, only a surplus of views shows it. */
static uint32_t count_second_views(const struct census *c, uint32_t seen, uint32_t members)
{
    uint32_t named = 0, surplus = members > 0 && seen > members ? seen - members : 0;
    for (uint32_t i = 0; i < c->look_count; i++) {
        const struct observation *o = &c->observations[i];
        uint32_t first = o->reporter == CENSUS_NONE ? CENSUS_NONE : c->subjects[o->reporter].look;
        named += o->is_seen && !census_is_way_in(c, i) && first != CENSUS_NONE && first != i && c->observations[first].is_seen;
    }
    return named > surplus ? named : surplus;
}

static void print_count(const struct census *c)
{
    uint32_t seen = 0, members = 0, places = 0;
    for (uint32_t s = 0; s < c->subject_count; s++) {
        members += !c->subjects[s].has_left && c->subjects[s].successor == NULL;
    }
    for (uint32_t i = 0; i < c->look_count; i++) {
        seen += c->observations[i].is_seen && !census_is_way_in(c, i);
        places += !c->observations[i].is_advertised && !census_is_former_place(c, i) && !census_is_anonymous(c, i);
    }

    uint32_t twice = count_second_views(c, seen, members);
    places -= twice < places ? twice : places;
    printf("%u of %u members reported their view%s in %.2f s: ", seen - twice, members > places ? members : places,
           c->look_count > c->view_count ? ", the others were pinged," : "", (double)c->took_us / 1e6);
}

/* What was not checked, and the way to a full answer; or NULL. */
static const char *reservation_of(const struct census *c)
{
    if (c->is_outside && c->is_sample) {
        return "this is only a sample, and no member was reached at its own address; for a full answer, use a pod inside the cluster and "
               "a headless Service";
    }
    if (c->is_outside) {
        return "no member was reached at its own address; for a full answer, use a pod inside the cluster";
    }
    return c->is_sample && !c->is_on_device ? "this is only a sample; for a full answer, give a headless Service" : NULL;
}

static void print_verdict(const struct census *c, const struct findings *f, const json_t *incidents)
{
    size_t serious = 0;
    for (size_t i = 0; i < json_array_size(incidents); i++) {
        serious += severity_of(f, i) != FINDING_NOTE;
    }
    for (size_t i = 0; i < f->count; i++) {
        serious += f->at[i].severity != FINDING_NOTE && f->at[i].incident < 0 && !f->at[i].is_repeat;
    }

    const char *headline = diagnosis_headline(f, incidents), *reservation = reservation_of(c);
    const char *joint = "; ";
    if (serious > 0 || census_views(c) == 0) {
        printf("%zu finding%s", serious, serious == 1 ? "" : "s");
    } else if (headline != NULL) {
        printf("they agree, but see the notes: %s", headline);
    } else if (behind_hubs_count(c) > 0) {
        printf("they agree; `hearsay status` asks the %u behind hubs", behind_hubs_count(c));
    } else {
        fputs(reservation == NULL ? "they agree, and all answer" : "they agree", stdout);
        joint = ", but ";
    }

    if (reservation != NULL) {
        printf("%s%s", joint, reservation);
    }
    putchar('\n');
}

static void print_text(struct census *c, const struct findings *f, const json_t *incidents)
{
    print_count(c);
    print_verdict(c, f, incidents);
    if (findings_serious(f) == 0 && (c->rings.count > 0 || (c->is_dskit && census_views(c) > 0))) {
        ring_states_print(&c->rings);
    }

    for (enum severity severity = FINDING_PROBLEM; severity <= FINDING_NOTE; severity++) {
        for (size_t i = 0; i < json_array_size(incidents); i++) {
            if (severity_of(f, i) == severity) {
                print_incident(c, json_array_get(incidents, i), severity);
            }
        }
    }
    for (size_t i = 0; i < f->count; i++) {
        if (is_whole || (f->at[i].incident < 0 && !f->at[i].is_repeat)) {
            finding_print(&f->at[i], isatty(STDOUT_FILENO));
        }
    }
}

static void print_json(struct census *c, const struct findings *f, const json_t *incidents)
{
    char *list = json_dumps(incidents, JSON_COMPACT);
    struct text looks = {0}, findings = {0}, rings = {0};
    for (uint32_t i = 0; i < c->look_count; i++) {
        const struct inspection *it = &c->looks[i].inspection;
        const struct observation *o = &c->observations[i];
        const struct subject *s = o->subject == CENSUS_NONE ? NULL : &c->subjects[o->subject];
        json_item(&looks,
                  FIELDS(field_str("name", s == NULL       ? ""
                                           : s->id != NULL ? s->id
                                                           : s->name),
                         field_str("addr", o->address), field_bool("seen", o->is_seen), field_bool("only_pinged", c->looks[i].is_brief),
                         field_uint("pings", it->pings), field_uint("answered", it->acks), field_str_if_any("dns_name", o->dns_name),
                         FIELD_IF(o->is_indirect, field_bool("indirect", true)),
                         FIELD_IF(it->acks > 0, field_uint("rtt_us", it->rtt_sum_us / it->acks)),
                         FIELD_IF(it->has_clock, field_int("clock_ahead_ms", it->clock_ahead_ms)),
                         FIELD_IF(o->is_seen, field_uint("members", o->facts.members)),
                         FIELD_IF(o->is_seen, field_str("personality", product_word(o->product.kind))),
                         FIELD_IF(o->is_seen, field_bool("encrypted", o->facts.is_encrypted))));
    }
    findings_json(f, &findings);
    ring_states_json(&c->rings, &rings);
    plain_print_json(
        FIELDS(field_exact("seconds", (double)c->took_us / 1e6), field_list("looked_at", &looks), field_list("findings", &findings),
               field_json("incidents", list == NULL ? "[]" : list), FIELD_IF(rings.size > 0, field_list("rings", &rings))),
        2);
    text_deinit(&looks);
    text_deinit(&findings);
    text_deinit(&rings);
    free(list);
}

/* Is all that is wrong what news on its way looks like, as after a rollout? A second look could miss a member that stalls now and then. */
static bool may_pass(const struct census *c, const struct findings *f)
{
    for (uint32_t i = 0; i < c->look_count; i++) {
        if (inspection_is_late(&c->looks[i].inspection)) {
            return false;
        }
    }
    size_t passing = 0;
    for (size_t i = 0; i < f->count; i++) {
        passing += f->at[i].severity != FINDING_NOTE && symptom_of(f->at[i].kind)->may_pass;
    }
    return passing > 0 && passing == findings_serious(f);
}

static int judge(struct census *c, const struct rings *earlier, bool has_agent, bool is_last)
{
    struct findings f = {.count = 0};
    whereabouts_find(c);
    bool is_split = diagnosis_of_cluster(c, &f);
    diagnosis_of_outside(c, &f);
    diagnosis_of_addresses(c, &f);
    diagnosis_of_seeds(c, &f);
    diagnosis_of_reach(c, &f);
    rings_recall(&c->rings, earlier);
    bool may_hang = diagnosis_of_rings(&c->rings, look_heartbeat_timeout_s(), &f);
    diagnosis_of_views(c, is_split, &f);
    struct problem_set reports = diagnosis_of_reports(c, &f);
    int answer = DOCTOR_AGAIN;
    if (may_hang && !is_last && earlier->count == 0 && findings_serious(&f) == 0) {
        answer = DOCTOR_AFTER_HEARTBEATS;
    } else if (is_last || !may_pass(c, &f)) {
        if (has_agent) {
            diagnosis_of_summary(&f);
        }
        findings_sort(&f);
        whereabouts_show(c, &f);
        struct incidents incidents;
        struct evidence *evidence = diagnosis_of_incidents(c, &f, &incidents);
        json_t *list = diagnosis_list_incidents(c, &incidents);
        (command_is_json ? print_json : print_text)(c, &f, list);
        json_decref(list);
        incidents_deinit(&incidents);
        evidence_destroy(evidence);
        answer = census_views(c) == 0 ? DOCTOR_BLIND : findings_serious(&f) > 0 ? DOCTOR_FINDINGS : DOCTOR_HEALTHY;
    }
    findings_free(&f);
    problem_set_deinit(&reports);
    return answer;
}

static int examine(const struct seeds *seeds, const struct look_rules *rules, struct rings *earlier, bool is_last)
{
    struct census census;
    bool is_shown = isatty(STDERR_FILENO);
    census_take(&census, seeds->places, seeds->count, rules, is_shown ? tell : NULL);
    if (is_shown) {
        fputs("\r\033[K", stderr);
    }
    seeds_mark(seeds, &census);
    int answer = DOCTOR_BLIND;
    if (census.look_count > 0) {
        answer = judge(&census, earlier, seeds->is_from_agent, is_last);
    } else {
        command_fail("a virtual address cannot be dialled: give the address of a hub");
    }
    if (answer == DOCTOR_AFTER_HEARTBEATS) {
        *earlier = census.rings;
        census.rings = (struct rings){0};
        fputs(is_shown ? "waiting for the next heartbeats" : "", stderr);
    }
    census_free(&census);
    return answer;
}

static int run(int count, char **arguments)
{
    struct hearsay_inspect_options options;
    struct look_rules rules = {.options = &options, .ping_wait_ms = PING_WAIT_MS, .ping_gap_ms = PING_GAP_MS,
                               .pings = PINGS, .more_pings = MORE_PINGS};
    struct seeds seeds = {.count = 0};
    int answer = DOCTOR_BLIND;
    if ((count > 0 ? seeds_resolve(&seeds, count, arguments) : seeds_ask_agent(&seeds)) &&
        look_read_flags(&options, &rules.timeout_ms)) {
        struct rings earlier = {0};
        int pause_ms = (rules.timeout_ms < 5000 ? rules.timeout_ms : 5000) / 5;
        for (int round = 1; (answer = examine(&seeds, &rules, &earlier, round == ROUNDS)) < 0; round++) {
            poll(NULL, 0, answer == DOCTOR_AGAIN ? pause_ms : rings_heartbeat_wait_ms(rules.timeout_ms));
        }
        rings_free(&earlier);
        look_forget(&options);
    }
    seeds_free(&seeds);
    return answer;
}

static const struct flag flags[] = {
    {"all", FLAG_SWITCH, &is_whole, NULL, "also show the findings that an incident explains"},
    LOOK_FLAGS,
    COMMAND_FORMAT_FLAG("how to print (default text)"),
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_doctor = {
    .name = "doctor",
    .summary = "check all members of a cluster and report problems",
    .usage = "doctor [flags] [SEED...]",
    .text = "  Asks the members that the seeds know for their views, compares these and prints findings, worst first, each with its evidence and\n"
            "  what to do next. It does not join the cluster. Each member answers one state sync and three pings. In a cluster of more than 100\n"
            "  members, some are asked for their view and the others are pinged. Exit code 0: healthy, 1: findings, 2: no member could be asked.\n"
            "  A seed that no member advertises, such as a Service, is asked up to 100 times, since it may lead to several members.\n"
            "  Without seeds it asks the local agent for its addresses, keys and label, and adds what `hearsay status` finds worth a look.\n\n"
            "    hearsay doctor\n"
            "    hearsay doctor --encrypt @cluster.key 10.0.0.1 10.0.0.2\n",
    .flags = flags,
    .most = -1,
    .flags_anywhere = true,
    .run = run,
};
