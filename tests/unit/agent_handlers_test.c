/* SPDX-License-Identifier: MIT
 *
 * The bounds of event handlers, with real scripts on a loop of the test's own: how many run, how many events wait, whose turn it is, and
 * that whatever is dropped, forgotten or cannot be started is neither leaked nor waited for.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <cmocka.h>

#include "../lib/loop.h"
#include "agent/handlers/backlog_rules.h"
#include "agent/handlers/handlers.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

static uv_loop_t loop;
static struct handlers handlers;
static char folder[64], error[600];
static struct text ran; /* scripts, as they ended */
static unsigned answers;

static void on_run(void *context, const char *script, uint64_t ms)
{
    (void)context;
    (void)ms;
    text_printf(&ran, "%c", script[strlen(script) - 1]);
}

static bool respond(void *context, uint64_t query, struct hearsay_bytes answer, char *problem, size_t size)
{
    (void)context;
    (void)problem;
    (void)size;
    assert_int_equal(query, 77);
    assert_int_equal(answer.size, 3);
    assert_memory_equal(answer.data, "yes", 3);
    answers++;
    return true;
}

static uint64_t judged_item;
static unsigned judgements, approvals;

static void judged(void *context, uint64_t item, enum verdict verdict)
{
    (void)context;
    judged_item = item;
    judgements++;
    approvals += verdict == VERDICT_VALID;
}

static int start(void **state)
{
    (void)state;
    strcpy(folder, "/tmp/hearsay-handlers-XXXXXX");
    assert_non_null(mkdtemp(folder));
    assert_int_equal(uv_loop_init(&loop), 0);
    handlers = (struct handlers){.loop = &loop, .name = "n1", .running_max = 2, .limit_ms = 60000, .on_run = on_run, .respond = respond,
                                 .judged = judged};
    text_clear(&ran);
    answers = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    handlers_close(&handlers);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_int_equal(rmdir(folder), 0);
    text_deinit(&ran);
    return 0;
}

static bool judge(const char *name, const char *payload)
{
    struct hearsay_event event = {.type = HEARSAY_LARGE_EVENT, .name = name, .change = 55, .payload = {(const uint8_t *)payload, strlen(payload)}};
    judgements = approvals = 0;
    return handlers_judge(&handlers, &event);
}

static bool set(const char *const *lines)
{
    struct words words = {0};
    for (; *lines != NULL; lines++) {
        lists_add_word(&words, *lines);
    }
    bool is_set = handlers_set(&handlers, &words, error, sizeof error);
    lists_free_words(&words);
    return is_set;
}

static void tell(const char *name, const char *payload)
{
    struct hearsay_event event = {.type = HEARSAY_USER_EVENT, .name = name, .ltime = 1, .payload = {(const uint8_t *)payload, strlen(payload)}};
    handlers_event(&handlers, &event);
}

/* Runs the loop until as many scripts have ended. */
static void until_ran(size_t count)
{
    for (int i = 0; i < 20000 && ran.size < count; i++) {
        uv_run(&loop, UV_RUN_NOWAIT);
        assert_true(handlers.running <= handlers.running_max);
        usleep(1000);
    }
    assert_int_equal(ran.size, count);
}

