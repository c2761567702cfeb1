/* SPDX-License-Identifier: MIT
 *
 * See snapshot.h. The format and the moments of compaction are Serf's (serf/snapshot.go describes them), so that either
 * program can take over the other's file.
 */
#include "agent/storage/snapshot.h"

#include "agent/base/disk.h"
#include "common/input/lines.h"

#include <errno.h>
#include <ctype.h>
#include <fcntl.h>
#include <hearsay/hearsay_uv.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define SNAPSHOT_BYTES_MAX ((size_t)64 << 20)
#define COMPACT_BYTES ((size_t)128 << 10)
#define BYTES_PER_NODE ((size_t)128)
#define SEALED_STEP 4096

/* If the line begins with this word, *rest is what follows. */
static bool begins(char *line, const char *word, char **rest)
{
    bool is_there = strncmp(line, word, strlen(word)) == 0;
    *rest = is_there ? line + strlen(word) : NULL;
    return is_there;
}

static bool parse_clock(const char *text, uint64_t *clock)
{
    char *end;
    uint64_t value = strtoull(text, &end, 10);
    if (!isdigit((unsigned char)text[0]) || *end != '\0' || value == UINT64_MAX) {
        return false;
    }
    *clock = value;
    return true;
}

/* Behind "# sealed: ": the mark of a key in 16 hexadecimal digits, and a count. Who writes other comments is left alone. */
static void replay_sealed(const char *text, struct snapshot_clocks *clocks)
{
    if (strspn(text, "0123456789abcdefABCDEF") == 16 && text[16] == ' ' && parse_clock(text + 17, &clocks->sealed)) {
        clocks->key = strtoull(text, NULL, 16);
    }
}

static bool replay_alive(char *name, struct places *places)
{
    struct hearsay_address address;
    char *space = strrchr(name, ' ');
    if (space == NULL || space == name || space - name > HEARSAY_NAME_MAX || !places_parse(space + 1, &address)) {
        return false;
    }
    *space = '\0';
    places_set(places, name, &address, true, 0);
    return true;
}

/* Blanks at its end are an editor's, unless a member is called so. */
static bool replay_line(char *line, bool rejoins, struct places *places, struct snapshot_clocks *clocks)
{
    char *rest;
    bool is_exact = begins(line, "not-alive: ", &rest) && places_find(places, rest) != NULL;
    for (size_t size = strlen(line); !is_exact && size > 0 && isblank((unsigned char)line[size - 1]); size--) {
        line[size - 1] = '\0';
    }
    if (begins(line, "not-alive: ", &rest)) {
        places_mark_gone(places, rest);
        return strlen(rest) <= HEARSAY_NAME_MAX;
    }
    bool is_leave = strcmp(line, "leave") == 0;
    if (is_leave && !rejoins) {
        places_deinit(places);
        clocks->member = clocks->event = clocks->query = 0;
    } else if (begins(line, "# sealed: ", &rest)) {
        replay_sealed(rest, clocks);
    } else if (begins(line, "# journaled", &rest)) {
        clocks->foreign_event = 0;
    }
    return begins(line, "alive: ", &rest)         ? replay_alive(rest, places)
           : begins(line, "clock: ", &rest)       ? parse_clock(rest, &clocks->member)
           : begins(line, "event-clock: ", &rest) ? parse_clock(rest, &clocks->event) && parse_clock(rest, &clocks->foreign_event)
           : begins(line, "query-clock: ", &rest) ? parse_clock(rest, &clocks->query)
                                                  : is_leave || line[0] == '\0' || line[0] == '#' || begins(line, "coordinate: ", &rest);
}

bool snapshot_replay(const char *data, size_t size, bool rejoins, struct places *places, struct snapshot_clocks *clocks,
                     struct lines_skipped *skipped)
{
    struct lines lines;
    char *line;
    size_t length;
    lines_begin_memory(&lines, data, size);
    while (lines_next(&lines, &line, &length)) {
        if (!lines.has_end || strlen(line) != length || !replay_line(line, rejoins, places, clocks)) {
            lines_skip(&lines);
        }
    }
    bool is_as_written = lines.problem == NULL && !lines.is_edited && !lines.skipped.is_cut;
    *skipped = lines.skipped;
    lines_close(&lines);
    return is_as_written;
}

