/* SPDX-License-Identifier: MIT
 *
 * How far each member is with an item, for `send`, `spread` and `items`.
 */
#ifndef HEARSAY_CLI_HOLDERS_H
#define HEARSAY_CLI_HOLDERS_H

#include "core/wire/msgpack.h"

#include <jansson.h>

#define HOLDERS_WORD_BYTES 72 /* a state or an id */
#define HOLDERS_TEXT_BYTES 768
#define HOLDERS_NO_HANDLER "no handler: it has the file, but has installed nothing"

/* For FIELDS_READ: a string as plain text, in an array of one of these sizes. */
#define INTO_PLAIN(name, array) INTO_BY(name, array, sizeof(array) == HOLDERS_TEXT_BYTES ? holders_get_text : holders_get_word)
void holders_get_text(struct reader *r, void *to);
void holders_get_word(struct reader *r, void *to);

struct holder {
    char name[HOLDERS_TEXT_BYTES], problem[HOLDERS_TEXT_BYTES], state[HOLDERS_WORD_BYTES], install[HOLDERS_WORD_BYTES];
    uint64_t bytes;
};

struct holders {
    char item[HOLDERS_WORD_BYTES], name[HOLDERS_TEXT_BYTES], origin[HOLDERS_TEXT_BYTES];
    uint64_t size, began_ms;
    bool is_withdrawal, is_joining;
    struct holder *nodes;
    size_t count;
    json_t *places; /* the index in nodes, by name */
};

struct holders_tally {
    size_t kept, busy, refusing, broken; /* kept: and installed; broken: the install failed */
    size_t skipped, dropped;             /* skipped: the item's tags do not match them; dropped: a part of refusing */
    size_t unsupported, failed, off;     /* these cannot take the item now */
    size_t left, unhandled;              /* unhandled: kept, but no handler wanted it */
    size_t replaced;                     /* a part of dropped: a newer version or a withdrawal has taken its place */
    uint64_t bytes;
};

/* Reads the agent's answer to `spread`. A member that is silent now keeps its state from `earlier`, which may be NULL. Returns NULL if the
 * answer is not about an item. */
struct holders *holders_read(struct hearsay_bytes answer, const struct holders *earlier);
void holders_free(struct holders *report);
struct holders_tally holders_count(const struct holders *report);
/* lists_all: also the members that are done. It sorts the members, so the report cannot serve as `earlier` afterwards. */
void holders_print(struct holders *report, bool is_json, bool lists_all);
/* The state as tables show it: "installing" and "install-failed" stand for "kept". */
const char *holders_state(const char *state, const char *install);
/* Writes the names of the first members in this state, with commas. */
void holders_names(const struct holders *report, const char *state, char *names, size_t size);

#endif
