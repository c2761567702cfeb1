/* SPDX-License-Identifier: MIT
 *
 * The progress and the outcome, for people and as JSON. See batch.h.
 */
#include "cli/events/batch.h"

#include "cli/base/plain.h"

#define OUTPUT_LINES 10

static const struct {
    const char *word, *heading;
} states[BATCH_STATES] = {
    [BATCH_DONE] = {"done", "Done"},
    [BATCH_FAILED] = {"failed", "Failed"},
    [BATCH_RUNNING] = {"running", "Still running"},
    [BATCH_UNTOUCHED] = {"untouched", "Not asked (untouched)"},
    [BATCH_IGNORED] = {"ignored", nullptr},
};

static const struct {
    const char *error, *heading;
} reasons[BATCH_REASONS] = {
    [BATCH_HAS_LEFT] = {"it has left the cluster", "Left out, since they have left the cluster"},
    [BATCH_IS_DOWN] = {"it has failed", "Left out, since they are down"},
    [BATCH_LACKS_TAG] = {"its tags do not match", "Left out, since their tags do not match"},
};

void batch_report_add_name(struct text *names, const char *name)
{
    char *tame = plain_tame_copy(bytes_of_string(name));
    text_printf(names, "%s%s", names->size == 0 ? "" : ", ", tame);
    free(tame);
}

static size_t count_planned(const struct batch *b)
{
    return b->count - b->counts[BATCH_IGNORED];
}

/* The reason counts only for hosts that are ignored. */
static void print_hosts(FILE *out, const struct batch *b, enum batch_state state, enum batch_reason reason)
{
    struct text names = {0};
    for (size_t i = 0; i < b->count; i++) {
        if (b->hosts[i].state == state && (state != BATCH_IGNORED || b->hosts[i].reason == reason)) {
            batch_report_add_name(&names, b->hosts[i].name);
        }
    }

    if (names.size > 0) {
        fprintf(out, "%s: %s\n", state == BATCH_IGNORED ? reasons[reason].heading : states[state].heading, names.data);
    }
    text_deinit(&names);
}

static void print_ignored(FILE *out, const struct batch *b)
{
    for (enum batch_reason reason = 0; reason < BATCH_REASONS; reason++) {
        print_hosts(out, b, BATCH_IGNORED, reason);
    }
}

static void print_summary(FILE *out, const struct batch *b)
{
    for (enum batch_state state = BATCH_DONE; state < BATCH_IGNORED; state++) {
        print_hosts(out, b, state, BATCH_REASONS);
    }
    print_ignored(out, b);
}

void batch_report_start(const struct batch *b)
{
    if (!command_is_json) {
        print_ignored(stdout, b);
        printf("Query '%s' goes to %zu member%s, %zu at a time\n", b->query->name, count_planned(b), count_planned(b) == 1 ? "" : "s",
               b->size);
        fflush(stdout);
    }
}

/* The length of the escape sequence at `text` if it only sets a colour, and otherwise 0. gcc and grep also erase the rest of the line, and
 * `tput sgr0` also selects ASCII. */
static size_t measure_colour(const char *text)
{
    if (strncmp(text, "\033[", 2) != 0) {
        return strncmp(text, "\033(B", 3) == 0 ? 3 : 0;
    }

    size_t size = 2 + strspn(text + 2, "0123456789;:");
    return text[size] == 'm' || text[size] == 'K' ? size + 1 : 0;
}

static void remove_colours(char *text)
{
    char *end = text;
    while (*text != '\0') {
        size_t size = measure_colour(text);
        if (size == 0) {
            *end++ = *text++;
        }
        text += size;
    }
    *end = '\0';
}

/* The lines are indented, so that none of them can pass for ours. */
static void print_last_lines(FILE *out, const char *output)
{
    char *text = must(strdup(output));
    remove_colours(text);
    plain_tame_lines(text);

    size_t lines = 1;
    for (const char *c = text; *c != '\0'; c++) {
        lines += *c == '\n';
    }
    for (char *rest = text[0] == '\0' ? NULL : text; rest != NULL; lines--) {
        const char *line = strsep(&rest, "\n");
        if (lines <= OUTPUT_LINES) {
            fprintf(out, "    %s\n", line);
        }
    }
    free(text);
}

void batch_report_host(const struct batch *b, const struct batch_host *host)
{
    if (command_is_json && host->state == BATCH_DONE) {
        return;
    }

    FILE *out = command_is_json ? stderr : stdout;
    char *name = plain_tame_copy(bytes_of_string(host->name));
    fprintf(out, "[%zu/%zu] %s ", b->counts[BATCH_DONE] + b->counts[BATCH_FAILED], count_planned(b), name);
    free(name);

    if (host->state == BATCH_DONE) {
        fprintf(out, "done in %.1f s\n", (double)host->took_ms / 1000);
    } else {
        char *failure = plain_tame_copy(bytes_of_string(host->failure));
        fprintf(out, "failed after %.1f s: %s\n", (double)host->took_ms / 1000, failure);
        print_last_lines(out, host->output == NULL ? "" : host->output);
        free(failure);
    }
    fflush(out);
}

static void print_json(const struct batch *b, bool is_success)
{
    struct text hosts = {0};
    for (const struct batch_host *host = b->hosts; host < b->hosts + b->count; host++) {
        bool has_ended = host->state == BATCH_DONE || host->state == BATCH_FAILED;
        const char *error = host->state == BATCH_IGNORED ? reasons[host->reason].error : host->failure;
        json_item(&hosts, FIELDS(field_str("name", host->name), field_str("state", states[host->state].word),
                                 has_ended ? field_fixed("seconds", (double)host->took_ms / 1000, 3) : field_nil("seconds"),
                                 host->exit_code == BATCH_NO_EXIT_CODE ? field_nil("exit_code") : field_int("exit_code", host->exit_code),
                                 field_str_or_nil("error", error), field_str_or_nil("output", host->output)));
    }

    plain_print_json(FIELDS(field_bool("ok", is_success), field_list("hosts", &hosts)), 2);
    text_deinit(&hosts);
}

void batch_report_end(const struct batch *b, bool is_success)
{
    if (command_is_json) {
        print_json(b, is_success);
    } else if (is_success) {
        print_ignored(stdout, b); /* again, since the first lines of a long deploy are out of sight by now */
    } else {
        print_summary(stdout, b);
    }

    if (fflush(stdout) != 0 || ferror(stdout)) {
        print_summary(stderr, b);
    }
}
