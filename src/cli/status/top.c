/* SPDX-License-Identifier: MIT
 *
 * hearsay top: the members as one agent sees them, anew every second, in a terminal; with --once a single time, for scripts, and as JSON for
 * programs. Plain ANSI sequences and termios; the terminal is put back as it was however this ends.
 */
#include "cli/base/client.h"
#include "cli/clock.h"
#include "cli/base/columns.h"
#include "cli/base/command.h"
#include "cli/status/overview.h"
#include "cli/base/plain.h"
#include "cli/status/problem_text.h"
#include "cli/why/timeline.h"
#include "cli/base/wrap.h"
#include "common/explain/line.h"
#include "common/explain/story.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#define REFRESH_MS 1000
#define PROBLEMS_SHOWN 4
#define SENTENCE_LINES_MAX 3
#define ONCE_TRIES 15
#define ONCE_MEMBERS_PER_TRY 200 /* one more try for so many, whose answers need several rounds of reminders */
#define ONCE_EVERY_MS 100
#define LINE_MAX_BYTES 4096

static bool is_once;
static const char *sort_word = "status", *filter_word = "";

struct top {
    struct client *client;
    struct overview now;
    struct overview before; /* only its figures: rates are differences */
    bool has_before, is_terminal, is_typing, is_quitting, is_asked;
    enum overview_order order;
    char filter[128];
    size_t first;             /* row at the top of the screen */
    long page;                /* rows that fit on it */
    int width, height, lines; /* width: 0 in a pipe, which gets every line whole; lines: of the screen so far */
    bool is_lost;             /* the agent does not answer, so the figures are old */
    uint64_t answered_at;
    struct text screen; /* of this turn: written at once, so that nothing flickers */
};

static struct termios original;
static volatile sig_atomic_t was_ended;

/* ---- the picture ---------------------------------------------------------------------------------------------------------------- */

