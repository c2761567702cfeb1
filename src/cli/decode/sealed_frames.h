/* SPDX-License-Identifier: MIT
 *
 * Cuts encrypted frames (core/wire/frames.h) out of the TCP segments of a capture. A connection to a hub is usually older than the capture,
 * so any segment may begin a frame. Only an unfinished frame is kept. After a lost segment, the next one that begins a frame is read.
 */
#ifndef HEARSAY_DECODE_SEALED_FRAMES_H
#define HEARSAY_DECODE_SEALED_FRAMES_H

#include "cli/decode/frame.h"
#include "common/text.h"

#define SEALED_FRAMES_OPEN_MAX 64 /* unfinished at once; a further one replaces one of them */
#define SEALED_FRAME_HEAD 5

struct unfinished_frame {
    struct hearsay_address from, to;
    uint32_t sequence; /* of the next byte */
    struct text bytes; /* empty = this place is free */
};

/* Begins with zeros, but for the first two fields. */
struct sealed_frames {
    /* Gets a frame with its head, and the last label that began a connection. Returns true if it could read the frame. */
    bool (*show)(void *context, const struct frame_datagram *frame, struct hearsay_bytes label);
    void *context;
    struct text label;
    struct unfinished_frame open[SEALED_FRAMES_OPEN_MAX];
    size_t replaced;
};

/* Returns true if the segment has completed a frame that could be read. */
bool sealed_frames_take(struct sealed_frames *frames, const struct frame_segment *segment);
void sealed_frames_deinit(struct sealed_frames *frames);

#endif
