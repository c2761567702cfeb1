/* SPDX-License-Identifier: MIT
 *
 * What the doctor concludes, with the census made by hand: who says what of whom is a small picture, one row per observer, one letter per
 * subject (A alive, S suspect, F failed, L left, . never heard of), and the kinds of the findings are expected.
 */
#include "cli/doctor/diagnosis.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct census c;
static struct findings f;

static struct hearsay_address address_number(uint32_t number)
{
    struct hearsay_address a = {.bytes = {10, 0, 0, (uint8_t)(number + 1)}, .port = 7946, .size = 4};
    return a;
}

static enum hearsay_status status_of(char letter)
{
    return letter == 'A'   ? HEARSAY_ALIVE
           : letter == 'S' ? HEARSAY_SUSPECT
           : letter == 'F' ? HEARSAY_FAILED
           : letter == 'L' ? HEARSAY_LEFT
                           : HEARSAY_NONE;
}

/* Everybody answers us, except where the row is "-" (nobody there) or "~" (accepts, says nothing). */
static void picture(size_t count, const char *const rows[])
{
    census_init(&c);
    f = (struct findings){.count = 0};
    for (uint32_t i = 0; i < count; i++) {
        char name[8];
        struct place place;
        struct hearsay_address address = address_number(i);
        snprintf(name, sizeof name, "n%u", i);
        assert_int_equal(census_subject(&c, name), i);
        assert_true(place_of(&address, &place));
        census_add_look(&c, &place, NULL);
        c.subjects[i].look = i;
        c.observations[i].subject = i;
        c.looks[i].inspection = (struct inspection){.pings = 3};
        if (rows[i][0] == '-') {
            continue;
        }
        c.looks[i].inspection.has_connected = true;
        if (rows[i][0] == '~') {
            continue;
        }
        c.looks[i].inspection.status = HEARSAY_INSPECT_DONE;
        c.looks[i].inspection.acks = 3;
        c.looks[i].inspection.has_clock = true;
        c.looks[i].inspection.rtt_sum_us = 300;
        c.observations[i].is_seen = true;
        c.observations[i].facts = (struct hearsay_inspect_facts){.is_serf = true, .is_encrypted = true};
        c.observations[i].product.kind = PRODUCT_SERF;
        c.observations[i].claim_count = (uint32_t)count;
        c.observations[i].claims = calloc(count, sizeof(struct claim));
        for (uint32_t s = 0; s < count; s++) {
            struct hearsay_address where = address_number(s);
            c.observations[i].claims[s] =
                (struct claim){.incarnation = 1, .status = (uint8_t)status_of(rows[i][s]), .address = census_address(&c, &where)};
        }
    }
}

static void judge(void)
{
    bool is_split = diagnosis_of_cluster(&c, &f);
    diagnosis_of_reach(&c, &f);
    diagnosis_of_views(&c, is_split, &f);
    findings_sort(&f);
}

/* All kinds that were found, once each and in order of severity, as one line. */
static void expect_kinds(const char *kinds)
{
    char line[256] = "";
    for (size_t i = 0; i < f.count; i++) {
        if (strstr(line, f.at[i].kind) == NULL) {
            snprintf(line + strlen(line), sizeof line - strlen(line), "%s%s", i == 0 ? "" : " ", f.at[i].kind);
        }
    }
    assert_string_equal(line, kinds);
    findings_free(&f);
    census_free(&c);
}

#define PICTURE(...) picture(sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *), (const char *const[]){__VA_ARGS__})

static void a_cluster_that_agrees_is_healthy(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    judge();
    assert_int_equal(findings_serious(&f), 0);
    expect_kinds("");
}

static void halves_that_hold_each_other_dead_are_a_split_brain(void **state)
{
    (void)state;
    PICTURE("AAFF", "AAFF", "FFAA", "FFAA");
    judge();
    assert_non_null(strstr(f.at[0].sentence, "2 views: {n0, n1} {n2, n3}"));
    expect_kinds("split-brain");
}

static void parts_that_do_not_know_each_other_are_fragments(void **state)
{
    (void)state;
    PICTURE("AA.", "AA.", "..A");
    judge();
    expect_kinds("fragments");
}