/* One line, cut to the width of the terminal, in this style. */
__attribute__((format(printf, 3, 4))) static void put_line(struct top *t, const char *style, const char *format, ...)
{
    char text[LINE_MAX_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    size_t size = strlen(text);
    while (size > 0 && text[size - 1] == ' ') {
        size--;
    }
    text[size] = '\0';
    bool is_cut = t->width > 0 && columns_width(text) > t->width;
    size = is_cut ? columns_cut(text, t->width - 1) : size;

    /* Erasing the rest of a full line would take its last character. */
    const char *end = !t->is_terminal ? "" : columns_width(text) >= t->width ? "\033[0m\r" : "\033[0m\033[K\r";
    style = t->is_lost && t->lines > 0 ? "\033[2m" : style;
    t->lines++;
    text_printf(&t->screen, "%s%.*s%s%s\n", t->is_terminal ? style : "", (int)size, text, is_cut ? "…" : "", end);
}

static bool has_spare_lines(const struct top *t)
{
    return t->width > 0 && t->lines + 10 < t->height;
}

/* A sentence of the head. It takes further lines as long as they leave room for the members. */
static void put_sentence(struct top *t, const char *style, const char *text)
{
    struct text lines = {0};
    wrap_text(&lines, text, (struct wrap){.width = t->width, .indent = 2, .keeps_clauses = true});
    if (has_spare_lines(t) && wrap_count_lines(&lines) <= SENTENCE_LINES_MAX) {
        for (const char *line = lines.data; *line != '\0'; line += strcspn(line, "\n") + 1) {
            put_line(t, style, "%.*s", (int)strcspn(line, "\n"), line);
        }
    } else {
        put_line(t, style, "%s", text);
    }
    text_deinit(&lines);
}

/* Two groups of figures, side by side if they fit. */
static void put_pair(struct top *t, const char *left, const char *right)
{
    if (has_spare_lines(t) && columns_width(left) + 3 + columns_width(right) > t->width) {
        put_line(t, "", "%s", left);
        put_line(t, "", "%s", right);
    } else {
        put_line(t, "", "%s   %s", left, right);
    }
}

static double rate(const struct top *t, uint64_t now, uint64_t before)
{
    uint64_t ms = t->now.now_ms - t->before.now_ms;
    return t->has_before && t->now.now_ms > t->before.now_ms && now >= before ? (double)(now - before) * 1000 / (double)ms : 0;
}

static size_t count_of(const struct overview *o, const char *status)
{
    size_t count = 0;
    for (size_t i = 0; i < o->count; i++) {
        count += strcmp(o->members[i].status, status) == 0;
    }
    return count;
}

/* How the newest event went round, or nothing. */
static void put_spread(struct top *t, const struct overview_spread *s)
{
    char text[LINE_MAX_BYTES], ago[16], half[48] = "", silent[48] = "";
    if (s->name == NULL) {
        put_line(t, "", "%s", "");
        return;
    }
    columns_age(ago, s->ago_ms);
    if (s->heard * 2 >= s->answered) {
        snprintf(half, sizeof half, "half after %.1f ms, ", (double)s->half_us / 1000);
    }
    if (s->members > s->answered) {
        snprintf(silent, sizeof silent, ", %llu did not answer", (unsigned long long)(s->members - s->answered));
    }
    snprintf(text, sizeof text, "event %.*s %s ago: received by %llu of %llu%s, %sthe last after %.1f ms, %llu hop%s",
             (int)columns_cut(s->name, 60), s->name, ago, (unsigned long long)s->heard, (unsigned long long)s->answered, silent, half,
             (double)s->last_us / 1000, (unsigned long long)s->hops, s->hops == 1 ? "" : "s");
    put_sentence(t, "", text);
}

/* Returns the style. */
static const char *say_problem(struct line *line, const json_t *answer, const json_t *p)
{
    char text[PROBLEM_TEXT], age[16];
    if (json_object_get(p, "cause") != NULL) {
        line_say(line, "%s %s, %s: %s", PROBLEM_FIELD(p, "severity"), PROBLEM_FIELD(p, "cause"), problem_age(answer, p, "since_ms", age),
                 PROBLEM_FIELD(p, "text"));
    } else if (json_object_get(p, "id") == NULL) {
        line_say(line, "%s", problem_silence(answer, p, text));
    } else {
        line_say(line, "%s %s, %s (%s): %s", PROBLEM_FIELD(p, "severity"), PROBLEM_FIELD(p, "id"), problem_age(answer, p, "since_ms", age),
                 problem_nodes(p, text), PROBLEM_FIELD(p, "text"));
    }
    return strcmp(PROBLEM_FIELD(p, "severity"), "critical") == 0 ? "\033[31m" : "\033[33m";
}

/* The ids of the problems that incidents explain, each once. Scripts look for them. */
static void say_symptoms(struct line *line, const json_t *problems)
{
    json_t *said = must(json_object());
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *p = json_array_get(problems, i);
        const char *id = PROBLEM_FIELD(p, "id");
        if (json_object_get(p, "incident") != NULL && json_object_get(said, id) == NULL) {
            line_say(line, "%s%s", json_object_size(said) == 0 ? " | symptoms: " : ", ", id);
            json_object_set_new_nocheck(said, id, json_null());
        }
    }
    json_decref(said);
}