static void a_slow_handler_keeps_a_bounded_number_of_events(void **state)
{
    (void)state;
    char pipe[100], line[200];
    snprintf(pipe, sizeof pipe, "%s/pipe", folder);
    assert_int_equal(mkfifo(pipe, 0600), 0);
    snprintf(line, sizeof line, "read x <%s # s", pipe);
    assert_true(set((const char *const[]){line, NULL}));
    for (unsigned i = 0; i < HANDLERS_WAITING + 2000; i++) {
        tell("flood", "");
    }
    assert_int_equal(handlers.running, 1); /* one handler runs one script */
    assert_int_equal(handlers.dropped, 2000 - 1);
    static char large[100000];
    memset(large, 'x', sizeof large - 1);
    assert_true(set((const char *const[]){"user:big=true # b", line, NULL})); /* the other keeps its place and what waits */
    for (unsigned i = 0; i < 200; i++) {
        tell("big", large);
    }
    assert_true(handlers.dropped >= 2000 - 1 + 200 + 200 - 1 - HANDLERS_WAITING_BYTES / sizeof large);
    int fd;
    while ((fd = open(pipe, O_WRONLY | O_NONBLOCK | O_CLOEXEC)) < 0) { /* the script would wait for ever */
        assert_int_equal(errno, ENXIO);
        usleep(1000);
    }
    close(fd);
    assert_int_equal(unlink(pipe), 0);
}

static void handlers_take_turns_and_few_run_at_once(void **state)
{
    (void)state;
    assert_true(set((const char *const[]){"user:go=sleep 0.02 # a", "user:go=sleep 0.02 # b", "user:go=sleep 0.02 # c",
                                          "user:go=sleep 0.02 # d", NULL}));
    for (unsigned i = 0; i < 5; i++) {
        tell("go", "");
    }
    assert_int_equal(handlers.running, 2);
    until_ran(20);
    handlers.running_max = 1; /* beside a script that stalls, any number of others may end */
    text_clear(&ran);
    for (unsigned i = 0; i < 5; i++) {
        tell("go", "");
    }
    until_ran(20);
    for (const char *name = "abcd"; *name != '\0'; name++) { /* nobody is starved: each was served twice before anybody was done */
        unsigned early = 0;
        for (size_t i = 0; i < 12; i++) {
            early += ran.data[i] == *name;
        }
        assert_in_range(early, 2, 4);
    }
    assert_int_equal(handlers.running, 0);
}

static void only_a_good_end_answers_a_query(void **state)
{
    (void)state;
    assert_true(set((const char *const[]){"query:q=printf yes # 1", "query:q=printf yes; exit 1 # 2", "query:q=true # 3", "query:other=printf no # 4",
                                          "user:q=printf no # 5", NULL}));
    handlers_query(&handlers, &(struct hearsay_event){.name = "q", .ltime = 3, .query = 77});
    until_ran(3);
    assert_int_equal(answers, 1);
}

static void a_script_inherits_no_signal_settings_and_leads_a_session(void **state)
{
    (void)state;
    sigset_t blocked, before;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGUSR2);
    sigprocmask(SIG_BLOCK, &blocked, &before);
    void (*on_pipe)(int) = signal(SIGPIPE, SIG_IGN);

    assert_true(set((const char *const[]){"query=[ $(grep -Ec '^Sig(Blk|Ign):.0+$' /proc/self/status) = 2 ] && printf yes",
                                          "query=[ $(cut -d ' ' -f 6 /proc/$$/stat) = $$ ] && printf yes", NULL}));
    handlers_query(&handlers, &(struct hearsay_event){.name = "q", .query = 77});
    until_ran(2);

    signal(SIGPIPE, on_pipe);
    sigprocmask(SIG_SETMASK, &before, NULL);
    assert_int_equal(answers, 2);
}

static void a_wrong_list_changes_nothing(void **state)
{
    (void)state;
    assert_true(set((const char *const[]){"user:x=true # x", NULL}));
    assert_false(set((const char *const[]){"user:y=true # y", "member-jion=true", NULL}));
    assert_non_null(strstr(error, "member-jion..."));
    assert_false(set((const char *const[]){"user:y=", NULL}));
    tell("x", "");
    tell("y", "");
    until_ran(1);
    assert_string_equal(ran.data, "x");
}

