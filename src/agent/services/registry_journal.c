/* SPDX-License-Identifier: MIT
 *
 * What changed since services.json was written: one line of JSON for each change in services.journal. Blank lines mean nothing.
 * The maintenance of the node has the id "".
 *
 *   {"register":{…}}  {"deregister":"ID"}  {"maintenance":"ID","reason":"…" or null}  {"result":{…}}
 */
#include "agent/services/own.h"

#include "agent/log/log.h"
#include "common/input/lines.h"
#include "common/rpc/json.h"
#include "agent/base/disk.h"

#include <unistd.h>

static void keep(struct registry *r, const struct field *change)
{
    struct text line = {0};
    json_line(&line, change);
    journal_add(&r->journal, &line, REGISTRY_BATCH_MS);
    text_deinit(&line);
}

void registry_keep_service(struct registry *r, const struct own *own)
{
    keep(r, FIELDS(field_json("register", own->json)));
}

void registry_keep_removal(struct registry *r, const char *id)
{
    keep(r, FIELDS(field_str("deregister", id)));
}

void registry_keep_maintenance(struct registry *r, const char *id, const char *reason)
{
    keep(r, FIELDS(field_str("maintenance", id), field_str_or_nil("reason", reason)));
}

/* ---- the next life ------------------------------------------------------------------------------------------------------------------ */

static bool replay(struct registry *r, const json_t *change)
{
    const json_t *service = json_object_get(change, "register"), *result = json_object_get(change, "result");
    const char *gone = json_string_value(json_object_get(change, "deregister"));
    const char *id = json_string_value(json_object_get(change, "maintenance"));
    if (result != NULL) {
        registry_restore_result(r, result);
        return true;
    }
    if (service != NULL) {
        return registry_restore_service(r, service);
    }
    struct own *own = gone == NULL ? NULL : registry_find(r, gone);
    if (own != NULL && !own->is_configured) {
        registry_drop(r, own);
    } else if (id != NULL) {
        (void)registry_set_reason(r, id, json_string_value(json_object_get(change, "reason")));
    }
    return gone != NULL || id != NULL;
}

static void replay_lines(struct registry *r, struct lines *lines)
{
    char *line;
    size_t length;
    while (lines_next(lines, &line, &length)) {
        json_t *change = json_loadb(line, length, 0, NULL);
        if (strspn(line, " \t") != length && (change == NULL || !replay(r, change))) {
            lines_skip(lines);
        }
        json_decref(change);
    }
}

bool registry_journal_restore(struct registry *r, char *error, size_t size)
{
    struct lines lines;
    const char *path = r->journal.path;
    char found[160];
    bool is_there = !disk_is_missing(path), is_read = !is_there || lines_open(&lines, path, error, size);
    if (is_there && is_read) {
        replay_lines(r, &lines);
        if (lines.problem != NULL) {
            snprintf(error, size, "cannot read %s: %s", path, lines.problem);
            is_read = false;
        }
        if (lines.skipped.count > 0) { /* such as the line that a crash cut off; nobody was told that it was kept */
            lines_tell(&lines.skipped, found, sizeof found);
            log_put(LOG_WARN, "agent: %s: %s", path, found);
        }
        journal_compact(&r->journal); /* so no line follows a broken one */
        lines_close(&lines);
    }
    return is_read;
}