/* Scripts count the lines of the head, so they get all problems in the first. */
static void put_health(struct top *t)
{
    const struct overview *o = &t->now;
    char text[LINE_MAX_BYTES], age[16];
    struct line line = line_of(text, sizeof text);
    json_t *troubles = problem_statements(o->problems, PROBLEMS_UNEXPLAINED);
    size_t count = problem_count(o->problems), rows = json_array_size(troubles);
    if (t->is_lost) {
        line_say(&line, "the agent does not answer; last answer %s ago", columns_age(age, (clock_now_us() - t->answered_at) / 1000));
    } else if (count > 0) {
        line_say(&line, "%zu problem%s, see `hearsay status`", count, count == 1 ? "" : "s");
    } else {
        line_say(&line, o->health > 0 ? "score %llu" : "healthy", (unsigned long long)o->health);
    }
    for (size_t i = 0; t->width == 0 && i < rows; i++) {
        line_say(&line, " | ");
        (void)say_problem(&line, o->problems, json_array_get(troubles, i));
    }
    if (t->width == 0) {
        say_symptoms(&line, json_object_get(o->problems, "problems"));
    }
    put_line(t, t->is_lost ? "\033[1;31m" : "\033[1m", "%s  hearsay %s  %s", o->name, o->version, text);
    for (size_t i = 0; i < rows && (i < PROBLEMS_SHOWN || is_once) && has_spare_lines(t); i++) {
        line = line_of(text, sizeof text);
        const char *style = say_problem(&line, o->problems, json_array_get(troubles, i));
        put_sentence(t, style, text);
    }
    json_decref(troubles);
}

static void put_head(struct top *t)
{
    const struct overview *o = &t->now;
    char left[256], right[256] = "store off";
    put_health(t);

    snprintf(left, sizeof left, "members %zu: %zu alive, %zu suspect, %zu failed, %zu left", o->count, count_of(o, "alive"),
             count_of(o, "suspect"), count_of(o, "failed"), count_of(o, "left"));
    if (o->has_store) {
        snprintf(right, sizeof right, "store %llu %s, %llu bytes", (unsigned long long)o->entries, o->entries == 1 ? "entry" : "entries",
                 (unsigned long long)o->store_bytes);
    }
    put_pair(t, left, right);

    if (t->has_before) {
        snprintf(left, sizeof left, "packets/s %.1f in, %.1f out   bytes/s %.0f in, %.0f out", rate(t, o->packets_in, t->before.packets_in),
                 rate(t, o->packets_out, t->before.packets_out), rate(t, o->bytes_in, t->before.bytes_in),
                 rate(t, o->bytes_out, t->before.bytes_out));
    } else {
        snprintf(left, sizeof left, "packets %llu in, %llu out   bytes %llu in, %llu out", (unsigned long long)o->packets_in,
                 (unsigned long long)o->packets_out, (unsigned long long)o->bytes_in, (unsigned long long)o->bytes_out);
    }
    snprintf(right, sizeof right, "rumours waiting %llu   probes %llu, %llu failed", (unsigned long long)o->waiting,
             (unsigned long long)o->probes, (unsigned long long)o->probes_failed);
    put_pair(t, left, right);

    put_spread(t, &o->spread);
}

static const char *style_of(const char *status)
{
    return strcmp(status, "failed") == 0                                        ? "\033[31m"
           : strcmp(status, "suspect") == 0 || strcmp(status, "leaving") == 0   ? "\033[33m"
           : strcmp(status, "left") == 0                                        ? "\033[2m"
                                                                                : "";
}

struct widths {
    int name, address, event; /* address: 0 if there is no room for it */
    bool is_brief;
};

#define EVENT_SIZE 400

/* Why a member has its status, in a few words. Other columns show the status and its age. */
static const char *brief_cause(const struct story_record *r)
{
    static const struct {
        const char *event, *reason, *words; /* reason NULL = any other */
    } causes[] = {
        {"member-failed", "process-gone", "process gone"},
        {"member-failed", "host-unreachable", "host silent"},
        {"member-failed", "name-reclaimed", "name taken"},
        {"member-failed", "declared-dead", "declared dead"},
        {"member-failed", "push-pull", "declared dead"},
        {"member-failed", NULL, "no answer"},
        {"member-learned", "goodbye", "announced"},
        {"member-learned", NULL, "declared dead"},
        {"member-suspect", "probe-failed", "probe failed"},
        {"member-suspect", "name-reclaimed", "name claimed"},
        {"member-suspect", NULL, "reported"},
        {"member-alive", "answered", "answered"},
        {"member-alive", NULL, "refuted"},
        {"member-leave", "leave-intent", "removed"},
        {"member-leave", NULL, "announced"},
        {"member-join", "self", "started"},
        {"member-join", NULL, "joined"},
        {"member-update", NULL, "updated"},
    };
    for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++) {
        if (strcmp(r->event, causes[i].event) == 0 && (causes[i].reason == NULL || strcmp(r->reason, causes[i].reason) == 0)) {
            return causes[i].words;
        }
    }
    return r->event;
}

