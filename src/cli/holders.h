/* SPDX-License-Identifier: MIT
 *
 * How far each member is with an item, for `send`, `spread` and `items`. The report is kept as the JSON that the commands print.
 */
#ifndef HEARSAY_CLI_HOLDERS_H
#define HEARSAY_CLI_HOLDERS_H

#include <hearsay/types.h>
#include <jansson.h>

struct holders_tally {
    size_t kept, busy, refusing, broken; /* kept: and installed; broken: the install failed */
    size_t skipped;                      /* the item's tags do not match them */
    size_t unsupported, failed, off;     /* these cannot take the item now */
    uint64_t bytes;
};

/* Reads the agent's answer to `spread`. A member that is silent now keeps its state from `earlier`, which may be NULL. Returns NULL if the
 * answer is not about an item. */
json_t *holders_read(struct hearsay_bytes answer, const json_t *earlier);
struct holders_tally holders_count(const json_t *report);
/* lists_all: also the members that are done. */
void holders_print(const json_t *report, bool is_json, bool lists_all);
/* The state as tables show it: "installing" and "install-failed" stand for "kept". */
const char *holders_state(const char *state, const char *install);
/* Writes the names of the first members in this state, with commas. */
void holders_names(const json_t *report, const char *state, char *names, size_t size);

#endif
