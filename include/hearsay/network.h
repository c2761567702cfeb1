/* SPDX-License-Identifier: MIT
 *
 * What a node has measured about its network, and which of its options it had to correct. These are the bare facts; the list of problems
 * puts them into words.
 */
#ifndef HEARSAY_NETWORK_H
#define HEARSAY_NETWORK_H

#include <hearsay/hearsay.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Later releases may add kinds. */
enum hearsay_trouble_kind {
    HEARSAY_TROUBLE_UDP_BLOCKED = 0, /* the member answers over TCP only */
    HEARSAY_TROUBLE_TCP_BLOCKED = 1, /* the member answers over UDP only */
    HEARSAY_TROUBLE_LOSSY = 2,       /* figure: percent of the pings that get no answer */
    HEARSAY_TROUBLE_UNSTABLE = 3,    /* it fails and returns again and again; figure: failures so far */
    HEARSAY_TROUBLE_ADDRESS = 4,     /* it reaches others, but they do not reach the address that it advertises */
    HEARSAY_TROUBLE_LARGE_PACKETS = 5, /* the path to it drops large packets; figure: the size in bytes that this node keeps to */
    HEARSAY_TROUBLE_NO_DIRECT_PATH = 6 /* it answers this node only through other members; never about the node itself */
};

/* A trouble that a node has with nearly all members is reported once, about the node itself. */
struct hearsay_trouble {
    enum hearsay_trouble_kind kind;
    uint32_t figure;
    uint64_t since_us;              /* on the host's clock */
    const char *name;               /* of the member; valid during the visit */
    struct hearsay_address address; /* that it advertises */
    struct hearsay_address seen_at; /* HEARSAY_TROUBLE_ADDRESS of another member: where its packets come from; size 0 = unknown */
    bool is_self;
};

typedef void hearsay_trouble_visitor(void *context, const struct hearsay_trouble *trouble);

/* Calls visit for each current trouble. visit may read the node but must not change it. Costs almost nothing on a healthy network. */
HEARSAY_API void hearsay_each_trouble(const struct hearsay_node *node, hearsay_trouble_visitor *visit, void *context);

/* An option whose value would keep the node from detecting failures. If used equals given, the node only warns. */
struct hearsay_correction {
    const char *option, *rule; /* static; the rule continues the sentence "It must be" */
    uint32_t given, used;
};

/* Returns the corrections that hearsay_create made, and NULL after the last. They live as long as the node. */
HEARSAY_API const struct hearsay_correction *hearsay_correction_at(const struct hearsay_node *node, size_t index);

/* The largest datagram that passes the paths to all members; 0 = no limit was found. The node keeps to it. The host should make the
 * segments of new TCP connections as small, or these stall. */
HEARSAY_API uint32_t hearsay_packet_limit(const struct hearsay_node *node);

#ifdef __cplusplus
}
#endif
#endif
