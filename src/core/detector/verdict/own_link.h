/* SPDX-License-Identifier: MIT
 *
 * Decides whether a member is silent because it has failed, or because this node's own link is broken. The functions are pure: isolation.c
 * gathers the facts and acts on the answers.
 *
 * When a member misses a ping, the node pings up to ten others, the *controls*. That round *passes* if isolation_percent of them answer,
 * and then the silence counts. After two failed rounds in a row the node is *isolated*. It still cannot know whether it is cut off or all
 * others have failed, so it delays its verdicts (the *hold*), but not for ever.
 *
 * For example, A is one of 20 members and gets no ack from B. If B has crashed, the controls answer at once, and A suspects B and later
 * declares it dead. If A's cable was pulled, no control answers. A suspects B once the controls have had their time, but holds the verdict
 * for 34 s of isolation. If A can receive but not send, it hears that others accuse it, and suspects nobody while they do.
 */
#ifndef HEARSAY_DETECTOR_OWN_LINK_H
#define HEARSAY_DETECTOR_OWN_LINK_H

#include <stdint.h>

/* A successful test of our own link also covers the pings that follow within this time. With much less, each ping would need its own test;
 * with much more, a link that has just broken would still count as working. */
#define OWN_LINK_FRESH_US 100000u

enum own_link {
    OWN_LINK_WELL,     /* enough controls have answered, or none was needed */
    OWN_LINK_ASKING,   /* a round of controls is under way */
    OWN_LINK_DOUBTED,  /* one round got too few answers, and the next is under way */
    OWN_LINK_ISOLATED, /* two or more rounds got too few answers */
    OWN_LINK_DESERTED, /* the node is isolated, and has nobody left to ask */
    OWN_LINK_RETRYING, /* it was deserted, and asks again */
    OWN_LINK_STATES
};

enum own_link_input {
    OWN_LINK_ON_ASKED,  /* a round of controls has begun */
    OWN_LINK_ON_NOBODY, /* a round has found nobody to ask */
    OWN_LINK_ON_HEARD,  /* enough controls have answered */
    OWN_LINK_ON_MISSED, /* a round has ended with too few answers */
    OWN_LINK_INPUTS
};

static inline enum own_link own_link_after(enum own_link state, enum own_link_input input)
{
    static const enum own_link next[OWN_LINK_STATES][OWN_LINK_INPUTS] = {
        /* asked, nobody, heard, missed */
        [OWN_LINK_WELL] = {OWN_LINK_ASKING, OWN_LINK_WELL, OWN_LINK_WELL, OWN_LINK_WELL},
        [OWN_LINK_ASKING] = {OWN_LINK_ASKING, OWN_LINK_WELL, OWN_LINK_WELL, OWN_LINK_DOUBTED},
        [OWN_LINK_DOUBTED] = {OWN_LINK_DOUBTED, OWN_LINK_WELL, OWN_LINK_WELL, OWN_LINK_ISOLATED},
        [OWN_LINK_ISOLATED] = {OWN_LINK_ISOLATED, OWN_LINK_DESERTED, OWN_LINK_WELL, OWN_LINK_ISOLATED},
        [OWN_LINK_DESERTED] = {OWN_LINK_RETRYING, OWN_LINK_DESERTED, OWN_LINK_WELL, OWN_LINK_DESERTED},
        [OWN_LINK_RETRYING] = {OWN_LINK_RETRYING, OWN_LINK_DESERTED, OWN_LINK_WELL, OWN_LINK_ISOLATED},
    };
    return next[state][input];
}

static inline bool own_link_is_isolated(enum own_link state)
{
    return state == OWN_LINK_ISOLATED || state == OWN_LINK_DESERTED || state == OWN_LINK_RETRYING;
}

/* Does the node wait for the answers of controls? */
static inline bool own_link_is_asking(enum own_link state)
{
    return state != OWN_LINK_WELL && state != OWN_LINK_DESERTED;
}

/* Did the round before the present one get too few answers? Not while RETRYING, because that round had nobody to ask. A member has
 * appeared since, and earlier rounds say nothing about it. */
static inline bool own_link_has_missed(enum own_link state)
{
    return state == OWN_LINK_DOUBTED || state == OWN_LINK_ISOLATED;
}

/* The latest round of controls. */
struct control_facts {
    uint32_t pinged, answers;
    uint32_t reached; /* have answered or refused. Just after a crash we also dial the controls, and a refusal shows a working link */
    bool has_refusals;
    bool is_brief;              /* it has three controls instead of ten, and no suspect among them */
    bool failed_without_answer; /* the last round that failed had no answer at all */
};

struct own_link_facts {
    bool uses_controls; /* the options do not switch them off */
    uint32_t isolation_percent;
    uint64_t probe_interval_us;
    uint64_t timeout_us;                      /* how long the controls have to answer */
    uint64_t hold_alone_us, hold_together_us; /* the hold if no control answers, and the shorter one if a few do (detection_hold_us) */

    enum own_link state;
    uint64_t isolated_us; /* for how long; 0 if we are not */
    bool has_had_round;
    uint64_t round_age_us;
    struct control_facts controls;
    uint64_t answer_age_us; /* of the last answer of any member since rounds began to fail; UINT64_MAX = there was none */

    bool is_accused;               /* a member has called us silent within the last 20 s */
    bool was_accused_before_round; /* the last such accusation came before the latest round began */
    bool has_counted_accusation;   /* what own_link_accusation_counts said when the last round failed */
};

struct own_link_cluster {
    uint64_t others, unsuspected; /* living members */
    bool is_small;                /* it has up to 32 others */
    bool is_lossy;                /* we have recently lost a datagram */
};

/* A ping that a member has not answered. */
struct silent_ping {
    uint64_t after_passed_round_us; /* we sent it this long after the last round that passed, or found nobody to ask; 0 = before it */
    bool precedes_recovery;         /* we sent it before our last isolation ended */
};

/* May a new round begin? If not, the caller shares the latest one. */
bool own_link_may_begin_round(const struct own_link_facts *f);
/* May the next round be a brief one? All members send their final probes to a suspect at the same time, and each needs a round. */
bool own_link_may_ask_briefly(const struct own_link_facts *f, const struct own_link_cluster *cluster);
/* A control has answered or refused. Does the round pass with that? */
bool own_link_round_passes(const struct own_link_facts *f);

/* Does no control at all answer? */
bool own_link_is_alone(enum own_link state, const struct control_facts *controls);
/* A round passes. Were we cut off until now? Then our suspicions prove nothing, and each suspect gets another ping. */
bool own_link_was_cut_off(const struct own_link_facts *f);
/* A round fails. Do accusations show that the fault is ours? */
bool own_link_accusation_counts(const struct own_link_facts *f);
/* We are isolated. Does some member still hear us? Then we stay ready, like a server whose workers have all vanished. */
bool own_link_has_company(const struct own_link_facts *f);

/* May we suspect the silent member? May we declare it dead? */
bool own_link_allows_suspicion(const struct own_link_facts *f, const struct silent_ping *ping);
bool own_link_allows_verdict(const struct own_link_facts *f, const struct silent_ping *ping);

#endif