/* The last event about a member, with its cause when there is something to worry about: a sentence of `hearsay why` with its age in the
 * middle. */
static void say_event(const struct overview_member *m, bool is_brief, char out[EVENT_SIZE])
{
    char ago[16];
    if (m->event == NULL) {
        snprintf(out, EVENT_SIZE, "-");
        return;
    }
    struct story_record record = m->evidence != NULL ? *m->evidence : (struct story_record){.at_ms = 0};
    snprintf(record.event, sizeof record.event, "%s", m->event);
    snprintf(record.reason, sizeof record.reason, "%s", m->reason == NULL ? "" : m->reason);
    snprintf(record.accuser, sizeof record.accuser, "%s", m->accuser == NULL ? "" : m->accuser);
    if (is_brief) {
        snprintf(out, EVENT_SIZE, "%s", brief_cause(&record));
        return;
    }

    struct text text = {0};
    timeline_sentence(&text, &record);
    columns_age(ago, m->ago_ms);
    size_t head = strcspn(text.data, ":");
    bool is_quiet = strcmp(m->event, "member-join") == 0 || strcmp(m->event, "member-alive") == 0;
    snprintf(out, EVENT_SIZE, "%.*s %s ago%s", (int)head, text.data, ago, is_quiet ? "" : text.data + head);
    text_deinit(&text);
    plain_tame(out);
}

/* Padded by columns, since printf counts bytes. */
static int padding(const char *text, int width)
{
    int columns = columns_width(text);
    return columns < width ? width - columns : 0;
}

enum cell { CELL_NAME, CELL_STATUS, CELL_HEALTH, CELL_RTT, CELL_SINCE, CELL_ADDRESS, CELL_EVENT, CELL_TAGS };

static void put_row(struct top *t, const char *style, const struct widths *w, const char *const *cells)
{
    struct text row = {0};
    const char *name = cells[CELL_NAME], *address = cells[CELL_ADDRESS], *event = cells[CELL_EVENT];
    text_printf(&row, "%.*s%*s", (int)columns_cut(name, w->name), name, padding(name, w->name), "");
    text_printf(&row, w->is_brief ? "  %-7s %6s %9s %5s  " : "  %-8s  %6s  %11s  %6s  ", cells[CELL_STATUS], cells[CELL_HEALTH],
                cells[CELL_RTT], cells[CELL_SINCE]);
    if (w->address > 0) {
        text_printf(&row, "%s%*s  ", address, padding(address, w->address), "");
    }

    put_line(t, style, "%s%s%*s  %s", row.data, event, padding(event, w->event), "", cells[CELL_TAGS]);
    text_deinit(&row);
}

static void put_member(struct top *t, const struct overview_member *m, const struct widths *w)
{
    char rtt[24] = "-", since[16], event[EVENT_SIZE], health[24] = "-";
    columns_age(since, m->since_ms);

    /* Of a member that does not answer, the agent has only the score and the round trip from before. */
    bool answers = m->is_self || strcmp(m->status, "alive") == 0;
    if (answers && m->score != UINT64_MAX) {
        snprintf(health, sizeof health, m->score == 0 ? "ok" : "%llu", (unsigned long long)m->score);
    }
    if (m->is_self) {
        snprintf(rtt, sizeof rtt, "self");
    } else if (answers && m->rtt_us > 0) {
        snprintf(rtt, sizeof rtt, "%.2f ms", (double)m->rtt_us / 1000);
    }

    say_event(m, w->is_brief, event);
    put_row(t, style_of(m->status), w, (const char *[]){m->name, m->status, health, rtt, since, m->address, event, m->tags});
}