/* Our lines are not for a file in another encoding or with half a line at its end: it is written anew, or later if the disk is full. */
static bool read_former_life(struct snapshot *s, struct places *places, char *error, size_t size)
{
    char reason[400];
    size_t length;
    char *data = file_read(s->path, SNAPSHOT_BYTES_MAX, &length, error, size);
    if (data == NULL) {
        return false;
    }
    s->written = length;
    s->is_behind = !snapshot_replay(data, length, s->rejoins, places, &s->clocks, &s->skipped);
    free(data);
    if (s->is_behind) {
        (void)snapshot_flush(s, reason, sizeof reason);
    }
    return true;
}

/* An agent that was killed while it started a script lives on in that child for a moment, with the lock and the sockets. */
static bool lock_soon(int fd)
{
    for (int tries = 0; flock(fd, LOCK_EX | LOCK_NB) != 0; tries++) {
        if (errno != EWOULDBLOCK || tries == 50) {
            return false;
        }
        usleep(20000);
    }
    return true;
}

static int open_locked(const char *path, int flags, char *error, size_t size)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | flags, 0644);
    if (fd < 0) {
        snprintf(error, size, "cannot open snapshot %s: %s", path, strerror(errno));
    } else if (!lock_soon(fd)) {
        if (errno == EWOULDBLOCK) {
            snprintf(error, size, "snapshot %s is in use by another agent", path);
        } else {
            snprintf(error, size, "cannot lock snapshot %s: %s; use a file system with locks, such as a local disk", path, strerror(errno));
        }
        close(fd);
        fd = -1;
    }
    return fd;
}

bool snapshot_open(struct snapshot *s, const char *path, bool rejoins, struct places *places, char *error, size_t size)
{
    *s = (struct snapshot){.fd = -1, .rejoins = rejoins, .places = places};
    if (path == NULL) {
        return true;
    }

    struct stat facts;
    if (stat(path, &facts) == 0 && S_ISFIFO(facts.st_mode)) { /* reading it would wait for ever */
        return TEXT_FAIL(error, size, "snapshot %s is a pipe; give a regular file", path);
    }

    s->path = must(strdup(path));
    s->fd = open_locked(path, 0, error, size);
    if (s->fd < 0 || !read_former_life(s, places, error, size)) {
        snapshot_close(s);
        return false;
    }
    return true;
}

void snapshot_close(struct snapshot *s)
{
    if (s->fd >= 0) {
        close(s->fd);
    }
    s->fd = -1;
    free(s->path);
    s->path = NULL;
    text_deinit(&s->pending);
}

static bool is_kept(const struct snapshot *s)
{
    return s->fd >= 0 && !s->has_left;
}

void snapshot_alive(struct snapshot *s, const char *name, const struct hearsay_address *address)
{
    if (is_kept(s) && places_can_write(name)) {
        text_printf(&s->pending, "alive: %s %s\n", name, ADDRESS_TEXT(address));
    }
}

void snapshot_gone(struct snapshot *s, const char *name)
{
    if (is_kept(s) && places_can_write(name)) {
        text_printf(&s->pending, "not-alive: %s\n", name);
    }
}

static void put_clock(struct snapshot *s, const char *word, uint64_t *last, uint64_t now)
{
    if (s->fd >= 0 && now > *last) {
        *last = now;
        text_printf(&s->pending, "%s: %llu\n", word, (unsigned long long)now);
    }
}

static void put_sealed(struct text *out, const struct snapshot_clocks *clocks)
{
    if (clocks->sealed > 0) {
        text_printf(out, "# sealed: %016llx %llu\n", (unsigned long long)clocks->key, (unsigned long long)clocks->sealed);
    }
}

void snapshot_clocks(struct snapshot *s, const struct snapshot_clocks *clocks)
{
    uint64_t before = clocks->key == s->clocks.key ? s->clocks.sealed : 0;
    if (s->fd >= 0 && clocks->sealed > before + before / 16 + SEALED_STEP) { /* a few lines in the life of a key, and 6 % of it lost at most */
        s->clocks.sealed = clocks->sealed;
        s->clocks.key = clocks->key;
        put_sealed(&s->pending, clocks);
    }
    put_clock(s, "clock", &s->clocks.member, clocks->member);
    s->clocks.foreign_event = clocks->event > s->clocks.event ? clocks->event : s->clocks.foreign_event;
    put_clock(s, "event-clock", &s->clocks.event, clocks->event);
    if (s->fd >= 0 && clocks->is_journaled && s->clocks.foreign_event != 0) {
        text_puts(&s->pending, "# journaled\n");
        s->clocks.foreign_event = 0;
    }
    put_clock(s, "query-clock", &s->clocks.query, clocks->query);
}

void snapshot_leave(struct snapshot *s)
{
    if (is_kept(s)) {
        text_puts(&s->pending, "leave\n");
        s->has_left = true;
    }
}

