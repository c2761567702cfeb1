/* SPDX-License-Identifier: MIT
 *
 * A rotation replaces the key that the agent was given, and the saved keyring then wins. But the cluster may have returned to the given key
 * while this agent was down. So an agent that stays alone because a peer has another key tries the given one for one join. It keeps that
 * key only if the join succeeds, and then forgets the others. A key from a file that is older than the keyring is never tried: nobody has
 * given that key again.
 */
#ifndef HEARSAY_AGENT_GIVEN_KEY_H
#define HEARSAY_AGENT_GIVEN_KEY_H

#include "agent/agent.h"

struct given_key {
    struct agent *agent;
    struct hearsay_key key, primary; /* the given one, and the one of the keyring */
    char peer[HEARSAY_ADDRESS_TEXT_MAX];
    uint64_t not_before_ms; /* on the loop's clock */
    bool is_candidate;      /* it is not in the keyring, and this agent has met nobody */
    bool is_stale;          /* its file is older than the keyring */
    bool is_on_trial;       /* a trial is planned or running */
};

void given_key_open(struct given_key *given, struct agent *agent);

#endif
