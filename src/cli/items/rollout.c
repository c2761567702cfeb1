/* SPDX-License-Identifier: MIT
 *
 * See rollout.h. Members that keep no items do not count against success; members that are down do.
 */
#include "cli/items/rollout.h"

#include "cli/clock.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"

#include <hearsay/items.h>
#include <unistd.h>

#define PAUSE_FIRST_US 50000u
#define PAUSE_MAX_US 1000000u
#define PROGRESS_TERMINAL_US 100000u
#define PROGRESS_FILE_US 2000000u
#define LISTED_MAX 50 /* among more members, those that are done are only counted */

void rollout_show_progress(struct rollout *r, const char *what, uint64_t done, uint64_t all)
{
    bool is_terminal = isatty(STDERR_FILENO);
    if (clock_now_us() - r->shown_at >= (is_terminal ? PROGRESS_TERMINAL_US : PROGRESS_FILE_US)) {
        r->shown_at = clock_now_us();
        fprintf(stderr, "%3u %%  %s%s", all == 0 ? 100 : (unsigned)(100 * done / all), what, is_terminal ? "\033[K\r" : "\n");
    }
}

static void clear_progress(void)
{
    fputs(isatty(STDERR_FILENO) ? "\033[K" : "", stderr);
}

bool rollout_ask(struct rollout *r, const char *request, const struct field *fields)
{
    struct hearsay_bytes answer, warning = {NULL, 0};
    if (!client_ask_fields(r->client, request, fields) || !client_next(r->client, &answer, false)) {
        return false;
    }
    (void)ANSWER_READ(answer, INTO_PLAIN("Item", r->id), INTO("Warning", &warning));
    if (warning.size > 0 && !r->has_warned) {
        r->has_warned = true;
        fprintf(stderr, "warning: %.*s\n", (int)warning.size, (const char *)warning.data);
    }
    return true;
}

/* Frees the earlier report. NULL after saying why. */
static struct holders *ask_members(struct rollout *r, struct holders *earlier)
{
    struct hearsay_bytes answer;
    struct holders *report = NULL;
    bool is_answered = client_ask_fields(r->client, "spread", FIELDS(field_str("Name", r->id), field_bool("Items", true))) &&
                       client_next(r->client, &answer, false);
    if (is_answered) {
        report = holders_read(answer, earlier);
        if (report == NULL) {
            command_fail("the agent sent an invalid answer");
        }
    }

    holders_free(earlier);
    return report;
}

/* Members that have not heard of the item yet never will. */
static bool is_overtaken(const struct rollout *r, const struct holders_tally *t)
{
    return t->replaced > 0 && !r->is_earlier;
}

static int judge_rollout(const struct rollout *r, const struct holders *report)
{
    struct holders_tally t = holders_count(report);
    char names[400];
    int result = EXIT_DONE;
    if (report->is_joining) {
        return command_fail("the agent has not joined its cluster yet; it will pass the item on when it has");
    }
    if (is_overtaken(r, &t)) {
        return command_fail("a newer version or a withdrawal has replaced this one; `hearsay items` shows which holds. Run the command on"
                            " one host only");
    }

    if (t.busy > 0) {
        result = command_fail("no progress for %s; the agents go on, and `hearsay spread %.12s` shows how far they are", r->timeout, r->id);
    }
    if (t.refusing > (r->is_earlier ? t.dropped : 0)) {
        result = command_fail("%zu node%s did not take the item", t.refusing, t.refusing == 1 ? "" : "s");
    }
    if (t.broken > 0) {
        holders_names(report, "install-failed", names, sizeof names);
        result = command_fail("the install failed on %s; remove the cause, then run `hearsay items retry %.12s`", names, r->id);
    }
    if (t.failed > 0 && !r->ignores_failed) {
        holders_names(report, "failed", names, sizeof names);
        result =
            command_fail("%s %s down; wait for that to end, see force-leave, or use --ignore-failed", names, t.failed == 1 ? "is" : "are");
    }

    bool is_for_nobody = result == EXIT_DONE && t.kept == 0 && !r->is_earlier;
    return is_for_nobody ? command_fail("no node that keeps items matches --tag; see `hearsay members --tag`") : result;
}

static int conclude(const struct rollout *r, struct holders *report)
{
    clear_progress();
    if (!r->is_earlier || !command_is_json) {
        holders_print(report, command_is_json, report->count <= LISTED_MAX);
    }
    fflush(stdout);
    int result = judge_rollout(r, report);
    holders_free(report);
    return result;
}

/* Several hosts may withdraw one name at once. Only the newest withdrawal spreads, and it does the work of all. */
static bool turn_to_newer_withdrawal(struct rollout *r, const struct holders *report)
{
    char id[HOLDERS_WORD_BYTES] = "";
    struct hearsay_bytes answer;
    bool is_withdrawal = false;
    if (!report->is_withdrawal ||
        !client_ask_fields(r->client, "spread", FIELDS(field_str("Name", report->name), field_bool("Items", true))) ||
        !client_next(r->client, &answer, false)) {
        return false;
    }

    (void)ANSWER_READ(answer, INTO_PLAIN("Item", id), INTO("Withdrawal", &is_withdrawal));
    if (is_withdrawal) {
        memcpy(r->id, id, sizeof r->id);
    }
    return is_withdrawal;
}

static int follow(struct rollout *r)
{
    struct holders_tally last = {0};
    uint64_t progress_at = clock_now_us();
    struct holders *report = NULL;
    r->shown_at = 0;

    for (unsigned pause = PAUSE_FIRST_US;; pause = pause * 3 / 2 < PAUSE_MAX_US ? pause * 3 / 2 : PAUSE_MAX_US) {
        char what[80];
        usleep(pause);
        report = ask_members(r, report);
        if (report == NULL) {
            return EXIT_FAILED;
        }

        struct holders_tally t = holders_count(report);
        progress_at = t.bytes != last.bytes || t.busy != last.busy ? clock_now_us() : progress_at;
        bool is_confirmed = t.unsupported == 0 || t.unsupported == last.unsupported; /* one answer may be lost */
        bool is_over = t.busy == 0 && is_confirmed && !report->is_joining;
        bool is_late = clock_now_us() - progress_at > r->timeout_ms * 1000;
        last = t;

        if (is_overtaken(r, &t) && !is_late && turn_to_newer_withdrawal(r, report)) {
            holders_free(report);
            report = NULL;
            continue;
        }
        if (is_over || is_late || is_overtaken(r, &t)) {
            return conclude(r, report);
        }

        size_t all = t.kept + t.busy + t.refusing + t.broken;
        snprintf(what, sizeof what, "fetched; %zu of %zu nodes are done", t.kept, all);
        rollout_show_progress(r, what, t.bytes, report->size * all);
    }
}

int rollout_follow(struct rollout *r)
{
    clear_progress();
    if (strspn(r->id, "0123456789abcdef") != HEARSAY_ITEM_ID_DIGITS) {
        return command_fail("the agent sent an invalid answer");
    }

    if (!r->is_not_waiting) {
        return follow(r);
    }

    if (!r->is_earlier && command_is_json) {
        plain_print_json(FIELDS(field_str("item", r->id)), 0);
    } else if (!r->is_earlier) {
        puts(r->id);
    }
    return EXIT_DONE;
}
