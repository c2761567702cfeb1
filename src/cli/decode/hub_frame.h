/* SPDX-License-Identifier: MIT
 *
 * Decrypts one frame of a connection to a hub, and names its fields.
 */
#ifndef HEARSAY_DECODE_HUB_FRAME_H
#define HEARSAY_DECODE_HUB_FRAME_H

#include "core/base/memory.h"

#include <hearsay/inspect.h>

struct hub_frame {
    struct buffer plain; /* the rest borrows from it */
    struct hearsay_dissection message;
    struct hearsay_bytes datagram; /* the packet that it carries, still encrypted; or empty */
};

/* Returns false if no key opens it, or if it is a frame of another protocol. Either way, the caller frees `plain`. */
bool hub_frame_open(struct hub_frame *frame, const struct hearsay_inspect_options *keys, struct hearsay_bytes label,
                    struct hearsay_bytes sealed);

#endif
