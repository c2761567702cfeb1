/* SPDX-License-Identifier: MIT
 *
 * See caller.h.
 */
#include "agent/access/caller.h"

#include "agent/config/trusted_users.h"

#include <stdio.h>
#include <unistd.h>

/* sudo would not help these clients. One on another host is not told to trust all, because that would open the API to the network. */
static const struct {
    const char *cause, *remedy;
} doubts[] = {
    [PEER_GONE] = {"the client has closed its connection", "let it wait for the answer, or "},
    [PEER_ELSEWHERE] = {"the client is on another host, or behind address translation", ""},
    [PEER_UNMAPPED] = {"the client is outside the agent's user namespace", "run it in the agent's container, or "},
    [PEER_UNTOLD] = {"neither sock_diag nor /proc/net/tcp is available", ""},
};

bool caller_is_owner(struct peer *peer)
{
    return peer_identify(peer) && (peer->user == 0 || peer->user == geteuid());
}

bool caller_is_trusted(const struct config *config, struct peer *peer)
{
    if (config == NULL) {
        return caller_is_owner(peer);
    }
    return trusted_users_are_all(config) || caller_is_owner(peer) || (peer->state == PEER_KNOWN && trusted_users_have(config, peer->user));
}

static const char *explain_doubt(const struct peer *peer, const char *token, char reason[CALLER_REASON_SIZE])
{
    snprintf(reason, CALLER_REASON_SIZE,
             "Permission denied: the agent cannot tell who has connected, because %s; %sgive the agent a token (%s)",
             doubts[peer->state].cause, doubts[peer->state].remedy, token);
    return reason;
}

const char *caller_explain_distrust(const struct peer *peer, const char *token, char reason[CALLER_REASON_SIZE])
{
    if (peer->state != PEER_KNOWN) {
        return explain_doubt(peer, token, reason);
    }

    snprintf(reason, CALLER_REASON_SIZE,
             "Permission denied: user %u may only see members, services and health; use sudo, give the agent a token (%s), or add the user "
             "to trusted_users",
             (unsigned)peer->user, token);
    return reason;
}

const char *caller_explain_keys(const struct peer *peer, char reason[CALLER_REASON_SIZE])
{
    if (peer->state != PEER_KNOWN) {
        return explain_doubt(peer, "rpc_auth", reason);
    }

    snprintf(reason, CALLER_REASON_SIZE,
             "keys are for root and the agent's own user; use sudo, or give the agent a token with --rpc-auth @FILE"
             " (package: /etc/hearsay/rpc.token)");
    return reason;
}
