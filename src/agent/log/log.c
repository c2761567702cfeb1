/* SPDX-License-Identifier: MIT
 *
 * See log.h. Control bytes from names and tags are replaced, so that nobody in the cluster can write to our terminals.
 */
#include "agent/log/log.h"

#include "common/escape.h"

#include <stdarg.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LINE_MAX_BYTES 1024
#define CUT_MARK " [cut]"

static struct {
    struct sink sink, errors; /* errors is stderr, unless that is the same file */
    struct text held; /* lines that go out together */
    bool is_holding;
    bool is_journal, is_detached;
    enum log_level level;
    char *lines[LOG_RING]; /* the level as a letter, then the line */
    char *censored[LOG_RING]; /* the same line without its script, or NULL */
    uint64_t count;        /* lines so far; that of number n is at n % LOG_RING */
    void (*copy)(enum log_level level, const char *line);
} journal = {.sink = {.fd = -1}, .errors = {.fd = -1}, .level = LOG_INFO};

static _Thread_local struct text *collected; /* for each line the level as a letter, the text and a NUL */

static const char *const names[LOG_LEVELS] = {"TRACE", "DEBUG", "INFO", "WARN", "ERR"};
static const char *const in_journal[LOG_LEVELS] = {"<7>    ", "<7>    ", "<6>    ", "<4>    ", "<3>    "};

/* systemd names the socket of its journal by device and inode. "<4>" at the start of a line is the line's priority there, as syslog(3) counts
 * them; see sd-daemon(3). */
static bool is_journal(int fd)
{
    const char *stream = getenv("JOURNAL_STREAM");
    char own[48];
    struct stat facts;
    if (stream == NULL || fstat(fd, &facts) != 0) {
        return false;
    }
    snprintf(own, sizeof own, "%llu:%llu", (unsigned long long)facts.st_dev, (unsigned long long)facts.st_ino);
    return strcmp(stream, own) == 0;
}

void log_start(int fd)
{
    sink_init(&journal.sink, fd);
    journal.is_journal = is_journal(fd);
}

void log_detach(void)
{
    struct stat log, errors;
    if (fstat(journal.sink.fd, &log) != 0 || fstat(STDERR_FILENO, &errors) != 0 || log.st_dev != errors.st_dev || log.st_ino != errors.st_ino) {
        sink_init(&journal.errors, STDERR_FILENO);
        sink_detach(&journal.errors);
    }
    sink_detach(&journal.sink);
    journal.is_detached = true;
}

void log_stop(void)
{
    for (unsigned i = 0; i < LOG_RING; i++) {
        free(journal.lines[i]);
        free(journal.censored[i]);
        journal.lines[i] = journal.censored[i] = NULL;
    }
    sink_finish(&journal.sink, 0);
    sink_deinit(&journal.sink);
    sink_finish(&journal.errors, 0);
    sink_deinit(&journal.errors);
}

bool log_parse_level(const char *name, enum log_level *level)
{
    for (unsigned i = 0; i < LOG_LEVELS; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            *level = (enum log_level)i;
            return true;
        }
    }
    return false;
}

void log_set_level(enum log_level level)
{
    journal.level = level;
}

static void put_line(const char *indent, const char *line)
{
    char out[LINE_MAX_BYTES + 16];
    size_t size = (size_t)(stpcpy(stpcpy(stpcpy(out, indent), line), "\n") - out); /* callers cut their lines to LINE_MAX_BYTES */
    if (journal.is_holding) {
        text_put(&journal.held, out, size);
    } else {
        (void)sink_put(&journal.sink, out, size);
    }
}

void log_hold(void)
{
    journal.is_holding = true;
}

void log_release(void)
{
    (void)sink_put(&journal.sink, journal.held.data, journal.held.size);
    text_deinit(&journal.held);
    journal.is_holding = false;
}

/* A list of members brings thousands of lines within one second. */
static const char *time_stamp(void)
{
    static char stamp[40];
    static time_t stamped_at = -1;
    struct tm parts;
    time_t now = time(NULL);
    if (now != stamped_at && localtime_r(&now, &parts) != NULL) {
        strftime(stamp, sizeof stamp, "%Y/%m/%d %H:%M:%S [", &parts);
        stamped_at = now;
    }
    return stamp;
}

