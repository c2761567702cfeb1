/* SPDX-License-Identifier: MIT
 *
 * Why a join through one address failed. The agent decides by it. HEARSAY_JOIN_RESULT carries it in `errors`; that is no public promise.
 */
#ifndef HEARSAY_CORE_BASE_JOIN_FAULT_H
#define HEARSAY_CORE_BASE_JOIN_FAULT_H

enum join_fault { JOIN_FAULT_OTHER, JOIN_FAULT_REFUSED, JOIN_FAULT_KEY, JOIN_FAULT_CLUSTER, JOIN_FAULT_UNDECIDED };

#endif