static void who_answers_us_but_is_dead_to_all_is_buried_alive(void **state)
{
    (void)state;
    PICTURE("AAF", "AAF", "AAA");
    judge();
    assert_string_equal(f.at[1].sentence, "n2 answers, but 2 of 2 members consider it failed");
    expect_kinds("views buried-alive");
}

static void who_is_buried_at_a_former_address_is_told_so(void **state)
{
    (void)state;
    PICTURE("AAF", "AAF", "AAA");
    struct hearsay_address former = address_number(9);
    c.observations[0].claims[2].address = c.observations[1].claims[2].address = census_address(&c, &former);
    judge();
    assert_non_null(strstr(f.at[1].next, "forgotten the old one"));
    expect_kinds("views buried-alive");
}

static void who_is_dead_to_some_only_is_lost_one_way(void **state)
{
    (void)state;
    PICTURE("AAAF", "AAAA", "AAAA", "AAAA");
    judge();
    assert_string_equal(f.at[1].sentence, "n3 answers, but 1 of 3 members consider it failed");
    expect_kinds("views one-way");
}

static void the_dead_whom_some_still_believe_are_told(void **state)
{
    (void)state;
    PICTURE("AAF", "AAA", "-");
    judge();
    expect_kinds("views unreachable still-believed");
}

static void who_is_dead_to_all_is_down(void **state)
{
    (void)state;
    PICTURE("AAF", "AAF", "-");
    judge();
    assert_non_null(strstr(f.at[0].sentence, "n2 does not answer"));
    expect_kinds("down");
    PICTURE("AAL", "AAL", "-"); /* it said goodbye */
    c.subjects[2].has_left = true;
    judge();
    expect_kinds("");
}

static bool advises(const char *words)
{
    struct incidents incidents;
    judge();
    struct evidence *e = diagnosis_of_incidents(&c, &f, &incidents);
    incidents_deinit(&incidents);
    evidence_destroy(e);
    return strstr(f.at[0].next, words) != NULL;
}

static void only_a_proven_cause_gives_a_remedy(void **state)
{
    (void)state;
    PICTURE("AAF", "AAF", "-");
    assert_true(advises("The cause is not known"));
    expect_kinds("down");
    PICTURE("AAFF", "AAFF", "-", "-");
    c.looks[2].inspection.tcp_error = c.looks[3].inspection.tcp_error = ECONNREFUSED;
    assert_true(advises("force-leave n2"));
    expect_kinds("down");
    PICTURE("AAFF", "AAFF", "-", "-");
    c.looks[2].inspection.tcp_error = c.looks[3].inspection.tcp_error = ETIMEDOUT;
    assert_false(advises("force-leave"));
    expect_kinds("down");
}

static void suspects_newcomers_and_leavers_are_warnings(void **state)
{
    (void)state;
    PICTURE("ASA", "AAA", "AAA");
    judge();
    expect_kinds("suspected");
    PICTURE("AA.", "AAA", "AAA");
    judge();
    expect_kinds("views unheard");
    PICTURE("AAL", "AAA", "AAA");
    judge();
    expect_kinds("views left-but-answers");
}

static void silence_behind_an_open_port_is_a_frozen_node(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "~");
    judge();
    expect_kinds("frozen");
}

static void one_name_at_two_addresses_is_a_conflict_of_names(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    struct hearsay_address elsewhere = address_number(77);
    c.observations[1].claims[2].address = census_address(&c, &elsewhere);
    judge();
    expect_kinds("name-conflict");
}

static void two_names_at_one_address_are_a_conflict_of_addresses(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    c.observations[0].claims[2].address = c.observations[0].claims[1].address;
    c.observations[1].claims[2].address = c.observations[1].claims[1].address;
    c.observations[2].claims[2].address = c.observations[2].claims[1].address;
    judge();
    expect_kinds("address-conflict");
}

static void different_tags_in_one_incarnation_cannot_be(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    c.observations[1].claims[2].tags = 7;
    judge();
    expect_kinds("tags-differ");
    PICTURE("AAA", "AAA", "AAA");
    c.observations[1].claims[2].tags = 7;
    c.observations[1].claims[2].incarnation = 2; /* an update on its way */
    judge();
    expect_kinds("");
}

