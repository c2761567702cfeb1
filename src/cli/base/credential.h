/* SPDX-License-Identifier: MIT
 *
 * The RPC token of a command that was given none. There are two files, and each is for one agent only:
 *
 *     HEARSAY_SELF_TOKEN_FILE   in a handler or check, for the agent at HEARSAY_SELF_RPC_ADDR, which runs it
 *     /etc/hearsay/rpc.token    for the agent at the default address
 */
#ifndef HEARSAY_CLI_CREDENTIAL_H
#define HEARSAY_CLI_CREDENTIAL_H

#define CREDENTIAL_FILE "/etc/hearsay/rpc.token"

/* The token for the agent at the other end of this socket, to be freed with secret_forget. NULL if there is none that we may read. */
char *credential_find(int fd);
/* What a user can do if that agent demands a token. */
const char *credential_advice(int fd);

#endif
