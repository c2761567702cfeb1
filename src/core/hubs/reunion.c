/* SPDX-License-Identifier: MIT
 *
 * Brings a hub and its members together again after their lists have lost all common ground. That happens when a hub restarts without its
 * disk and a newcomer joins it first, or when most addresses change at once. The two then take each other for different clusters
 * (streams/cluster_check.h). In a full mesh another member would join them up, but behind a hub there is no other way in.
 */
#include "core/hubs/hub_parts.h"

#include "core/base/virtual_address.h"
#include "core/lifecycle/rounds.h"
#include "core/streams/answers.h"
#include "core/streams/cluster_check.h"
#include "core/streams/conversations.h"

/* A hub checks this often whether it must invite an attached member, or visit a suspect that has no connection. Much more often would cause
 * needless joins, and much less often would keep them apart for longer. */
#define REUNION_CHECK_US 5000000u

/* A member that needs a hub joins again after this many heartbeat intervals without a connection. With far fewer, an ordinary change of hub
 * would cause a join; with many more, it would find a moved hub late. */
#define REJOIN_BEATS 8

/* The first check waits for a beat, because gossip about a newcomer may still be under way. */
void reunion_on_attach(struct caller *caller, const struct turn *turn, struct hearsay_bytes name)
{
    *caller = (struct caller){.check_at = turn->now + uplinks_heartbeat_us(turn)};
    if (bytes_are_name(name)) {
        bytes_copy(caller->name, name.data, name.size);
    }
}

static bool may_meet_members(const struct hubs *h, const struct turn *turn)
{
    return !h->members->is_leaving && !lifecycle_is_closed(turn->lifecycle);
}

/* Whoever has dialled us by our name and with our key belongs to us. One join brings a whole list, so one invitation a beat is enough. */
bool reunion_is_due(struct hubs *h, const struct turn *turn, struct caller *caller, const struct hearsay_address *address)
{
    if (turn->now < caller->check_at || turn->now < h->invite_at || !may_meet_members(h, turn)) {
        return false;
    }

    uint32_t slot = members_find(h->members, bytes_of_string(caller->name));
    caller->check_at = turn->now + REUNION_CHECK_US;
    if (slot != MEMBERS_NONE && members_is_living(h->members, slot) && address_same_place(members_address(h->members, slot), address)) {
        return false;
    }

    h->invite_at = turn->now + uplinks_heartbeat_us(turn);
    return true;
}

static void on_reunion_connected(struct streams *s, struct turn *turn, struct conversation *c)
{
    answers_open_exchange(s, turn, c, ANSWERS_JOIN);
}

static void on_reunion_list(struct streams *s, struct turn *turn, struct conversation *c, const struct push_pull *theirs)
{
    (void)answers_merge_asked(s, turn, c, theirs, HEARSAY_BECAUSE_PUSH_PULL, USER_STATE_USUAL);
    conversation_drop(s, turn, c, true);
}

/* A suspect's address may have passed to another cluster, so a visit looks before it joins. */
static void on_visit_list(struct streams *s, struct turn *turn, struct conversation *c, const struct push_pull *theirs)
{
    if (!c->is_looking) {
        on_reunion_list(s, turn, c, theirs);
    } else if (push_pull_names(theirs, pool_name(c->target))) {
        cluster_check_trust(s, turn, c);
    } else {
        conversation_drop(s, turn, c, true);
    }
}

static const struct purpose reuniting = {.on_connected = on_reunion_connected, .on_list = on_reunion_list};
static const struct purpose visiting = {.on_connected = cluster_check_look_or_join, .on_list = on_visit_list};

static void reunion_begin(struct hubs *h, struct turn *turn, const struct purpose *purpose, const struct identity *member)
{
    if (may_meet_members(h, turn) && conversation_find(h->streams, h->reunion) == NULL) {
        h->reunion = conversation_start(h->streams, turn, purpose, member);
    }
}

void reunion_on_invitation(struct hubs *h, struct turn *turn, const struct uplink *u)
{
    reunion_begin(h, turn, &reuniting, u->hub);
}