static void who_is_slow_or_lags_or_denies_much_is_named(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    c.looks[1].inspection.rtt_sum_us = 300000;
    c.observations[2].facts.event_time = 5;
    c.observations[0].facts.event_time = 500;
    c.observations[1].facts.event_time = 500;
    for (int i = 0; i < 3; i++) {
        c.observations[i].claims[0].incarnation = 90;
    }
    judge();
    expect_kinds("clock-lag slow restless");
}

static void who_has_caught_up_at_the_second_reading_does_not_lag(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    c.observations[0].facts.query_time = 100;
    c.observations[1].facts.query_time = c.observations[2].facts.query_time = 500;
    c.observations[0].later_facts = (struct hearsay_inspect_facts){.is_serf = true, .query_time = 900}; /* no measure for the others */
    judge();
    expect_kinds("");
}

static void clocks_are_held_against_the_middle_of_them(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    c.looks[0].inspection.clock_ahead_ms = 400; /* within what is no matter */
    c.looks[1].inspection.clock_ahead_ms = -7000;
    judge();
    assert_non_null(strstr(f.at[0].sentence, "the clock of n1 is 7.0 s behind the others'"));
    expect_kinds("clock-skew");
    PICTURE("AAA", "AAA", "AAA"); /* ours is wrong */
    for (int i = 0; i < 3; i++) {
        c.looks[i].inspection.clock_ahead_ms = 3600000 + i;
    }
    judge();
    assert_non_null(strstr(f.at[0].sentence, "own clock is 3600.0 s behind"));
    assert_int_equal(findings_serious(&f), 0);
    expect_kinds("own-clock");
    PICTURE("AAA", "AAA", "AAA");
    c.looks[0].inspection.has_clock = c.looks[2].inspection.has_clock = false;
    judge();
    assert_non_null(strstr(f.at[0].sentence, "the clocks of 2 members cannot be checked"));
    expect_kinds("clocks-unknown");
}

static void half_a_path_is_named_by_the_half_that_fails(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    c.looks[1].inspection.acks = 0;
    c.looks[2].inspection.acks = 2;
    judge();
    expect_kinds("udp-blocked packet-loss");
    PICTURE("AA", "AA");
    c.looks[1].inspection.has_connected = false;
    c.observations[1].is_seen = false;
    judge();
    expect_kinds("tcp-blocked");
}

static void a_reused_address_matters_while_the_old_name_is_believed(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    c.looks[2].name = "n2";
    c.looks[2].is_other_name = true;
    c.looks[2].inspection.acks = 0;
    judge();
    assert_int_equal(f.at[0].severity, FINDING_PROBLEM);
    expect_kinds("address-reused");
    PICTURE("AAF", "AAF", "AAF");
    c.looks[2].name = "n2";
    c.looks[2].is_other_name = true;
    c.looks[2].inspection.acks = 0;
    c.observations[2].subject = CENSUS_NONE;
    judge();
    assert_int_equal(findings_serious(&f), 0);
    expect_kinds("address-reused");
}

static void mixes_of_products_and_lack_of_keys_are_told(void **state)
{
    (void)state;
    PICTURE("AA", "AA");
    c.observations[1].product.kind = PRODUCT_ALERTMANAGER;
    judge();
    expect_kinds("personality");
    PICTURE("AA", "AA"); /* a Consul is a Serf */
    c.observations[1].product = (struct product){.kind = PRODUCT_CONSUL, .servers = 1};
    judge();
    expect_kinds("");
    PICTURE("AA", "AA");
    memcpy(c.observations[0].claims[1].versions, (const uint8_t[]){1, 5, 2, 2, 5, 5}, 6);
    judge();
    expect_kinds("version-clash");
    PICTURE("AA", "AA", "AA");
    for (int i = 0; i < 3; i++) {
        c.observations[i].product.kind = PRODUCT_ALERTMANAGER;
        c.observations[i].product.digest = i == 2;
    }
    judge();
    expect_kinds("state-differs");
    PICTURE("AA", "AA");
    c.observations[0].facts.is_encrypted = c.observations[1].facts.is_encrypted = false;
    judge();
    assert_int_equal(findings_serious(&f), 0);
    expect_kinds("unencrypted");
}