static struct widths measure(const struct top *t, bool is_brief)
{
    struct widths w = {.name = 4, .address = 7, .event = 10, .is_brief = is_brief};
    char event[EVENT_SIZE];
    for (size_t i = 0; i < t->now.count; i++) {
        const struct overview_member *m = &t->now.members[i];
        if (overview_matches(m, t->filter)) {
            say_event(m, is_brief, event);
            int name = columns_width(m->name), address = columns_width(m->address), said = columns_width(event);
            w.event = said > w.event ? said : w.event;
            w.name = name > w.name ? name : w.name;
            w.address = address > w.address ? address : w.address;
        }
    }
    w.name = t->is_terminal && w.name > 32 ? 32 : w.name;
    return w;
}

/* A narrow terminal first loses the sentences about events, and then the addresses. */
static struct widths choose_widths(const struct top *t)
{
    enum { OTHERS = 53, OTHERS_BRIEF = 42 }; /* the fixed columns, all gaps, and the beginning of the tags */
    struct widths w = measure(t, false);
    if (t->width > 0 && w.name + w.address + w.event + OTHERS > t->width) {
        w = measure(t, true);
        w.address = w.name + w.address + w.event + OTHERS_BRIEF > t->width ? 0 : w.address;
    }
    return w;
}

static void put_members(struct top *t)
{
    struct widths w = choose_widths(t);
    size_t shown = 0, rows = t->is_terminal && t->height > t->lines + 3 ? (size_t)(t->height - t->lines - 3)
                             : t->is_terminal                           ? 1
                                                                        : t->now.count;
    for (size_t i = 0; i < t->now.count; i++) {
        shown += overview_matches(&t->now.members[i], t->filter);
    }
    t->page = (long)rows;
    t->first = shown <= rows ? 0 : t->first > shown - rows ? shown - rows : t->first;
    put_row(t, "\033[7m", &w, (const char *[]){"NAME", "STATUS", "HEALTH", "RTT", "SINCE", "ADDRESS", "LAST EVENT", "TAGS"});
    size_t row = 0, printed = 0;
    for (size_t i = 0; i < t->now.count && printed < rows; i++) {
        const struct overview_member *m = &t->now.members[i];
        if (overview_matches(m, t->filter) && row++ >= t->first) {
            put_member(t, m, &w);
            printed++;
        }
    }
    if (!t->is_terminal) {
        return;
    }
    text_printf(&t->screen, "\033[J\033[%d;1H", t->height);
    char text[LINE_MAX_BYTES];
    if (t->is_typing) {
        snprintf(text, sizeof text, "filter: %s_", t->filter);
    } else {
        const char *orders = t->width >= 110 ? "n name  s status  r rtt  t since  e event  h health" : "n s r t e h sort";
        snprintf(text, sizeof text, "%zu-%zu of %zu by %s%s%s   q quit  / filter  %s  arrows scroll", printed == 0 ? 0 : t->first + 1,
                 t->first + printed, shown, overview_orders[t->order], t->filter[0] != '\0' ? ", with " : "", t->filter, orders);
    }
    text_printf(&t->screen, "\033[2m%.*s\033[0m\033[K", (int)columns_cut(text, t->width > 0 ? t->width - 1 : 0), text);
}

static void show(struct top *t)
{
    struct winsize room = {0};
    text_clear(&t->screen);
    t->lines = 0;
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &room) == 0 && room.ws_col > 0 && room.ws_row > 0;
    if (t->is_terminal) {
        t->width = is_known ? room.ws_col : 80;
        t->height = is_known ? room.ws_row : 24;
        text_puts(&t->screen, "\033[H");
    } else if (is_known) {
        t->width = room.ws_col;
        t->height = INT32_MAX;
    }
    overview_sort(&t->now, t->order);
    put_head(t);
    put_members(t);
    fwrite(t->screen.data, 1, t->screen.size, stdout);
    fflush(stdout);
}