static void what_waits_and_runs_is_forgotten_in_the_end(void **state)
{
    (void)state;
    assert_true(set((const char *const[]){"user=sleep 0.05 # 1", "*=sleep 0.05 # 2", NULL}));
    for (unsigned i = 0; i < 10; i++) {
        tell("x", "payload");
    }
    struct hearsay_event event = {.type = HEARSAY_MEMBER_JOIN, .member.name = "m\t\n", .member.address = {.bytes = {127, 0, 0, 1}, .size = 4}};
    handlers_event(&handlers, &event);
    assert_true(set((const char *const[]){NULL})); /* those that run are of no list any more; tear_down() forgets them */
    assert_int_equal(handlers.running, 2);
}

#define WITH_LOOP(test) cmocka_unit_test_setup_teardown(test, start, tear_down)

static void judges_decide_by_their_exit_code(void **state)
{
    (void)state;
    set((const char *const[]){"*=exit 1; # other", "judge=grep -qx good; # a", "judge:release=test $SERF_EVENT = judge; # b", NULL});
    assert_true(judge("release", "good"));
    assert_int_equal(judgements, 0); /* not yet */
    until_ran(2);
    assert_int_equal(judged_item, 55);
    assert_true(judgements == 1 && approvals == 1);
    assert_true(judge("release", "bad")); /* one no is enough */
    until_ran(4);
    assert_true(judgements == 1 && approvals == 0);
    assert_true(judge("blob", "good")); /* the second has nothing to say to that */
    until_ran(5);
    assert_true(judgements == 1 && approvals == 1);
    set((const char *const[]){"judge:release=sleep 100; # c", "*=true", NULL});
    assert_false(judge("blob", "good"));
    handlers.limit_ms = 100; /* who does not answer in time does not approve */
    assert_true(judge("release", "good"));
    until_ran(6);
    assert_true(judgements == 1 && approvals == 0);
    handlers.limit_ms = 60000;
    assert_true(judge("release", "good")); /* it runs when all is closed: nobody is told */
    assert_false(set((const char *const[]){"judges=true", NULL}));
    assert_false(set((const char *const[]){"judge=", NULL}));
}

static char item_result[600];

static void item_judged(const char *id, const char *failure)
{
    snprintf(item_result, sizeof item_result, "%s: %s", id, failure == NULL ? "done" : failure);
}

static void item_handled(const char *id, const char *failure, bool has_handler)
{
    item_judged(id, has_handler ? failure : "no handler");
}

static void items_report_their_result_and_judges_can_be_cancelled(void **state)
{
    struct hearsay_event item = {.type = HEARSAY_ITEM_CHECK, .name = "app", .item = "old", .from = "n2", .path = "/dev/null"};
    (void)state;
    handlers.item_handled = item_handled;
    handlers.item_judged = item_judged;
    set((const char *const[]){"judge=[ $HEARSAY_ITEM_ID = new ] || sleep 100", "item=true", "item=echo one; echo two; exit 3", NULL});
    assert_true(handlers_judge(&handlers, &item) && handlers_judge(&handlers, &item));
    item.item = "new";
    assert_true(handlers_judge(&handlers, &item));
    handlers_cancel_judges(&handlers, "old");
    assert_string_equal(item_result, "");
    until_ran(1);
    assert_string_equal(item_result, "new: done");
    handlers_item(&handlers, &item);
    until_ran(3);
    assert_string_equal(item_result, "new: the handler ended with exit status 3: one | two");
}

static void until_idle(void)
{
    while (handlers.running > 0) {
        loop_turn(&loop);
    }
}

/* Removes the file. */
static void expect_file(const char *path, const char *content, unsigned seed)
{
    char found[4096] = "";
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    found[fread(found, 1, sizeof found - 1, file)] = '\0';
    fclose(file);
    assert_int_equal(unlink(path), 0);
    if (strcmp(found, content) != 0) {
        fail_msg("seed %u: expected\n%s\nbut found\n%s", seed, content, found);
    }
}