static void one_side_that_remembers_is_no_proof_of_a_partition(void **state)
{
    (void)state;
    PICTURE("AAF", "AAF", "..A");
    assert_true(advises("`serf join ADDRESS`"));
    assert_non_null(strstr(f.at[0].sentence, "has not joined since its start"));
    assert_int_equal(f.at[0].incident, -1);
    expect_kinds("split-brain");
    PICTURE("AAA", "AAA", "..A");
    assert_true(advises("`serf join ADDRESS`"));
    assert_non_null(strstr(f.at[0].sentence, "{n2} knows none of the others"));
    expect_kinds("views");
}

static void two_clocks_need_a_third_to_decide(void **state)
{
    (void)state;
    for (int wrong = -7000; wrong <= 7000; wrong += 14000) {
        PICTURE("AA", "AA");
        c.looks[1].inspection.clock_ahead_ms = wrong;
        judge();
        assert_non_null(strstr(f.at[0].sentence, "the clock of n1 is 7.0 s"));
        expect_kinds("clock-skew");
    }
    PICTURE("AA", "AA");
    c.looks[1].inspection.clock_ahead_ms = 7000;
    c.observations[0].is_local = true;
    judge();
    assert_non_null(strstr(f.at[0].sentence, "7.0 s apart, and no majority"));
    expect_kinds("clock-skew");
}

static void a_far_site_is_only_a_note(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    struct inspection *far = &c.looks[2].inspection;
    far->connect_us = far->rtt_least_us = far->rtt_most_us = 80000;
    far->rtt_sum_us = far->acks * far->rtt_most_us;
    judge();
    assert_int_equal(findings_serious(&f), 0);
    expect_kinds("slow");
}

static void the_advice_for_lost_servers_needs_no_leader(void **state)
{
    (void)state;
    PICTURE("A");
    c.observations[0].product = (struct product){.kind = PRODUCT_CONSUL, .servers = 1, .servers_expected = 3};
    judge();
    assert_non_null(strstr(f.at[0].next, "list-peers -stale`"));
    expect_kinds("few-servers");
}

static void a_late_member_is_slow_and_not_blocked(void **state)
{
    (void)state;
    PICTURE("AA", "AA");
    c.looks[1].inspection.acks = 0;
    c.looks[1].inspection.connect_us = 1500000;
    c.looks[1].inspection.sync_us = 3000000;
    judge();
    assert_non_null(strstr(f.at[0].sentence, "points to the link"));
    expect_kinds("slow");
}

/* One incident has these words, and explains all findings. */
static void expect_incident(const char *words)
{
    struct incidents incidents;
    judge();
    struct evidence *e = diagnosis_of_incidents(&c, &f, &incidents);
    json_t *list = diagnosis_list_incidents(&c, &incidents);
    char *text = json_dumps(list, 0);

    if (incidents.count != 1 || strstr(text, words) == NULL) {
        fail_msg("'%s' is not one incident with '%s'", text, words);
    }
    for (size_t i = 0; i < f.count; i++) {
        assert_int_equal(f.at[i].incident, 0);
    }

    free(text);
    json_decref(list);
    incidents_deinit(&incidents);
    evidence_destroy(e);
}

/* The answers wait in a queue, which drops half of them. */
static void saturate(uint32_t look, uint64_t delay_ms)
{
    struct inspection *i = &c.looks[look].inspection;
    i->pings = 35;
    i->acks = 17;
    i->connect_us = i->rtt_least_us = i->rtt_most_us = delay_ms * 1000;
    i->rtt_sum_us = i->acks * i->rtt_least_us;
    i->clock_ahead_ms = -(int64_t)delay_ms / 2;
}

static void a_saturated_link_is_neither_loss_nor_a_clock(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    saturate(2, 700);
    expect_incident("The link to n2 is slow");
    expect_kinds("packet-loss slow");

    PICTURE("AAA", "AAA", "AAA");
    c.observations[0].is_local = true;
    saturate(1, 1300);
    saturate(2, 1300);
    expect_incident("The link to n0 is slow");
    expect_kinds("slow");
}

