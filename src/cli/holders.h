/* SPDX-License-Identifier: MIT
 *
 * How far each member is with an item, for `hearsay send` and `hearsay spread`. The report is kept as the JSON that the commands print.
 */
#ifndef HEARSAY_CLI_HOLDERS_H
#define HEARSAY_CLI_HOLDERS_H

#include <hearsay/types.h>
#include <jansson.h>

struct holders_tally {
    size_t kept, busy, refusing;
    size_t unsupported, failed, off; /* these cannot take the item now */
    uint64_t bytes;
};

/* Reads the agent's answer to `spread`. A member that is silent now keeps its state from `earlier`, which may be NULL. Returns NULL if the
 * answer is not about an item. */
json_t *holders_read(struct hearsay_bytes answer, const json_t *earlier);
struct holders_tally holders_count(const json_t *report);
/* lists_all: also the members that have the item. */
void holders_print(const json_t *report, bool is_json, bool lists_all);

#endif