void log_put(enum log_level level, const char *format, ...)
{
    char line[LINE_MAX_BYTES];
    line[0] = (char)('0' + level);
    size_t size = collected != NULL ? 1 : (size_t)(stpcpy(stpcpy(stpcpy(line + 1, time_stamp()), names[level]), "] ") - line);
    va_list list;
    va_start(list, format);
    if ((size_t)vsnprintf(line + size, sizeof line - size, format, list) >= sizeof line - size) {
        memcpy(line + sizeof line - sizeof CUT_MARK, CUT_MARK, sizeof CUT_MARK);
    }
    va_end(list);
    if (collected != NULL) {
        text_put(collected, line, strlen(line) + 1);
        return;
    }
    text_tame(line + size, "");
    if (level >= journal.level) {
        put_line(journal.is_journal ? in_journal[level] : "    ", line + 1);
    }
    free(journal.censored[journal.count % LOG_RING]);
    journal.censored[journal.count % LOG_RING] = NULL;
    char **place = &journal.lines[journal.count++ % LOG_RING];
    free(*place);
    *place = strdup(line);
    if (journal.copy != NULL && level >= journal.level) {
        journal.copy(level, line + 1);
    }
}

void log_script(enum log_level level, const char *words, const char *script, const char *output, const char *format, ...)
{
    char rest[LINE_MAX_BYTES];
    va_list list;
    va_start(list, format);
    vsnprintf(rest, sizeof rest, format, list);
    va_end(list);
    text_tame(rest, "");
    log_put(level, "agent: %s '%s'%s%s%s", words, script, rest, output[0] == '\0' ? "" : ": ", output);
    journal.censored[(journal.count - 1) % LOG_RING] = text_format("%s%s] agent: %s '(hidden)'%s", time_stamp(), names[level], words, rest);
}

void log_banner(const char *format, ...)
{
    char line[LINE_MAX_BYTES];
    va_list list;
    va_start(list, format);
    vsnprintf(line, sizeof line, format, list);
    va_end(list);
    text_tame(line, "");
    put_line("", line);
}

void log_dump(const struct text *lines)
{
    if (journal.is_detached) {
        (void)sink_put(journal.errors.fd < 0 ? &journal.sink : &journal.errors, lines->data, lines->size);
    } else {
        fputs(lines->data, stderr);
    }
}

void log_failure(const char *format, ...)
{
    char reason[LINE_MAX_BYTES];
    struct text line = {0};
    va_list list;
    va_start(list, format);
    vsnprintf(reason, sizeof reason, format, list);
    va_end(list);
    text_tame(reason, "\n");
    text_printf(&line, "%sagent: %s\n", is_journal(STDERR_FILENO) ? "<3>" : "", reason);
    log_dump(&line);
    text_deinit(&line);
}

void log_collect(struct text *lines)
{
    collected = lines;
}

void log_replay(struct text *lines)
{
    for (size_t at = 0; at < lines->size; at += strlen(lines->data + at) + 1) {
        log_put((enum log_level)(lines->data[at] - '0'), "%s", lines->data + at + 1);
    }
    text_deinit(lines);
}

const char *log_read(struct log_reader *reader, uint64_t *lost)
{
    uint64_t oldest = journal.count < LOG_RING ? 0 : journal.count - LOG_RING;
    *lost = reader->next > 0 && reader->next < oldest ? oldest - reader->next : 0;
    reader->next = reader->next < oldest ? oldest : reader->next;
    while (reader->next < journal.count) {
        const char *censored = journal.censored[reader->next % LOG_RING], *line = journal.lines[reader->next++ % LOG_RING];
        if (line != NULL && line[0] - '0' >= (int)reader->least) {
            return reader->hides_scripts && censored != NULL ? censored : line + 1;
        }
    }
    return NULL;
}

uint64_t log_count(void)
{
    return journal.count;
}

void log_copy_to(void (*put)(enum log_level level, const char *line))
{
    journal.copy = put;
    for (unsigned i = 0; put != NULL && i < LOG_RING; i++) {
        const char *line = journal.lines[(journal.count + i) % LOG_RING];
        if (line != NULL && line[0] - '0' >= (int)journal.level) {
            put((enum log_level)(line[0] - '0'), line + 1);
        }
    }
}

uint64_t log_dropped(void)
{
    return journal.sink.dropped;
}
