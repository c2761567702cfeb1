/* SPDX-License-Identifier: MIT
 *
 * Many writes to an agent at once, so that it can put them on its disk together; an answer's number leads back to the line that it belongs
 * to.
 */
#ifndef HEARSAY_CLI_PUTS_H
#define HEARSAY_CLI_PUTS_H

#include "cli/kv/kv.h"

#define PUTS_WINDOW 512u /* under way */

struct puts {
    struct client client;
    uint64_t done;                                   /* confirmed by the agent */
    uint64_t lines[PUTS_WINDOW], sizes[PUTS_WINDOW]; /* by number of request */
    unsigned under_way;
    uint64_t bytes;
    uint64_t wrong_line; /* of the first that the agent refused … */
    char wrong[1024];    /* … and why; "" = none */
    bool is_broken;      /* the agent is gone, which was said */
};

/* False after saying why. */
bool puts_begin(struct puts *p);
/* Without a value: deletes the key. False when something was refused, or the agent is gone: then puts_end is due. */
bool puts_add(struct puts *p, uint64_t line, struct hearsay_bytes key, const struct hearsay_bytes *value, uint64_t ttl_ms);
/* Waits for all answers and hangs up. False when something was refused, or the agent is gone. */
bool puts_end(struct puts *p);

#endif
