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
    [BATCH_IGNORED] = {"ignored", "Left out, since they are down"},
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

static void print_hosts(const struct batch *b, enum batch_state state)
{
    struct text names = {0};
    for (size_t i = 0; i < b->count; i++) {
        if (b->hosts[i].state == state) {
            batch_report_add_name(&names, b->hosts[i].name);
        }
    }

    if (names.size > 0) {
        printf("%s: %s\n", states[state].heading, names.data);
    }
    text_deinit(&names);
}

void batch_report_start(const struct batch *b)
{
    if (!command_is_json) {
        print_hosts(b, BATCH_IGNORED);
        printf("Query '%s' goes to %zu member%s, %zu at a time\n", b->query->name, count_planned(b), count_planned(b) == 1 ? "" : "s",
               b->size);
        fflush(stdout);
    }
}

/* The lines are indented, so that none of them can pass for ours. */
static void print_last_lines(FILE *out, const char *output)
{
    char *text = must(strdup(output));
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
        json_item(&hosts, FIELDS(field_str("name", host->name), field_str("state", states[host->state].word),
                                 has_ended ? field_fixed("seconds", (double)host->took_ms / 1000, 3) : field_nil("seconds"),
                                 host->exit_code == BATCH_NO_EXIT_CODE ? field_nil("exit_code") : field_int("exit_code", host->exit_code),
                                 field_str_or_nil("error", host->failure), field_str_or_nil("output", host->output)));
    }

    plain_print_json(FIELDS(field_bool("ok", is_success), field_list("hosts", &hosts)), 2);
    text_deinit(&hosts);
}

void batch_report_end(const struct batch *b, bool is_success)
{
    if (command_is_json) {
        print_json(b, is_success);
    } else if (!is_success) {
        for (enum batch_state state = BATCH_DONE; state <= BATCH_UNTOUCHED; state++) {
            print_hosts(b, state);
        }
    }
    fflush(stdout);
}
