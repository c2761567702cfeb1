/* SPDX-License-Identifier: MIT
 *
 * hearsay send: gives a file to the agent in chunks, then follows the item until all members have it.
 */
#include "cli/client.h"
#include "cli/clock.h"
#include "cli/command.h"
#include "cli/holders.h"
#include "cli/plain.h"
#include "cli/value.h"
#include "common/rpc/fields.h"
#include "common/rpc/json.h"

#include <errno.h>
#include <hearsay/items_uv.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK_BYTES 262144
#define DISK_WAIT_MS 600000
#define PAUSE_FIRST_US 50000u
#define PAUSE_MAX_US 1000000u
#define PROGRESS_TERMINAL_US 100000u
#define PROGRESS_FILE_US 2000000u

static const char *name, *timeout = "1m", *format = "text";
static bool is_not_waiting;

struct sending {
    struct client client;
    const char *path;
    FILE *file;
    uint64_t size, timeout_ms, shown_at;
    char id[HEARSAY_ITEM_ID_DIGITS + 1];
    bool is_json;
};

/* A terminal gets one line that changes. */
static void show_progress(struct sending *s, const char *what, uint64_t done, uint64_t all)
{
    bool is_terminal = isatty(STDERR_FILENO);
    if (clock_now_us() - s->shown_at >= (is_terminal ? PROGRESS_TERMINAL_US : PROGRESS_FILE_US)) {
        s->shown_at = clock_now_us();
        fprintf(stderr, "%3u %%  %s%s", all == 0 ? 100 : (unsigned)(100 * done / all), what, is_terminal ? "\033[K\r" : "\n");
    }
}

static void clear_progress(void)
{
    fputs(isatty(STDERR_FILENO) ? "\033[K" : "", stderr);
}

/* ---- the file ---- */

/* The agent needs the size first, so a pipe goes through a temporary file. */
static FILE *copy_of_pipe(FILE *pipe)
{
    char bytes[65536];
    FILE *copy = tmpfile();
    for (size_t size;
         copy != NULL && !ferror(copy) && ftello(copy) <= HEARSAY_ITEM_MAX && (size = fread(bytes, 1, sizeof bytes, pipe)) > 0;) {
        fwrite(bytes, 1, size, copy);
    }
    return copy == NULL || ferror(pipe) || ferror(copy) || fseek(copy, 0, SEEK_SET) != 0 ? NULL : copy;
}

static int open_file(struct sending *s)
{
    struct stat status;
    s->file = strcmp(s->path, "-") == 0 ? stdin : fopen(s->path, "rbe");
    if (s->file != NULL && fstat(fileno(s->file), &status) == 0 && (!S_ISREG(status.st_mode) || status.st_size == 0)) {
        s->file = copy_of_pipe(s->file);
    }
    if (s->file == NULL || fstat(fileno(s->file), &status) != 0) {
        return command_fail("cannot read %s: %s%s", s->path, strerror(errno), errno == EISDIR ? "; pack it with tar first" : "");
    }
    s->size = (uint64_t)(status.st_size - ftello(s->file));
    return s->size > HEARSAY_ITEM_MAX ? command_fail("%s is larger than 1 GiB, the limit of an item: split it", s->path) : EXIT_DONE;
}

static int upload(struct sending *s)
{
    static uint8_t chunk[CHUNK_BYTES], request[CHUNK_BYTES + 1024];
    uint64_t offset = 0;
    s->client.wait_ms = DISK_WAIT_MS;
    s->client.unsupported = "this is a Serf agent or an older hearsay agent, which cannot send files";
    do { /* the first chunk is empty, so that an agent can refuse at once */
        size_t size = s->shown_at == 0 ? 0 : s->size - offset < CHUNK_BYTES ? (size_t)(s->size - offset) : CHUNK_BYTES;
        struct writer w = writer_of(request, sizeof request);
        struct hearsay_bytes answer, id = {NULL, 0};
        if (fread(chunk, 1, size, s->file) != size) {
            return command_fail("cannot read %s: %s", s->path, ferror(s->file) ? strerror(errno) : "it became shorter meanwhile");
        }
        fields_write(&w, FIELDS(field_str("Name", name), field_uint("Size", s->size), field_uint("Offset", offset),
                                field_bin("Data", bytes_of(chunk, size))));
        if (!client_ask(&s->client, "item-send", writer_bytes(&w)) || !client_next(&s->client, &answer, false)) {
            return EXIT_FAILED;
        }
        struct reader r = reader_of(answer);
        (void)FIELDS_READ(&r, INTO("Item", &id));
        snprintf(s->id, sizeof s->id, "%.*s", (int)id.size, id.size == 0 ? "" : (const char *)id.data);
        offset += size;
        s->shown_at = s->shown_at == 0 ? clock_now_us() : s->shown_at;
        show_progress(s, "copied to the agent", offset, s->size);
    } while (offset < s->size);
    clear_progress();
    return strspn(s->id, "0123456789abcdef") == HEARSAY_ITEM_ID_DIGITS ? EXIT_DONE : command_fail("the agent sent an invalid answer");
}