static void a_slow_majority_is_no_measure(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    for (uint32_t i = 1; i < c.look_count; i++) {
        saturate(i, 850);
        c.looks[i].inspection.pings = c.looks[i].inspection.acks;
    }

    judge();
    expect_kinds("slow");
}

static void bad_paths_from_outside_may_be_our_own_fault(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    for (uint32_t i = 0; i < c.look_count; i++) {
        c.looks[i].inspection.acks = 0;
    }
    expect_incident("the fault may be its own");
    expect_kinds("udp-blocked");
}

static void many_former_names_at_one_address_are_a_loop(void **state)
{
    (void)state;
    for (uint32_t former = 2; former <= 3; former++) {
        PICTURE("A");
        c.observations[0].product.kind = PRODUCT_ALERTMANAGER;
        for (uint32_t i = 0; i < former; i++) {
            uint32_t subject = census_subject(&c, (const char[]){(char)('a' + i), '\0'});
            c.subjects[subject].tenant = 0;
        }

        judge();
        assert_int_equal(findings_serious(&f), former == 3);
        expect_kinds("address-reused");
    }
}

static void consul_keeps_datacenters_apart(void **state)
{
    (void)state;
    PICTURE("AA.", "AA.", "..A");
    strcpy(c.observations[0].product.datacenter, "dc1");
    strcpy(c.observations[2].product.datacenter, "dc2");
    judge();
    assert_non_null(strstr(f.at[0].sentence, "datacenter dc1 and the second in dc2"));
    expect_kinds("fragments");
}

static void another_product_behind_the_seed_is_no_split_brain(void **state)
{
    (void)state;
    PICTURE("A.", ".A");
    c.observations[0].seed = c.observations[1].seed = 1;
    c.observations[0].product.kind = PRODUCT_ALERTMANAGER;
    judge();
    expect_kinds("fragments personality");
}

static void a_long_link_does_not_hide_blocked_tcp(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "-");
    c.looks[2].inspection = (struct inspection){.tcp_error = ETIMEDOUT, .pings = 35, .acks = 35, .rtt_least_us = 600000};
    c.looks[2].inspection.has_clock = true;
    expect_incident("n2 answers over UDP, but not over TCP");
    expect_kinds("tcp-blocked");
}

static void a_host_that_accepts_is_not_down_any_more(void **state)
{
    (void)state;
    PICTURE("AAF", "AAF", "~");
    struct text report = {0};
    text_printf(&report, "{\"time_ms\":%lld,\"facts\":{\"seen\":[[\"timed-out\",\"n2\",0,0,2,2,\"\"]]}}", (long long)INT64_MAX);
    c.observations[0].report = report.data;

    expect_incident("n2 is frozen");
    expect_kinds("frozen");
}

static void slow_paths_to_all_members_are_one_finding(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "AAA");
    for (uint32_t i = 0; i < c.look_count; i++) {
        saturate(i, 900 + 100 * i);
    }

    judge();
    assert_int_equal(f.count, 1);
    assert_non_null(strstr(f.at[0].sentence, "its own link"));
    expect_kinds("slow");
}

static void consuls_two_pools_must_not_be_joined(void **state)
{
    (void)state;
    PICTURE("AA.", "AA.", "..A");
    c.observations[2].product.is_wan = true;
    judge();
    assert_non_null(strstr(f.at[0].next, "Do not join"));
    expect_kinds("fragments");
}

static void a_known_port_leads_to_the_gossip_port(void **state)
{
    (void)state;
    PICTURE("~");
    struct hearsay_address address = address_number(0);
    address.port = 8300;
    assert_true(place_of(&address, &c.looks[0].place));
    c.observations[0].subject = CENSUS_NONE;

    struct text all = {0};
    judge();
    findings_json(&f, &all);
    assert_non_null(strstr(all.data, "gossip port, 8301"));
    text_deinit(&all);
    expect_kinds("frozen");
}

static void slow_paths_do_not_hide_a_closed_port(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "-");
    for (uint32_t i = 0; i < c.look_count; i++) {
        saturate(i, 1100);
    }
    c.looks[2].inspection.tcp_error = ECONNREFUSED;
    c.looks[2].inspection.has_clock = true;

    judge();
    expect_kinds("tcp-blocked slow");
}