/* ---- asking --------------------------------------------------------------------------------------------------------------------- */

static bool refresh(struct top *t)
{
    struct hearsay_bytes object;
    struct overview fresh;
    if (!client_ask(t->client, "top", bytes_of(NULL, 0)) || !client_next(t->client, &object, false)) {
        return false;
    }
    if (!overview_read(&fresh, object)) {
        return COMMAND_FAIL_FALSE("the agent sent an invalid answer");
    }
    t->has_before = t->is_asked;
    t->is_asked = true;
    t->answered_at = clock_now_us();
    t->before = t->now; /* its texts are freed, its figures stay */
    overview_free(&t->now);
    t->now = fresh;
    return true;
}

/* A single look waits a moment for what the others say. */
static bool refresh_once(struct top *t)
{
    for (size_t i = 0; i < ONCE_TRIES + t->now.count / ONCE_MEMBERS_PER_TRY; i++) {
        if (!refresh(t)) {
            return false;
        }
        t->has_before = false; /* rates over so short a time say nothing */
        if (!t->now.is_asking) {
            return true;
        }
        (void)poll(NULL, 0, ONCE_EVERY_MS);
    }
    return true;
}

/* ---- the terminal --------------------------------------------------------------------------------------------------------------- */

static void on_end(int number)
{
    was_ended = number;
}

static void on_resize(int number)
{
    (void)number; /* it is enough that poll returns */
}

static void restore_terminal(void)
{
    static const char normal[] = "\033[?25h\033[?1049l";
    ssize_t written = write(STDOUT_FILENO, normal, sizeof normal - 1);
    (void)written;
    tcsetattr(STDIN_FILENO, TCSADRAIN, &original);
}

static bool take_terminal(void)
{
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction action = {.sa_handler = on_end};
    if (tcgetattr(STDIN_FILENO, &original) != 0) {
        return false;
    }
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        sigaction(ends[i], &action, NULL);
    }
    action.sa_handler = on_resize;
    sigaction(SIGWINCH, &action, NULL);
    struct termios raw = original;
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    raw.c_cc[VMIN] = 0;
    raw.c_cc[VTIME] = 0;
    tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
    fputs("\033[?1049h\033[?25l\033[2J", stdout);
    return true;
}

static void on_typed(struct top *t, char key)
{
    size_t length = strlen(t->filter);
    if (key == '\r' || key == '\n') {
        t->is_typing = false;
    } else if (key == '\033') {
        t->is_typing = false;
        t->filter[0] = '\0';
    } else if (key == 127 || key == '\b') {
        while (length > 0 && ((unsigned char)t->filter[--length] & 0xc0) == 0x80) {
        }
        t->filter[length] = '\0';
    } else if ((unsigned char)key >= ' ' && length + 1 < sizeof t->filter) {
        t->filter[length] = key;
        t->filter[length + 1] = '\0';
    }
}

static void scroll(struct top *t, long rows)
{
    t->first = rows < 0 && t->first < (size_t)-rows ? 0 : t->first + (size_t)rows; /* put_members bounds it below */
}

static void on_key(struct top *t, char key)
{
    static const char orders[] = "snrteh";
    const char *order = key == '\0' ? NULL : strchr(orders, key);
    if (t->is_typing) {
        on_typed(t, key);
    } else if (key == 'q' || key == 3) {
        t->is_quitting = true;
    } else if (key == '/') {
        t->is_typing = true;
    } else if (key == '\033') {
        t->filter[0] = '\0';
    } else if (key == 'j' || key == 'k') {
        scroll(t, key == 'j' ? 1 : -1);
    } else if (key == ' ' || key == 'b') {
        scroll(t, (key == ' ' ? 1 : -1) * t->page);
    } else if (order != NULL) {
        t->order = (enum overview_order)(order - orders);
        t->first = 0;
    }
}

