/* SPDX-License-Identifier: MIT
 *
 * Compares another node's list of members with ours before the two merge, so that a reused address cannot join two clusters.
 */
#include "core/streams/cluster_check.h"

#include "core/membership/recipient.h"
#include "core/streams/answers.h"
#include "core/streams/conversations.h"

/* After a check of the other side's cluster, the join must connect within two round trips plus this time, or check again. With much more,
 * another cluster could take the address meanwhile; with much less, jitter would repeat the check. */
#define TRUST_SLACK_US 250000u

bool cluster_check_is_family(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes name)
{
    return push_pull_names(theirs, name) && push_pull_is_kin(s->membership, theirs, name);
}

bool cluster_check_is_welcome(struct streams *s, struct turn *turn, const struct conversation *c, struct hearsay_bytes request)
{
    const struct members *m = &s->membership->members;
    struct push_pull theirs;
    const char *refusal =
        push_pull_is_own(s->membership, request) ? CLUSTER_CHECK_OWN : belonging_judge_request(turn, &c->address, request);

    if (refusal != NULL) {
        answers_send_error(turn, c->timer.number, refusal);
        return false;
    }

    if (!features_check_cluster(turn->options) || request.data[0] != MESSAGE_PUSH_PULL || !push_pull_read(request, &theirs)) {
        return true;
    }
    bool is_look = theirs.header.nodes == 0;
    if (theirs.header.is_join || is_look) {
        return true;
    }

    bool is_joining = s->joins != NULL && recipient_is_alone(s->membership); /* such a node accepts no list but its seed's */
    struct hearsay_bytes name = pool_name(members_at(m, m->self)->identity);
    bool is_expected = m->is_leaving || push_pull_names(&theirs, name); /* their list may have dropped us if we are leaving */
    if (!is_joining && is_expected && push_pull_is_kin(s->membership, &theirs, name)) {
        return true;
    }

    bool is_early = is_joining && is_expected; /* our new cluster may reach us before the answer to our join does */
    if (!is_early) {
        turn->counters->drop_foreign++;
    }
    answers_send_error(turn, c->timer.number, BELONGING_OTHER);
    return false;
}

/* Does another living member of ours, perhaps this node, have the address of the member in `slot`? Networks reuse addresses. */
static bool is_inherited(const struct members *m, uint32_t slot)
{
    for (uint32_t i = 0; i < m->listed; i++) {
        uint32_t other = m->list[i];
        if (other != slot && members_at(m, other)->state == MESSAGE_STATE_ALIVE &&
            address_same_place(members_address(m, other), members_address(m, slot))) {
            return true;
        }
    }
    return false;
}

const struct identity *cluster_check_former(const struct members *m, const struct hearsay_address *address)
{
    const struct identity *former = NULL;
    /* Members that are no longer listed count too, because a node retries its seeds for days. */
    for (uint32_t slot = 0; slot < m->used; slot++) {
        const struct member *member = members_at(m, slot);
        if (member->identity != NULL && !member->is_remembered && address_same_place(&member->identity->address, address)) {
            if (members_is_living(m, slot)) {
                return NULL;
            }
            former = member->identity;
        }
    }
    return former;
}

/*
 * Do we know any member of their list by name? A node that starts from a snapshot remembers members whose addresses may all have changed.
 */
static bool has_known_name(const struct members *m, const struct push_pull *theirs)
{
    struct reader r = theirs->entries;
    struct message_alive e;
    enum message_state state;
    for (uint32_t i = 0; i < theirs->header.nodes && message_decode_push_pull_entry(&r, &e, &state); i++) {
        if (members_find(m, e.node) != MEMBERS_NONE) {
            return true;
        }
    }
    return false;
}

bool cluster_check_is_heir(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes former)
{
    const struct members *m = &s->membership->members;
    /* If we remember members, we reject an unknown lone node, because it may find its own cluster a moment later. */
    if (recipient_is_alone(s->membership)) {
        bool remembers_nobody = m->used <= 1;
        return (theirs->header.nodes <= 1 && remembers_nobody) || push_pull_names(theirs, former) || has_known_name(m, theirs);
    }
    return push_pull_is_kin(s->membership, theirs, former);
}

bool cluster_check_is_lone_stranger(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes former)
{
    return theirs->header.nodes <= 1 && !push_pull_names(theirs, former) && !recipient_is_alone(s->membership);
}

void cluster_check_trust(struct streams *s, struct turn *turn, struct conversation *c)
{
    uint64_t took_us = turn->host_now - c->began_at;
    /* Take the shorter of two measured round trips, so that one delayed answer cannot extend its own validity. */
    c->trusted_until = c->began_at + 2 * (took_us < c->patience_us ? took_us : c->patience_us) + TRUST_SLACK_US;
    c->patience_us = took_us;
    conversation_again(s, turn, c, 0, true);
}

void cluster_check_look_or_join(struct streams *s, struct turn *turn, struct conversation *c)
{
    if (c->trusted_until == 0) {
        c->patience_us = turn->host_now - c->began_at;
    }

    c->began_at = turn->host_now;
    c->is_looking = (c->target != NULL || belonging_is_on_trial(&turn->lifecycle->belonging)) && turn->host_now >= c->trusted_until;
    answers_open_exchange(s, turn, c, c->is_looking ? ANSWERS_LOOK : ANSWERS_JOIN);
}

void cluster_check_note_foreign(struct streams *s, struct turn *turn, const struct identity *member)
{
    struct members *m = &s->membership->members;
    struct hearsay_cause cause = {.reason = HEARSAY_BECAUSE_PUSH_PULL};
    uint32_t slot = members_find(m, pool_name(member));
    turn->counters->drop_foreign++;

    /* The member may have moved since we dialled. */
    if (slot == MEMBERS_NONE || !address_same_place(members_address(m, slot), &member->address)) {
        return;
    }

    if (!is_inherited(m, slot)) {
        presence_notify(s->membership, turn, slot, HEARSAY_FOREIGN_CLUSTER, &cause, &member->address);
    }

    struct claim_source source = {.reason = HEARSAY_BECAUSE_PUSH_PULL, .is_proven = true}; /* another node answers at its address */
    struct message_accusation claim = {
        .incarnation = members_at(m, slot)->incarnation, .node = pool_name(member), .from = pool_name(members_at(m, m->self)->identity)};
    claims_dead(s->membership, turn, &claim, &source);
}
