/* SPDX-License-Identifier: MIT
 *
 * The members whose answers a query still waits for. It follows the list of members on a connection of its own, so a command can end when
 * the silent ones have failed.
 */
#ifndef HEARSAY_CLI_AWAITED_H
#define HEARSAY_CLI_AWAITED_H

#include "cli/base/command.h"
#include "cli/members/roster.h"

#include <jansson.h>

enum awaited_mode {
    AWAIT_TIMEOUT, /* nobody knows who will answer */
    AWAIT_ACKS,
    AWAIT_ANSWERS, /* of scripts, which take their time */
    AWAIT_AGENTS,  /* hearsay agents answer at once, and others only acknowledge; suspects are not waited for */
};

#define AWAITED_TEXT 256
#define AWAITED_WHOLE_VALUE "--tag must match the whole value, so write .* for any text"

struct awaited {
    enum awaited_mode mode;
    const struct flag_list *nodes, *tags; /* only these; NULL or empty = all */
    struct client client;
    struct roster roster;
    uint64_t asked_at; /* for the roster */
    json_t *heard;     /* by name: true = it answered, false = it acknowledged */
    json_t *left_at;   /* by name: when we saw that it had left without an answer */
    json_t *unheard;   /* the names of the members that were addressed at the start, and have sent nothing yet */
    size_t answers, living;
};

void awaited_open(struct awaited *a, enum awaited_mode mode, const struct flag_list *nodes, const struct flag_list *tags);
void awaited_close(struct awaited *a);
/* Asks for the roster again if it is no longer fresh, and returns whether it did. */
bool awaited_refresh(struct awaited *a);
/* Whether the filters mean this member, whatever its status. That is certain only if we can apply them all. */
bool awaited_passes_filters(const struct awaited *a, const struct roster_member *m);
/* Whether --node names this member. */
bool awaited_is_named(const struct awaited *a, const char *name);
bool awaited_can_apply_filters(const struct awaited *a);
void awaited_note(struct awaited *a, struct hearsay_bytes from, bool is_answer);
/* Whether every member that was asked has answered. */
bool awaited_is_complete(const struct awaited *a);
/* For a pause in the answers: whether anybody may still answer. names gets the silent members, such as "a, b and 3 more". */
bool awaited_is_anybody(struct awaited *a, bool is_late, char names[AWAITED_TEXT]);
/* Names on standard error each of the named members that is failed, has left or is unknown, and has sent nothing. */
void awaited_warn_of_absent(const struct awaited *a);
/* Says on standard error if the filters by tag have excluded everybody, or a member that was named. */
void awaited_warn_of_unmatched(const struct awaited *a);
/* Says on standard error how many of the addressed members have sent nothing, if there are any. */
void awaited_warn_of_unheard(const struct awaited *a);

#endif
