/* SPDX-License-Identifier: MIT
 *
 * Where doctor begins: at the addresses of its arguments, or at those of the local agent, which also tells its keys and its label.
 */
#ifndef HEARSAY_CLI_SEEDS_H
#define HEARSAY_CLI_SEEDS_H

#include "cli/doctor/census.h"

struct seeds {
    struct place *places;
    uint32_t *sources; /* parallel to places: the number of the argument or name that led there, from 1 */
    size_t count;
    struct words names; /* by argument; "" for an address, or for a name with more addresses than are used */
    bool is_from_agent; /* then the first is the agent itself, and the others are its addresses to join */
    char label[HEARSAY_LABEL_MAX + 1];
};

/* Both return false after saying why. The second sets look_keys and look_label, unless flags have set them. */
bool seeds_resolve(struct seeds *seeds, int count, char **arguments);
bool seeds_ask_agent(struct seeds *seeds);
/* Notes in the observations of a census which seeds they are. */
void seeds_mark(const struct seeds *seeds, struct census *c);
void seeds_free(struct seeds *seeds);

#endif
