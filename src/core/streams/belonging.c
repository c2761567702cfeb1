/* SPDX-License-Identifier: MIT
 *
 * See belonging.h.
 */
#include "core/streams/belonging.h"

static bool has_our_id(const struct belonging *b, const struct message_push_pull_header *theirs)
{
    return theirs->cluster == b->cluster.id.number;
}

static bool has_other_id(const struct belonging *b, const struct message_push_pull_header *theirs)
{
    return theirs->cluster != 0 && b->cluster.id.number != 0 && !has_our_id(b, theirs);
}

void belonging_sign(const struct belonging *b, struct message_push_pull_header *header, bool is_request)
{
    if (!is_request || b->cluster.belonging != HEARSAY_CLUSTER_NEW) {
        header->cluster = b->cluster.id.number;
        header->founded_ms = b->cluster.id.founded_ms;
        header->is_on_trial = belonging_is_on_trial(b);
    }
}

void belonging_meet(struct belonging *b, const struct message_push_pull_header *theirs)
{
    struct hearsay_cluster *ours = &b->cluster;
    bool is_free = ours->belonging != HEARSAY_CLUSTER_KNOWN || ours->id.number == 0;
    bool is_older =
        theirs->founded_ms != ours->id.founded_ms ? theirs->founded_ms < ours->id.founded_ms : theirs->cluster < ours->id.number;
    if (theirs->cluster != 0 && (is_free || is_older)) {
        ours->id = (struct hearsay_cluster_id){theirs->founded_ms, theirs->cluster};
        b->is_changed |= !is_free;
    }
    ours->is_unconfirmed |= belonging_is_on_trial(b) && theirs->cluster == 0;
    ours->belonging = HEARSAY_CLUSTER_KNOWN;
    ours->objection = NULL;
}

/* An objection lasts, so that hosts that moved together do not pass while the cluster's seeds restart. */
void belonging_hear(struct belonging *b, const struct message_push_pull_header *theirs, const struct hearsay_address *from, bool is_former)
{
    bool counts = !is_former || b->cluster.belonging == HEARSAY_TRIAL_FIRST;
    if (!belonging_is_on_trial(b) || !has_other_id(b, theirs) || !counts) {
        return;
    }
    if (b->data[0] == '\0') {
        belonging_meet(b, theirs);
        return;
    }
    char place[HEARSAY_ADDRESS_TEXT_MAX];
    struct printer p = print_begin(b->objection, sizeof b->objection);
    hearsay_address_text(from, place, sizeof place);
    print_text(&p, "the data in ");
    print_text(&p, b->data);
    print_text(&p, " is from cluster ");
    print_number(&p, b->cluster.id.number, 16);
    print_text(&p, ", but ");
    print_text(&p, place);
    print_text(&p, " is in ");
    print_number(&p, theirs->cluster, 16);
    b->cluster.objection = b->objection;
}

const char *belonging_judge_answer(const struct belonging *b, const struct message_push_pull_header *theirs, bool is_former)
{
    if (!belonging_is_on_trial(b) || (has_our_id(b, theirs) && !theirs->is_on_trial)) {
        return NULL;
    }
    if (b->cluster.objection != NULL) {
        return b->cluster.objection;
    }
    bool may_decide = b->cluster.belonging == HEARSAY_TRIAL_FIRST || (b->cluster.belonging == HEARSAY_TRIAL_LOOKED && !is_former);
    return may_decide ? NULL : BELONGING_UNDECIDED;
}

static const char *judge_list(struct belonging *b, const struct message_push_pull_header *theirs, const struct hearsay_address *from)
{
    belonging_hear(b, theirs, from, false);
    if (has_other_id(b, theirs) && (theirs->is_on_trial || belonging_is_on_trial(b))) {
        return BELONGING_OTHER;
    }
    bool is_newcomer = theirs->cluster == 0 && belonging_is_on_trial(b) && b->cluster.belonging != HEARSAY_TRIAL_FIRST;
    return is_newcomer || belonging_judge_answer(b, theirs, false) != NULL ? BELONGING_UNDECIDED : NULL;
}

const char *belonging_judge_request(struct belonging *b, struct turn *turn, const struct hearsay_address *from,
                                    struct hearsay_bytes request)
{
    struct reader r = reader_of(request);
    struct message_push_pull_header theirs;
    struct message_alive joiner;
    enum message_state state;
    uint8_t type = reader_u8(&r);
    bool is_list = type == MESSAGE_PUSH_PULL && message_decode_push_pull_header(&r, &theirs);
    bool is_lone = is_list && theirs.nodes == 1 && message_decode_push_pull_entry(&r, &joiner, &state);
    if (!turn_allows(turn, from) || (is_lone && !turn_allows(turn, &joiner.address))) {
        return BELONGING_NETWORK;
    }
    if (is_list && theirs.nodes == 0) { /* who only looks brings nothing */
        return NULL;
    }
    const char *refusal = NULL;
    if (b->is_out) {
        refusal = BELONGING_EVICTED;
    } else if (is_list) {
        refusal = judge_list(b, &theirs, from);
    } else if (belonging_is_on_trial(b) && (type != MESSAGE_PING || b->cluster.objection != NULL)) {
        refusal = BELONGING_UNDECIDED;
    }
    turn->counters->drop_foreign += refusal != NULL;
    return refusal;
}
