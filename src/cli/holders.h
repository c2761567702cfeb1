/* SPDX-License-Identifier: MIT
 *
 * How far each member is with an item, for `send`, `spread` and `items`.
 */
#ifndef HEARSAY_CLI_HOLDERS_H
#define HEARSAY_CLI_HOLDERS_H

#include <hearsay/types.h>
#include <jansson.h>

struct holder {
    char *name, *state, *problem, *install;
    uint64_t bytes;
};

struct holders {
    char *item, *name, *origin;
    uint64_t size, began_ms;
    bool is_withdrawal, is_joining;
    struct holder *nodes;
    size_t count;
    json_t *places; /* the index in nodes, by name */
};

struct holders_tally {
    size_t kept, busy, refusing, broken; /* kept: and installed; broken: the install failed */
    size_t skipped;                      /* the item's tags do not match them */
    size_t unsupported, failed, off;     /* these cannot take the item now */
    size_t left, unhandled;              /* unhandled: kept, but no handler wanted it */
    uint64_t bytes;
};

/* Reads the agent's answer to `spread`. A member that is silent now keeps its state from `earlier`, which may be NULL. Returns NULL if the
 * answer is not about an item. */
struct holders *holders_read(struct hearsay_bytes answer, const struct holders *earlier);
void holders_free(struct holders *report);
struct holders_tally holders_count(const struct holders *report);
/* lists_all: also the members that are done. */
void holders_print(const struct holders *report, bool is_json, bool lists_all);
/* The state as tables show it: "installing" and "install-failed" stand for "kept". */
const char *holders_state(const char *state, const char *install);
/* Writes the names of the first members in this state, with commas. */
void holders_names(const struct holders *report, const char *state, char *names, size_t size);

#endif
