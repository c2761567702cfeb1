/* SPDX-License-Identifier: MIT
 *
 * Limits the number of inbound streams and the bytes that they hold, and chooses which stream to end when a limit is reached.
 */
#include "core/streams/stream_slots.h"

#include "core/streams/answers.h"
#include "core/streams/conversations.h"

/* A non-member that has been connected for this long has had time to send its request, and may lose its stream to a newcomer. With much
 * less, slow joins would displace each other; with much more, silent connections would lock joins out. */
#define ASKS_US 1000000u

static bool is_from_non_member(const struct conversation *c)
{
    return c->is_inbound && !c->is_held && !c->has_frames && !c->is_member;
}

static struct conversation *find_oldest(const struct streams *s)
{
    struct conversation *oldest = NULL;
    for (struct conversation *c = s->first; c != NULL; c = c->next) {
        if (is_from_non_member(c) && (oldest == NULL || c->began_at < oldest->began_at)) {
            oldest = c;
        }
    }
    return oldest;
}

static uint32_t count_from(const struct streams *s, const struct hearsay_address *host)
{
    uint32_t count = 0;
    for (const struct conversation *c = s->first; c != NULL; c = c->next) {
        if (is_from_non_member(c) && address_same_host(&c->address, host)) {
            count++;
        }
    }
    return count;
}

static bool make_room(struct streams *s, struct turn *turn, const struct hearsay_address *from)
{
    struct conversation *oldest = find_oldest(s);
    while (oldest != NULL && answers_is_member_host(&s->membership->members, &oldest->address)) {
        oldest->is_member = true; /* so that we look the host up only once */
        oldest = find_oldest(s);
    }
    if (oldest == NULL) {
        return false;
    }

    bool had_time = oldest->began_at + ASKS_US <= turn->host_now;
    if (!had_time && count_from(s, &oldest->address) <= count_from(s, from) + 1) {
        return false;
    }

    turn->counters->drop_stream_limit++;
    conversation_drop(s, turn, oldest, true);
    return true;
}

bool stream_slots_have_room(struct streams *s, struct turn *turn, const struct hearsay_address *from)
{
    uint32_t most = turn->options->push_pulls_max, taken = s->open_in;
    if (taken < most - most / 8) {
        return true;
    }
    return answers_is_member_host(&s->membership->members, from) ? taken < most : make_room(s, turn, from);
}

static size_t bytes_held(const struct conversation *c)
{
    return c->reader.raw.size + c->frames.raw.size;
}

bool stream_slots_holds_bytes(const struct conversation *c)
{
    return c != NULL && bytes_held(c) > 0;
}

struct conversation *stream_slots_over_budget(const struct streams *s)
{
    struct conversation *largest = s->first;
    size_t all = 0;
    for (struct conversation *c = s->first; c != NULL; c = c->next) {
        all += bytes_held(c);
        if (bytes_held(c) > bytes_held(largest)) {
            largest = c;
        }
    }
    return all > STREAM_SLOTS_BYTES_MAX ? largest : NULL;
}
