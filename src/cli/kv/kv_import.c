/* SPDX-License-Identifier: MIT
 *
 * hearsay kv import: JSON lines into the store, or the array that `consul kv export` writes.
 */
#include "cli/clock.h"
#include "cli/kv/array.h"
#include "cli/kv/lines.h"
#include "cli/kv/puts.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *copies, *timeout;

struct import {
    struct puts puts;
    const char *name;
    struct lines *in;
    uint64_t total;             /* bytes of the file, 0 = unknown */
    uint64_t services, expired; /* lines left out */
    bool is_backup, is_terminal;
    char wrong[1024];
    uint64_t line;  /* of the present entry, or of what is wrong */
    uint64_t taken; /* entries so far */
};

static void show_progress(const struct import *im, bool is_end)
{
    if (!im->is_terminal) {
        return;
    }
    fputc('\r', stderr);
    if (im->total > 0) {
        unsigned filled = (unsigned)(im->in->taken * 40 / im->total);
        fprintf(stderr, "[%.*s%*s] %3u%%  ", (int)filled, "########################################", 40 - (int)filled, "",
                filled * 100 / 40);
    }
    fprintf(stderr, "%llu %s%s", (unsigned long long)im->puts.done, kv_entries(im->puts.done), is_end ? "\n" : "");
}

static void show_copies(void *import)
{
    show_progress(import, false);
}

/* `wrong` is what the reader of the entry has returned. */
static bool take_entry(struct import *im, const struct line *line, const char *wrong)
{
    bool is_fine = wrong == NULL;
    if (!is_fine) {
        snprintf(im->wrong, sizeof im->wrong, "%s", wrong);
    } else if (bytes_begin_with(line->key, HEARSAY_SERVICE_PREFIX)) { /* services write these themselves */
        im->services++;
    } else if (line->is_expired) {
        im->expired++;
    } else if (line->key.size > 0) {
        is_fine = puts_add(&im->puts, im->line, line->key, &line->value, line->ttl_ms);
    }

    if (is_fine && ++im->taken % 1000 == 0) {
        show_progress(im, false);
    }
    return is_fine;
}

static bool take_line(struct import *im, const char *text, size_t size)
{
    struct line line;
    json_t *object;
    im->line = im->in->number;

    const char *wrong = line_parse(&line, &object, text, size, im->is_backup);
    bool is_fine = take_entry(im, &line, wrong);
    json_decref(object);
    return is_fine;
}

static bool take_array(struct import *im, const char *text, size_t size)
{
    struct array array;
    array_open(&array, im->in, text, size);

    bool is_fine = true;
    for (json_t *object; is_fine && (object = array_next(&array)) != nullptr; json_decref(object)) {
        struct line line;
        const char *wrong = line_read(&line, object, clock_unix_ms());
        im->line = array.line;
        is_fine = take_entry(im, &line, wrong);
    }

    if (array.problem != nullptr) {
        im->line = array.line;
        is_fine = take_entry(im, nullptr, array.problem);
    }
    array_close(&array);
    return is_fine;
}

static void read_lines(struct import *im)
{
    char *text;
    size_t size;
    bool is_fine = true;
    while (is_fine && lines_next(im->in, &text, &size)) {
        is_fine = array_begins(text, size) ? take_array(im, text, size) : take_line(im, text, size);
    }

    if (is_fine && im->in->problem != NULL) {
        im->line = im->in->number;
        snprintf(im->wrong, sizeof im->wrong, "%s", im->in->problem);
    }
}

static const char *entries_were(uint64_t count)
{
    return count == 1 ? "entry was" : "entries were";
}

/* What went wrong first, and how much was put nevertheless. */
static int conclude(struct import *im, bool is_fine)
{
    unsigned long long done = im->puts.done;
    if (im->puts.shown_at != 0 && (!is_fine || im->wrong[0] != '\0')) {
        fputc('\n', stderr);
    }
    if (strcmp(im->puts.wrong, "Unsupported command") == 0) {
        return command_fail(KV_UNSUPPORTED);
    }
    if (im->puts.is_broken && im->puts.wrong[0] == '\0') {
        return done == 0 ? EXIT_FAILED : command_fail("%s: %llu %s put before that", im->name, done, entries_were(done));
    }
    if (!is_fine || im->wrong[0] != '\0') {
        bool is_agent = im->puts.wrong[0] != '\0';
        return command_fail("%s, line %llu: %s; %llu %s put before", im->name,
                            (unsigned long long)(is_agent ? im->puts.wrong_line : im->line), is_agent ? im->puts.wrong : im->wrong, done,
                            entries_were(done));
    }
    show_progress(im, true);
    if (im->services > 0) {
        fprintf(stderr, "%llu %s of services %s left out: agents write those of their own services\n", (unsigned long long)im->services,
                kv_entries(im->services), im->services == 1 ? "was" : "were");
    }
    if (im->expired > 0) {
        fprintf(stderr, "%llu %s left out\n", (unsigned long long)im->expired,
                im->expired == 1 ? "entry has expired since and was" : "entries have expired since and were");
    }
    printf("%llu %s %s\n", done, kv_entries(done), im->is_backup ? "restored" : "imported");
    return EXIT_DONE;
}

int kv_import(struct lines *in, const char *name, bool is_backup, const struct puts_goal *goal)
{
    static struct import im;
    struct stat facts;
    im = (struct import){.name = name, .in = in, .is_backup = is_backup};
    im.total = fstat(in->fd, &facts) == 0 && S_ISREG(facts.st_mode) ? (uint64_t)facts.st_size : 0;
    im.is_terminal = isatty(STDERR_FILENO) != 0 && isatty(in->fd) == 0;
    if (!puts_begin(&im.puts, *goal)) {
        return EXIT_FAILED;
    }
    im.puts.show_progress = im.is_terminal ? show_copies : NULL;
    im.puts.context = &im;
    read_lines(&im);
    return conclude(&im, puts_end(&im.puts));
}

static int run(int count, char **arguments)
{
    char error[400];
    struct lines in;
    struct puts_goal goal;
    const char *path = count == 0 ? "-" : arguments[0];
    if (!puts_read_goal(&goal, copies, timeout)) {
        return EXIT_FAILED;
    }
    if (!lines_open(&in, path, error, sizeof error)) {
        return command_fail("%s", error);
    }
    int result = kv_import(&in, strcmp(path, "-") == 0 ? "standard input" : path, false, &goal);
    lines_close(&in);
    return result;
}

static const struct flag flags[] = {
    PUTS_COPIES_FLAG(&copies),
    {"timeout", FLAG_TEXT, &timeout, "DURATION", "longest wait of --copies without progress (default 10s)"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_kv_import = {
    .name = "kv import",
    .summary = "put entries from JSON lines or an export of Consul",
    .usage = "kv import [flags] [FILE|-]",
    .text = "  Writes an entry for each line of FILE or standard input: {\"key\":\"…\",\"value\":\"BASE64\",\"ttl_s\":60}, as kv export\n"
            "  prints them. ttl_s is optional; expires_ms, in milliseconds since 1970, takes precedence. Entries of services are left\n"
            "  out. It also reads the array that `consul kv export` writes. The import stops at the first wrong line and names it.\n\n"
            "    hearsay kv import --copies 2 sessions.jsonl\n",
    .flags = flags,
    .most = 1,
    .run = run,
};