static void mostly_slow_paths_may_be_our_own_link(void **state)
{
    (void)state;
    PICTURE("AA", "AA");
    for (uint32_t i = 0; i < c.look_count; i++) {
        saturate(i, 700);
        c.looks[i].inspection.pings = c.looks[i].inspection.acks;
    }

    judge();
    assert_non_null(strstr(f.at[0].evidence.at[1], "this host's own"));
    expect_kinds("slow");
}

static void two_founders_must_not_be_joined(void **state)
{
    (void)state;
    PICTURE("A.", ".A");
    c.observations[0].product.founders = c.observations[1].product.founders = 1;
    judge();
    assert_non_null(strstr(f.at[0].next, "Do not join"));
    expect_kinds("fragments");
}

static void some_notes_deny_that_all_answer(void **state)
{
    (void)state;
    static const char *const noted[] = {"slow", "member-missing", "restart-loop", "link-flapping", "wrong-key"};
    PICTURE("A");
    for (size_t i = 0; i < sizeof noted / sizeof noted[0]; i++) {
        json_t *incidents = json_pack("[{s:s, s:s}]", "cause", noted[i], "severity", i < 2 ? "note" : "warning");
        const char *headline = diagnosis_headline(&f, incidents);
        assert_string_equal(headline == NULL ? "" : headline, i == 0 ? "" : noted[i]);
        json_decref(incidents);
    }

    findings_observe(&f, FINDING_NOTE, "seed-silent", "nobody answers");
    assert_string_equal(diagnosis_headline(&f, NULL), "seed-silent");
    expect_kinds("seed-silent");
}

static void clusters_with_all_their_servers_must_not_be_joined(void **state)
{
    (void)state;
    PICTURE("A.", ".A");
    for (int i = 0; i < 2; i++) {
        c.observations[i].product.servers = c.observations[i].product.servers_expected = 3;
    }
    judge();
    assert_non_null(strstr(f.at[0].next, "Do not join"));
    expect_kinds("fragments");
}

static void translates(enum product_kind product, const char *ours, const char *theirs)
{
    char *got = dialect_translate(product, ours);
    assert_string_equal(got, theirs);
    free(got);
}

static void remedies_have_the_commands_of_the_product(void **state)
{
    (void)state;
    const char *remedy = "Start the agent. Ask `hearsay why n1`. If it is gone, run `hearsay force-leave 'a. --advertise'`.";
    translates(DIALECT_HEARSAY, remedy, remedy);
    translates(PRODUCT_NOMAD, remedy, "Start the agent. If it is gone, run `nomad server force-leave 'a. --advertise'`.");
    translates(PRODUCT_DSKIT, remedy, "Start the process. If it is gone for good, the others forget it by themselves.");
    translates(PRODUCT_DSKIT, "Open the port, for TCP and UDP.", "Open the port, for TCP.");
    for (enum cause cause = 0; cause < CAUSES; cause++) {
        char *theirs = dialect_translate(PRODUCT_ALERTMANAGER, causes[cause].remedy);
        assert_null(strstr(theirs, "force-leave"));
        assert_null(strstr(theirs, "hearsay status"));
        assert_int_equal(theirs[0] == '\0', causes[cause].remedy[0] == '\0');
        free(theirs);
    }
}

static void who_names_too_many_is_not_believed_to_the_end(void **state)
{
    (void)state;
    struct place place;
    census_init(&c);
    f = (struct findings){.count = 0};
    for (uint32_t i = 0; i <= CENSUS_LOOKS_MAX; i++) {
        struct hearsay_address address = {.bytes = {10, (uint8_t)(i >> 16), (uint8_t)(i >> 8), (uint8_t)i}, .port = 7946, .size = 4};
        assert_true(place_of(&address, &place));
        census_add_look(&c, &place, NULL);
    }
    assert_int_equal(c.look_count, CENSUS_LOOKS_MAX);
    diagnosis_of_cluster(&c, &f);
    expect_kinds("cut");
}

static void who_was_only_pinged_is_not_missed(void **state)
{
    (void)state;
    PICTURE("AAA", "AAA", "-");
    c.looks[2].is_brief = true;
    c.looks[2].inspection.acks = 3;
    c.looks[2].inspection.has_clock = true;
    c.view_count = 2;
    judge();
    expect_kinds("");
}