/* ---- the members ---- */

/* Frees the earlier report. NULL after saying why. */
static json_t *ask_members(struct sending *s, json_t *earlier)
{
    uint8_t request[128];
    struct writer w = writer_of(request, sizeof request);
    struct hearsay_bytes answer;
    json_t *report = NULL;
    fields_write(&w, FIELDS(field_str("Name", s->id), field_bool("Items", true)));
    if (client_ask(&s->client, "spread", writer_bytes(&w)) && client_next(&s->client, &answer, false) &&
        (report = holders_read(answer, earlier)) == NULL) {
        command_fail("the agent sent an invalid answer");
    }
    json_decref(earlier);
    return report;
}

static int conclude(const struct sending *s, json_t *report)
{
    struct holders_tally t = holders_count(report);
    clear_progress();
    holders_print(report, s->is_json, false);
    json_decref(report);
    fflush(stdout);
    if (t.busy > 0) {
        return command_fail("no progress for %s; the agents go on, and `hearsay spread %.12s` shows how far they are", timeout, s->id);
    }
    return t.refusing > 0 ? command_fail("%zu node%s did not take the item", t.refusing, t.refusing == 1 ? "" : "s") : EXIT_DONE;
}

static int follow(struct sending *s)
{
    struct holders_tally last = {0};
    uint64_t progress_at = clock_now_us();
    json_t *report = NULL;
    s->shown_at = 0;
    for (unsigned pause = PAUSE_FIRST_US;; pause = pause * 3 / 2 < PAUSE_MAX_US ? pause * 3 / 2 : PAUSE_MAX_US) {
        char what[80];
        usleep(pause);
        if ((report = ask_members(s, report)) == NULL) {
            return EXIT_FAILED;
        }
        struct holders_tally t = holders_count(report);
        progress_at = t.bytes != last.bytes || t.busy != last.busy ? clock_now_us() : progress_at;
        bool is_confirmed = t.unsupported == 0 || t.unsupported == last.unsupported; /* one answer may be lost */
        if ((t.busy == 0 && is_confirmed) || clock_now_us() - progress_at > s->timeout_ms * 1000) {
            return conclude(s, report);
        }
        snprintf(what, sizeof what, "fetched; %zu of %zu nodes have it", t.kept, t.kept + t.busy + t.refusing);
        show_progress(s, what, t.bytes, s->size * (t.kept + t.busy));
        last = t;
    }
}

static void print_id(const struct sending *s)
{
    struct text json = {0};
    json_open(&json, NULL);
    json_key(&json, "item", " ");
    text_json_c(&json, s->id);
    text_puts(&json, "}");
    puts(s->is_json ? json.data : s->id);
    text_deinit(&json);
}

static int run_send(int count, char **arguments)
{
    struct sending s = {.path = arguments[0]};
    (void)count;
    if (!command_format(format, &s.is_json) || !value_span("timeout", timeout, &s.timeout_ms)) {
        return EXIT_USAGE;
    }
    if (name == NULL && strcmp(s.path, "-") == 0) {
        command_misused("standard input has no name: give one with --name");
        return EXIT_USAGE;
    }
    if (open_file(&s) != EXIT_DONE) {
        return EXIT_FAILED;
    }
    name = name != NULL ? name : basename(s.path);
    if (!hearsay_item_name_is_valid(name)) {
        command_misused("%s: choose another with --name", hearsay_err_text(HEARSAY_ERR_ITEM_NAME));
        return EXIT_USAGE;
    }
    if (!client_open(&s.client)) {
        return EXIT_FAILED;
    }
    int result = upload(&s);
    if (result == EXIT_DONE && is_not_waiting) {
        print_id(&s);
    } else if (result == EXIT_DONE) {
        result = follow(&s);
    }
    client_close(&s.client);
    return result;
}

static const struct flag flags[] = {
    {"name", FLAG_TEXT, &name, "NAME", "name of the file on the other nodes (default: its name here)"},
    {"no-wait", FLAG_SWITCH, &is_not_waiting, NULL, "print the item's id as soon as the agent has it, and end"},
    {"timeout", FLAG_TEXT, &timeout, "TIME", "stop waiting after this long without progress (default 1m)"},
    {"format", FLAG_TEXT, &format, "text|json", "how to print (default text)"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_send = {
    .name = "send",
    .summary = "send a file of up to 1 GiB to all nodes",
    .usage = "send [flags] FILE",
    .text =
        "  Sends FILE (- is standard input) to every agent that has --items-dir, and shows the progress until all have it. It replaces an\n"
        "  earlier item of the same name. Exit code 1 if a node rejects it or cannot store it.\n\n"
        "    hearsay send build/app.tar --name app.tar\n",
    .flags = flags,
    .least = 1,
    .most = 1,
    .flags_anywhere = true,
    .run = run_send,
};
