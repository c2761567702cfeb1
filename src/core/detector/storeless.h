/* SPDX-License-Identifier: MIT
 *
 * Remembers the last few members whose own ping or ack has shown no store. A member's abilities do not tell that: Serf's look like unknown
 * ones, and after a quick restart they are still those of the earlier process. A note is void once its member has announced itself anew.
 */
#ifndef HEARSAY_DETECTOR_STORELESS_H
#define HEARSAY_DETECTOR_STORELESS_H

#include "core/membership/members.h"

/* The agent reads the new notes every second. With far fewer, other members' pings would push a note out before it is read. */
#define STORELESS_NOTES 16

/* An answer permits a delete for this long. With much more, a member that has restarted unnoticed with a store, as it can with memberlist's
 * protocol, could lose its services. With much less, the answer would expire before the caller tries again. */
#define STORELESS_FRESH_US 2000000U

struct storeless {
    struct storeless_note {
        uint32_t slot, incarnation;
        uint64_t status_ltime, at;
    } ring[STORELESS_NOTES];
    uint64_t count; /* of all notes so far */
};

static inline void storeless_add(struct storeless *s, const struct members *m, uint32_t slot, uint64_t now)
{
    const struct member *member = members_read(m, slot);
    s->ring[s->count++ % STORELESS_NOTES] = (struct storeless_note){slot, member->incarnation, member->status_ltime, now};
}

/* Returns the slot of the next note that is not void, or MEMBERS_NONE. Start with *position = 0. */
static inline uint32_t storeless_next(const struct storeless *s, const struct members *m, uint64_t *position)
{
    if (s->count - *position > STORELESS_NOTES) {
        *position = s->count - STORELESS_NOTES;
    }

    while (*position < s->count) {
        const struct storeless_note *note = &s->ring[(*position)++ % STORELESS_NOTES];
        const struct member *member = members_read(m, note->slot);
        bool is_same = member->incarnation == note->incarnation && member->status_ltime == note->status_ltime;
        if (is_same && members_is_other_living(m, note->slot, NULL) && !member->can_store) {
            return note->slot;
        }
    }
    return MEMBERS_NONE;
}

/* Has this member just shown no store? */
static inline bool storeless_has(const struct storeless *s, const struct members *m, uint32_t slot, uint64_t now)
{
    uint64_t position = 0;
    for (uint32_t next; (next = storeless_next(s, m, &position)) != MEMBERS_NONE;) {
        if (next == slot && now - s->ring[(position - 1) % STORELESS_NOTES].at <= STORELESS_FRESH_US) {
            return true;
        }
    }
    return false;
}

#endif