static void long_lists_are_cut(void **state)
{
    (void)state;
    char list[CENSUS_LIST];
    uint32_t all[12];
    census_init(&c);
    for (uint32_t i = 0; i < 12; i++) {
        char name[300];
        memset(name, 'x', sizeof name);
        snprintf(name + 250, sizeof name - 250, "%u", i);
        all[i] = census_subject(&c, name);
    }
    assert_non_null(strstr(census_list(&c, all, 12, list), " and 4 more"));
    census_free(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cluster_that_agrees_is_healthy),
        cmocka_unit_test(halves_that_hold_each_other_dead_are_a_split_brain),
        cmocka_unit_test(parts_that_do_not_know_each_other_are_fragments),
        cmocka_unit_test(who_answers_us_but_is_dead_to_all_is_buried_alive),
        cmocka_unit_test(who_is_buried_at_a_former_address_is_told_so),
        cmocka_unit_test(who_is_dead_to_some_only_is_lost_one_way),
        cmocka_unit_test(the_dead_whom_some_still_believe_are_told),
        cmocka_unit_test(who_is_dead_to_all_is_down),
        cmocka_unit_test(only_a_proven_cause_gives_a_remedy),
        cmocka_unit_test(suspects_newcomers_and_leavers_are_warnings),
        cmocka_unit_test(silence_behind_an_open_port_is_a_frozen_node),
        cmocka_unit_test(one_name_at_two_addresses_is_a_conflict_of_names),
        cmocka_unit_test(two_names_at_one_address_are_a_conflict_of_addresses),
        cmocka_unit_test(different_tags_in_one_incarnation_cannot_be),
        cmocka_unit_test(who_is_slow_or_lags_or_denies_much_is_named),
        cmocka_unit_test(who_has_caught_up_at_the_second_reading_does_not_lag),
        cmocka_unit_test(half_a_path_is_named_by_the_half_that_fails),
        cmocka_unit_test(a_reused_address_matters_while_the_old_name_is_believed),
        cmocka_unit_test(clocks_are_held_against_the_middle_of_them),
        cmocka_unit_test(mixes_of_products_and_lack_of_keys_are_told),
        cmocka_unit_test(one_side_that_remembers_is_no_proof_of_a_partition),
        cmocka_unit_test(two_clocks_need_a_third_to_decide),
        cmocka_unit_test(a_far_site_is_only_a_note),
        cmocka_unit_test(the_advice_for_lost_servers_needs_no_leader),
        cmocka_unit_test(a_late_member_is_slow_and_not_blocked),
        cmocka_unit_test(a_saturated_link_is_neither_loss_nor_a_clock),
        cmocka_unit_test(a_slow_majority_is_no_measure),
        cmocka_unit_test(bad_paths_from_outside_may_be_our_own_fault),
        cmocka_unit_test(many_former_names_at_one_address_are_a_loop),
        cmocka_unit_test(consul_keeps_datacenters_apart),
        cmocka_unit_test(another_product_behind_the_seed_is_no_split_brain),
        cmocka_unit_test(a_long_link_does_not_hide_blocked_tcp),
        cmocka_unit_test(a_host_that_accepts_is_not_down_any_more),
        cmocka_unit_test(slow_paths_to_all_members_are_one_finding),
        cmocka_unit_test(consuls_two_pools_must_not_be_joined),
        cmocka_unit_test(a_known_port_leads_to_the_gossip_port),
        cmocka_unit_test(slow_paths_do_not_hide_a_closed_port),
        cmocka_unit_test(mostly_slow_paths_may_be_our_own_link),
        cmocka_unit_test(two_founders_must_not_be_joined),
        cmocka_unit_test(some_notes_deny_that_all_answer),
        cmocka_unit_test(clusters_with_all_their_servers_must_not_be_joined),
        cmocka_unit_test(remedies_have_the_commands_of_the_product),
        cmocka_unit_test(who_names_too_many_is_not_believed_to_the_end),
        cmocka_unit_test(who_was_only_pinged_is_not_missed),
        cmocka_unit_test(long_lists_are_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
