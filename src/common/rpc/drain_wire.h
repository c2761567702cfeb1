/* SPDX-License-Identifier: MIT
 *
 * What `hearsay service drain` and the agents say to each other.
 */
#ifndef HEARSAY_RPC_DRAIN_WIRE_H
#define HEARSAY_RPC_DRAIN_WIRE_H

/* Each agent's answer to "may I count on your instances?": {"claimed":[NAME,…],"unfit":[ID,…]}. It names the services that a drain wants
 * to take out there, and the instances that do not serve. A member without this document has no drains. */
#define DRAIN_DOCUMENT "drains"

static constexpr unsigned DRAIN_REASON_MAX = 512; /* bytes, as many as are published */

/* The field Stage of the request `service-drain`. */
enum drain_stage {
    DRAIN_WAIT,   /* no other client of this agent can drain the service, and that is all */
    DRAIN_CLAIM,  /* the drains of other hosts do not count on its instances, which are still offered */
    DRAIN_OUT,    /* its instances are in maintenance */
    DRAIN_VERIFY, /* each is put back as soon as it serves */
    DRAIN_FAILED, /* those that are still out get the reason, and stay out */
    DRAIN_DELAY,  /* as DRAIN_OUT, but those that an earlier drain has left out keep their reason */
    DRAIN_CANCEL, /* undoes DRAIN_DELAY: those that have this drain's reason are put back at once */
};

#endif
