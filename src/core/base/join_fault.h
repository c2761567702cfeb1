/* SPDX-License-Identifier: MIT
 *
 * The reasons why a join through one address fails. The join rounds and the agent choose their next step by them. HEARSAY_JOIN_RESULT
 * carries the reason in `errors`, but that is not part of the public API.
 */
#ifndef HEARSAY_CORE_BASE_JOIN_FAULT_H
#define HEARSAY_CORE_BASE_JOIN_FAULT_H

/* REFUSED: the host refused the connection. KEY: the keys differ. CLUSTER: the peer is in another cluster. UNDECIDED: this node is on trial
 * and must wait (lifecycle/belonging.h). OWN: the address has led back to this node. */
enum join_fault { JOIN_FAULT_OTHER, JOIN_FAULT_REFUSED, JOIN_FAULT_KEY, JOIN_FAULT_CLUSTER, JOIN_FAULT_UNDECIDED, JOIN_FAULT_OWN };

#endif