static void a_handler_that_is_too_far_behind_is_told_which_events_it_lost(void **state)
{
    (void)state;
    static uint8_t large[HANDLERS_WAITING_BYTES / 4];
    char path[100], line[300];
    snprintf(path, sizeof path, "%s/got", folder);
    snprintf(line, sizeof line, "echo $SERF_EVENT $HEARSAY_EVENT_NUMBER $HEARSAY_EVENT_LAST_NUMBER >>%s", path);
    assert_true(set((const char *const[]){line, NULL}));
    for (uint64_t number = 1; number <= 9; number++) { /* the eighth would fit, but must not come before the gap */
        handlers_event(&handlers, &(struct hearsay_event){.type = HEARSAY_USER_EVENT, .name = "big", .from = "n2", .life = 7, .number = number,
                                                          .last_number = number, .ltime = 1, .payload = {large, number < 8 ? sizeof large : 0}});
        if (number == 8) {
            until_idle();
        }
    }
    until_idle();
    expect_file(path, "user 1\nuser 2\nuser 3\nuser 4\nevents-missed 5 8\nuser 9\n", 0);
}

/* Each type of event has its own handler, and the one for joins is the slowest. */
static void scripts_see_every_history_of_members_in_its_order(void **state)
{
    (void)state;
    static const enum hearsay_event_type types[] = {HEARSAY_MEMBER_JOIN, HEARSAY_MEMBER_UPDATE, HEARSAY_MEMBER_LEAVE, HEARSAY_MEMBER_FAILED};
    char path[100], lines[4][300];
    snprintf(path, sizeof path, "%s/got", folder);
    for (int i = 0; i < 4; i++) {
        snprintf(lines[i], sizeof lines[i], "%s=%swhile read -r name rest; do echo $SERF_EVENT $name; done >>%s", hearsay_event_text(types[i]),
                 i == 0 ? "sleep 0.01; " : "", path);
    }
    assert_true(set((const char *const[]){lines[0], lines[1], lines[2], lines[3], NULL}));
    for (unsigned seed = 1; seed <= (getenv("HEARSAY_LONG") != NULL ? 200u : 8u); seed++) {
        struct text history = {0};
        unsigned chance = seed;
        handlers.running_max = 1 + seed % 4;
        for (int step = 0; step < 16; step++) {
            char name[2] = {(char)('a' + rand_r(&chance) % 3), 0};
            struct hearsay_event event = {.type = types[rand_r(&chance) % 4], .member = {.name = name, .address.size = 4}};
            text_printf(&history, "%s %s\n", hearsay_event_text(event.type), name);
            handlers_event(&handlers, &event);
            if (rand_r(&chance) % 2 == 0) {
                handlers_flush(&handlers);
                uv_run(&loop, UV_RUN_NOWAIT);
            }
        }
        handlers_flush(&handlers);
        until_idle();
        expect_file(path, history.data, seed);
        text_deinit(&history);
    }
}

/* ---- a handler that falls behind, in seconds of made-up time ---- */

struct load {
    unsigned batch;                 /* events at the start */
    unsigned burst, every_s, for_s; /* further ones */
    unsigned first_run_s, run_s;
};

struct lateness {
    unsigned first_s, last_s, seconds; /* 0: never */
};

static struct lateness lateness_under(struct load load)
{
    static unsigned sent_s[10000];
    struct backlog backlog = {0};
    struct lateness late = {0};
    unsigned sent = 0, taken = 0, ends_s = 0;
    uint64_t late_until = 0;

    for (unsigned s = 0; s < 1800; s++) {
        uint64_t now = 1000 * (uint64_t)s;
        unsigned coming = (s == 0 ? load.batch : 0) + (s < load.for_s && s % load.every_s == 0 ? load.burst : 0);
        for (; coming > 0; coming--) {
            sent_s[sent++] = s;
        }

        if (s > 0 && s == ends_s) {
            uint64_t for_ms = backlog_rules_judge(&backlog, now, sent - taken, taken == sent ? 0 : now - 1000 * (uint64_t)sent_s[taken]);
            late_until = for_ms > 0 ? now + for_ms : late_until;
        }
        if (s >= ends_s && taken < sent) {
            ends_s = s + (taken == 0 ? load.first_run_s : load.run_s);
            taken++;
        }

        if (now < late_until) {
            late = (struct lateness){late.seconds == 0 ? s : late.first_s, s, late.seconds + 1};
        }
    }
    return late;
}

