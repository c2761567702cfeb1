/* SPDX-License-Identifier: MIT
 *
 * One look at something on the network: can it be connected to (TCP), what status does it answer (HTTP)? Non-blocking on the loop; all
 * addresses of a name are tried. Whatever the other side does, it costs bounded memory and is over at its time limit.
 */
#ifndef HEARSAY_AGENT_CHECK_NET_H
#define HEARSAY_AGENT_CHECK_NET_H

#include "agent/config/definition.h"

#include <uv.h>

struct check_net;
/* is_shortage: this host could not ask, so the state says nothing about the service. */
typedef void (*check_net_end)(void *user, enum hearsay_service_state state, struct hearsay_bytes output, bool is_shortage);
/* The connection of an HTTP check: a new one that it closes, or a kept one if there is any. It closes that too, or keeps it. */
enum check_connection { CHECK_CONNECTS_ANEW, CHECK_REUSES_AND_CLOSES, CHECK_REUSES_AND_KEEPS };
/* on_end is called once, later, unless check_net_forget comes first. A look may go on after that, to read the rest of an answer. For so
 * long it is in *draining, where check_net_forget can end it. */
struct check_net *check_net_start(uv_loop_t *loop, const struct check_definition *check, enum check_connection connection,
                                  struct check_net **draining, check_net_end on_end, void *user);
/* The check has moved to an equal definition. */
void check_net_redefine(struct check_net *look, const struct check_definition *check);
void check_net_forget(struct check_net *look);

#endif