static bool is_stranded(const struct hubs *h, const struct member *member)
{
    bool is_suspect = member->identity != NULL && member->state == MESSAGE_STATE_SUSPECT;
    return is_suspect && directory_find(&h->routes, &member->identity->address) == NULL &&
           !segments_is_apart(h, &member->identity->address);
}

static bool lacks_hub(const struct hubs *h, const struct turn *turn)
{
    const struct identity *hub = h->uplinks[0].hub;
    bool needs_hub = address_is_virtual(&h->address) || (hub != NULL && segments_is_apart(h, &hub->address));
    return needs_hub && turn->now - h->worked_at >= REJOIN_BEATS * uplinks_heartbeat_us(turn);
}

/* A suspect in a hub's own segment that has no line may have missed the hub's move. It cannot be invited, so the hub visits it. */
void reunion_on_tick(struct hubs *h, struct turn *turn)
{
    rounds_note_hub(h->streams->rounds, turn, lacks_hub(h, turn));
    if (!h->is_hub || !h->is_anybody_apart || turn->now < h->visit_at) {
        return;
    }

    h->visit_at = turn->now + REUNION_CHECK_US;
    for (uint32_t i = 0; i < h->members->used; i++) {
        h->visited = (h->visited + 1) % h->members->used;
        const struct member *member = members_read(h->members, h->visited);
        if (is_stranded(h, member)) {
            reunion_begin(h, turn, &visiting, member->identity);
            return;
        }
    }
}

static bool has_lost_hubs(const struct hubs *h, const struct turn *turn)
{
    for (const struct uplink *u = h->uplinks; u < h->uplinks + HUBS_MAX; u++) {
        if (uplink_works(u, turn)) {
            return false;
        }
    }
    return h->uplinks[0].hub != NULL;
}

/* A member that reaches none of its hubs gets no invitation. It trusts a seed that has the key, whoever had that address before. */
void reunion_trust_seed(struct hubs *h, const struct turn *turn, uint32_t stream)
{
    struct conversation *c = conversation_find(h->streams, stream);
    if (c != NULL && c->ticket != 0 && has_lost_hubs(h, turn)) {
        conversation_forget_target(h->streams, c);
    }
}

void reunion_note_answer(struct hubs *h, const struct turn *turn, uint32_t stream)
{
    const struct conversation *c = conversation_find(h->streams, stream);
    if (c == NULL || c->ticket == 0 || id_map_find(&h->by_stream, stream) != NULL) {
        return;
    }

    struct station *place = h->seeds;
    for (struct station *seed = h->seeds; seed < h->seeds + HUBS_SEEDS && !address_same_place(&place->address, &c->address); seed++) {
        place = seed->heard_at < place->heard_at || address_same_place(&seed->address, &c->address) ? seed : place;
    }
    *place = (struct station){.address = c->address, .heard_at = turn->now};
}

static bool is_advertised_by_hub(const struct hubs *h, const struct hearsay_address *address)
{
    for (const struct uplink *u = h->uplinks; u < h->uplinks + HUBS_MAX && u->hub != NULL; u++) {
        if (address_same_place(&u->hub->address, address)) {
            return true;
        }
    }
    return false;
}

/* A hub's advertised address may be outdated, or of a family that this host lacks. The hello names the hub, so no other node accepts it.
 * Hubs need each other's advertised addresses anyway, so a seed would only delay them. */
const struct hearsay_address *reunion_choose_seed(const struct hubs *h, struct turn *turn, const struct uplink *u)
{
    if (h->is_hub || u->attempt.failures < 2 || !has_lost_hubs(h, turn)) {
        return NULL;
    }

    const struct hearsay_address *chosen = NULL;
    uint32_t candidates = 1; /* the advertised address is one of them */
    for (const struct station *seed = h->seeds; seed < h->seeds + HUBS_SEEDS && seed->address.size > 0; seed++) {
        bool is_news = seed->heard_at > h->worked_at || !is_advertised_by_hub(h, &seed->address);
        if (is_news && rng_below(turn->rng, ++candidates) == 0) {
            chosen = &seed->address;
        }
    }
    return chosen;
}
