/* SPDX-License-Identifier: MIT
 *
 * Who is refused, and why, for the log: another key, another label, bytes that nobody understands. Each host is told of at most once a
 * minute, unless a wrong key or label follows other bytes; and at most so many addresses, whatever arrives. Counters count all.
 */
#ifndef HEARSAY_STREAMS_REFUSALS_H
#define HEARSAY_STREAMS_REFUSALS_H

#include "core/turn/turn.h"
#include "core/wire/envelope.h"

#define REFUSALS_MAX 16

struct refusals {
    struct {
        struct hearsay_address from;
        uint64_t at; /* 0 = free */
        bool is_about_settings;
    } told[REFUSALS_MAX];
};

/* Notifies HEARSAY_REFUSED unless it is too soon, or nothing was wrong. */
void refusals_note(struct refusals *r, struct turn *turn, const struct hearsay_address *from, enum envelope_fault fault);
/* The same for what could be read, but not used. The event's field `errors` gets the fault. */
void refusals_note_text(struct refusals *r, struct turn *turn, const struct hearsay_address *from, enum envelope_fault fault,
                        const char *text);

#endif
