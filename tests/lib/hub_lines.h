/* SPDX-License-Identifier: MIT
 *
 * Makes the node of neighbours.h a hub. The test holds the other ends of its lines, and sees what it sends down each.
 */
#ifndef HEARSAY_TESTS_HUB_LINES_H
#define HEARSAY_TESTS_HUB_LINES_H

#include "neighbours.h"

#include "core/wire/hub_message.h"

#define HUB_LINES 8

struct hub_lines {
    struct neighbours world; /* first, so that its callback finds the rest */
    struct hub_line {
        struct hearsay_address address;
        uint32_t stream; /* 0 = closed */
        uint32_t token;  /* of the hub's welcome */
        uint64_t cells, bytes;
    } lines[HUB_LINES];
    uint64_t dialled; /* datagrams and connections that the hub has sent to any address */
};

/* The test may change h->world.options, and then calls neighbours_start. */
void hub_lines_init(struct hub_lines *h);
/* Opens the line and says hello. */
void hub_lines_dial(struct hub_lines *h, struct hub_line *line, struct hearsay_address address);
void hub_lines_say(struct hub_lines *h, const struct hub_line *line, struct hub_message m);

#endif
