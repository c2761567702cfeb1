/* SPDX-License-Identifier: MIT
 *
 * The states of this node's own link to the cluster. isolation.h pings a few members, the controls, and feeds the outcome into this table.
 * Two rounds in a row must get too few answers before the node calls itself isolated.
 */
#ifndef HEARSAY_DETECTOR_OWN_LINK_H
#define HEARSAY_DETECTOR_OWN_LINK_H

#include <stdbool.h>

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

/* Did the round before the present one get too few answers? */
static inline bool own_link_has_missed(enum own_link state)
{
    return state == OWN_LINK_DOUBTED || state == OWN_LINK_ISOLATED;
}

#endif
