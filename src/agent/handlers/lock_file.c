/* SPDX-License-Identifier: MIT
 *
 * See lock_file.h.
 */
#include "agent/handlers/lock_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct note format(const char *before, struct note_key key, const char *after)
{
    struct note note;
    (void)snprintf(note.text, sizeof note.text, "%s%" PRIx64 " %" PRIx64 " %" PRIx64 "%s", before, key.reader, key.life, key.number, after);
    return note;
}

/* Scripts outlive their agent and write these lines too, so the words must stay the same across an upgrade. */
struct note lock_file_line(struct note_key key, enum fate fate)
{
    static const struct {
        const char *before, *after;
    } words[FATES] = {
        [FATE_OPEN] = {"", " open"},        [FATE_KILLED] = {"", " killed"},          [FATE_MISSED] = {"", " missed"},
        [FATE_LOST] = {"lost ", " missed"}, [FATE_OVERDUE] = {"overdue ", " missed"}, [FATE_DONE] = {"done ", ""},
    };
    return format(words[fate].before, key, words[fate].after);
}

struct note lock_file_alias(struct note_key key, uint64_t writer)
{
    char rest[32];
    (void)snprintf(rest, sizeof rest, " was %" PRIx64, writer);
    return format("", key, rest);
}

uint64_t lock_file_writer(const char *notes, struct note_key key)
{
    struct note start = format("", key, " was ");
    const char *line = strstr(notes, start.text);
    return line == NULL ? key.reader : strtoull(line + strlen(start.text), NULL, 16);
}

static bool has_line(const char *notes, struct note note)
{
    char line[sizeof note.text + 1];
    (void)snprintf(line, sizeof line, "%s\n", note.text);
    return strstr(notes, line) != NULL;
}

enum fate lock_file_fate(const char *notes, struct note_key key)
{
    bool is_done_by_former_release = has_line(notes, format("", key, "")) && strstr(notes, LOCK_FILE_STOPPED "\n") != NULL;
    if (is_done_by_former_release) {
        return FATE_DONE;
    }

    enum fate fate = FATE_DONE;
    while (fate != FATE_OPEN && !has_line(notes, lock_file_line(key, fate))) {
        fate--;
    }
    return fate;
}