static void a_handler_is_late_while_its_queue_keeps_growing(void **state)
{
    (void)state;
    struct lateness steady = lateness_under((struct load){0, 1, 1, 300, 10, 10});
    assert_in_range(steady.first_s, 60, 80);
    assert_in_range(steady.last_s, 300, 350); /* although it needs another 45 minutes */
    assert_int_equal(steady.seconds, steady.last_s - steady.first_s + 1);

    struct lateness bursts = lateness_under((struct load){0, 30, 60, 1800, 5, 5});
    assert_in_range(bursts.first_s, 60, 240);
    assert_int_equal(bursts.seconds, 1800 - bursts.first_s);

    struct lateness long_runs = lateness_under((struct load){0, 1, 20, 1800, 100, 100});
    assert_in_range(long_runs.first_s, 60, 400);
    assert_int_equal(long_runs.seconds, 1800 - long_runs.first_s);
}

static void a_batch_and_a_long_run_make_no_handler_late(void **state)
{
    (void)state;
    static const struct load harmless[] = {
        {500, 0, 1, 0, 3, 3},     /* one batch */
        {0, 5, 1, 45, 3, 3},      /* one that takes a while to send */
        {0, 200, 40, 80, 3, 3},   /* two */
        {300, 1, 5, 1800, 3, 3},  /* a queue that shrinks while events keep coming */
        {0, 1, 5, 1800, 600, 1},  /* a long deploy */
        {0, 1, 1, 1800, 1800, 1}, /* a hang */
        {0, 50, 200, 1800, 3, 3}, /* batches that are done in time */
    };

    for (size_t i = 0; i < sizeof harmless / sizeof harmless[0]; i++) {
        assert_int_equal(lateness_under(harmless[i]).seconds, 0);
    }
}

static void an_old_batch_hides_no_growth(void **state)
{
    (void)state;
    struct backlog backlog = {0};
    uint64_t now = 0;
    for (uint32_t waiting = 1000; waiting > 100; waiting -= 20) {
        now += 20000;
        assert_int_equal(backlog_rules_judge(&backlog, now, waiting, now), 0);
    }

    uint32_t waiting = 100;
    while (backlog_rules_judge(&backlog, now, waiting, now) == 0) {
        now += 20000;
        waiting += 5;
    }
    assert_in_range(waiting, 100, 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_LOOP(a_slow_handler_keeps_a_bounded_number_of_events),
        WITH_LOOP(a_handler_that_is_too_far_behind_is_told_which_events_it_lost),
        WITH_LOOP(scripts_see_every_history_of_members_in_its_order),
        WITH_LOOP(items_report_their_result_and_judges_can_be_cancelled),
        WITH_LOOP(judges_decide_by_their_exit_code),
        WITH_LOOP(handlers_take_turns_and_few_run_at_once),
        WITH_LOOP(only_a_good_end_answers_a_query),
        WITH_LOOP(a_script_inherits_no_signal_settings_and_leads_a_session),
        WITH_LOOP(a_wrong_list_changes_nothing),
        WITH_LOOP(what_waits_and_runs_is_forgotten_in_the_end),
        cmocka_unit_test(a_handler_is_late_while_its_queue_keeps_growing),
        cmocka_unit_test(a_batch_and_a_long_run_make_no_handler_late),
        cmocka_unit_test(an_old_batch_hides_no_growth),
    };
    signal(SIGPIPE, SIG_IGN); /* as the agent does: a script need not read its input */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