/* Keys that come as several bytes: the arrows and their pages. */
static void on_keys(struct top *t, const char *keys, size_t size)
{
    for (size_t i = 0; i < size && !t->is_quitting; i++) {
        if (keys[i] == '\033' && i + 2 < size && keys[i + 1] == '[') {
            char kind = keys[i + 2];
            i += kind == '5' || kind == '6' ? 3 : 2;
            if (kind == 'A' || kind == 'B') {
                on_key(t, kind == 'B' ? 'j' : 'k');
            } else if (kind == '5' || kind == '6') {
                on_key(t, kind == '6' ? ' ' : 'b');
            }
        } else {
            on_key(t, keys[i]);
        }
    }
}

static int follow(struct top *t)
{
    uint64_t due = 0;
    t->client->is_mute = true;
    t->client->wait_ms = REFRESH_MS;
    while (was_ended == 0 && !t->is_quitting) {
        uint64_t now = clock_now_ms();
        if (now >= due) {
            due = now + REFRESH_MS;
            t->is_lost = (t->is_lost && !client_reopen(t->client, REFRESH_MS)) || !refresh(t);
        }
        show(t);
        char keys[64];
        struct pollfd p = {.fd = STDIN_FILENO, .events = POLLIN};
        int ready = poll(&p, 1, (int)(due - now));
        ssize_t size = ready > 0 ? read(STDIN_FILENO, keys, sizeof keys) : 0;
        if (ready > 0 && (size < 0 ? errno != EINTR : size == 0)) {
            return EXIT_DONE; /* the terminal is gone */
        }
        on_keys(t, keys, size > 0 ? (size_t)size : 0);
    }
    return EXIT_DONE;
}

static int print_once(struct top *t)
{
    if (!refresh_once(t)) {
        return EXIT_FAILED;
    }
    if (!command_is_json) {
        show(t);
        return EXIT_DONE;
    }
    overview_sort(&t->now, t->order);
    overview_print_json(&t->now, t->filter);
    return EXIT_DONE;
}

static int run(void)
{
    static struct top t;
    while (overview_orders[t.order] != NULL && strcmp(overview_orders[t.order], sort_word) != 0) {
        t.order++;
    }
    if (overview_orders[t.order] == NULL) {
        return COMMAND_USAGE("--sort %s: sort by status, name, rtt, since, event or health", sort_word);
    }
    snprintf(t.filter, sizeof t.filter, "%s", filter_word);
    t.is_terminal = !is_once && !command_is_json;
    if (t.is_terminal && (isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0)) {
        return COMMAND_USAGE("this is not a terminal: use --once or --format json");
    }
    t.client = client_connect();
    int result = EXIT_FAILED;
    if (!t.is_terminal) {
        result = print_once(&t);
    } else if (refresh(&t) && take_terminal()) { /* what goes wrong at once is said on a terminal that was not touched */
        result = follow(&t);
        restore_terminal();
    }
    overview_free(&t.now);
    text_deinit(&t.screen);
    return result;
}

static const struct flag flags[] = {
    {"once", FLAG_SWITCH, &is_once, NULL, "print once; needs no terminal"},
    COMMAND_FORMAT_FLAG("how to print (default text); json prints once"),
    {"sort", FLAG_TEXT, &sort_word, "status|name|rtt|since|event|health", "order of the members (default status, trouble first)"},
    {"filter", FLAG_TEXT, &filter_word, "TEXT", "only members whose name, address, status or tags contain this"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_top = {
    .name = "top",
    .summary = "show all members live: state, round trip and last event",
    .usage = "top [flags]",
    .text = "  Shows this agent and all members, and refreshes every second. Keys: q quits, / filters (Esc clears), n s r t e h sort by name,\n"
            "  status, rtt, since, last event, health; arrows, Space and b scroll. Health is what each member reports about itself: ok, or\n"
            "  Lifeguard's score.\n\n"
            "    hearsay top --sort rtt\n"
            "    hearsay top --once --filter role=db\n"
            "    hearsay top --format json --sort name\n",
    .flags = flags,
    .run_bare = run,
};