static void put_alive(void *context, void *item)
{
    struct place *place = item;
    if (place->is_alive && places_can_write(place->name)) {
        text_printf(context, "alive: %s %s\n", place->name, ADDRESS_TEXT(&place->address));
    }
}

static void put_all(const struct snapshot *s, struct text *out)
{
    places_visit(s->places, put_alive, out);
    text_printf(out, "clock: %llu\nevent-clock: %llu\nquery-clock: %llu\n", (unsigned long long)s->clocks.member,
                (unsigned long long)s->clocks.event, (unsigned long long)s->clocks.query);
    put_sealed(out, &s->clocks);
    text_puts(out, s->clocks.event != 0 && s->clocks.foreign_event == 0 ? "# journaled\n" : "");
}

static bool is_long(const struct snapshot *s)
{
    return s->written > max_u64(2 * BYTES_PER_NODE * s->places->alive, COMPACT_BYTES);
}

bool snapshot_begin(struct snapshot *s, struct snapshot_write *write)
{
    *write = (struct snapshot_write){.path = s->path, .fd = s->fd, .written = s->written, .is_last = s->has_left};
    write->is_whole = s->is_behind || (is_long(s) && !s->has_left);
    if (s->fd < 0) {
        return false;
    }
    if (!write->is_whole) {
        write->lines = text_take(&s->pending);
        return true;
    }
    text_shrink(&s->pending);
    if (!s->has_left || s->rejoins) { /* else we want to be found by nobody: an empty file says so */
        put_all(s, &write->lines);
    }
    return true;
}

bool snapshot_end(struct snapshot *s, struct snapshot_write *write)
{
    s->fd = write->fd;
    s->written = write->written;
    s->is_behind = !write->is_fine;
    text_deinit(&write->lines);
    return !write->is_whole && (write->is_missing || (s->is_behind && s->has_left) || (write->is_fine && is_long(s) && !s->has_left));
}

bool snapshot_flush(struct snapshot *s, char *error, size_t size)
{
    struct snapshot_write write = {.is_fine = true};
    for (bool is_due = true; is_due && snapshot_begin(s, &write);) {
        snapshot_run(&write);
        is_due = snapshot_end(s, &write);
    }
    snprintf(error, size, "%s", write.error);
    return s->fd < 0 || write.is_fine;
}

/* ---- the file ------------------------------------------------------------------------------------------------------------------- */

/* PATH.compact is written, locked and renamed onto PATH; at every moment one of the two is whole. Returns false if the file can only be
 * written in place: it is a device, is mounted singly, or lies in a folder that we cannot write. */
static bool replace(struct snapshot_write *write)
{
    if (disk_is_stream(write->path)) {
        return false;
    }
    char *path = text_format("%s.compact", write->path);
    int fd = open_locked(path, O_TRUNC, write->error, sizeof write->error);
    write->is_fine =
        fd >= 0 && disk_write_all(fd, write->lines.data, write->lines.size) && fsync(fd) == 0 && rename(path, write->path) == 0;
    bool is_refused = !write->is_fine && !write->is_missing && (errno == EBUSY || errno == EACCES || errno == EROFS);
    if (write->is_fine) {
        disk_sync_folder(write->path);
        close(write->fd);
        write->fd = fd;
        write->written = write->lines.size;
    } else if (fd >= 0) {
        snprintf(write->error, sizeof write->error, "cannot write %s: %s", path, strerror(errno));
        (void)unlink(path); /* it takes room that others need */
        close(fd);
    }
    free(path);
    return !is_refused;
}

static void append(struct snapshot_write *write)
{
    write->is_fine = disk_write_all(write->fd, write->lines.data, write->lines.size);
    if (write->is_fine) {
        write->written += write->lines.size;
        return;
    }
    snprintf(write->error, sizeof write->error, "cannot write %s: %s", write->path, strerror(errno));
    (void)!ftruncate(write->fd, (off_t)write->written); /* else a later line would continue half a line */
}

void snapshot_run(struct snapshot_write *write)
{
    write->is_missing = access(write->path, F_OK) != 0 && errno == ENOENT;
    if (write->is_whole && write->lines.size == 0) {
        write->is_fine = ftruncate(write->fd, 0) == 0; /* which needs no room */
        write->written = 0;
    } else if (write->is_whole) {
        if (!replace(write) && (ftruncate(write->fd, 0) == 0 || errno == EINVAL)) {
            write->written = 0;
            append(write);
        }
    } else if (!write->is_missing) {
        append(write);
    }
    if (write->is_fine && write->is_last) {
        (void)fsync(write->fd);
    }
}
