/* SPDX-License-Identifier: MIT
 *
 * See sealed_frames.h.
 */
#include "cli/decode/sealed_frames.h"

#include "core/wire/hub_message.h"
#include "core/wire/message.h"

#define BLOCK_MAX (HUB_BODY_MAX + 128)

static struct hearsay_bytes skip_bytes(struct hearsay_bytes bytes, size_t count)
{
    return bytes_of(bytes.data + count, bytes.size - count);
}

static struct unfinished_frame *find_unfinished(struct sealed_frames *frames, const struct frame_datagram *ends)
{
    for (struct unfinished_frame *f = frames->open; f < frames->open + SEALED_FRAMES_OPEN_MAX; f++) {
        if (f->bytes.size > 0 && address_same_place(&f->from, &ends->from) && address_same_place(&f->to, &ends->to)) {
            return f;
        }
    }
    return NULL;
}

static void keep_unfinished(struct sealed_frames *frames, const struct frame_segment *segment, struct hearsay_bytes rest)
{
    size_t place = 0;
    while (place < SEALED_FRAMES_OPEN_MAX && frames->open[place].bytes.size > 0) {
        place++;
    }

    struct unfinished_frame *f = &frames->open[place < SEALED_FRAMES_OPEN_MAX ? place : frames->replaced++ % SEALED_FRAMES_OPEN_MAX];
    f->from = segment->data.from;
    f->to = segment->data.to;
    f->sequence = segment->sequence + (uint32_t)segment->data.payload.size;
    text_set(&f->bytes, rest);
}

static bool cut_frames(struct sealed_frames *frames, const struct frame_segment *segment, struct hearsay_bytes rest)
{
    bool is_read = false;
    while (rest.size > 0 && rest.data[0] == MESSAGE_ENCRYPT) {
        size_t block = rest.size < SEALED_FRAME_HEAD ? 0 : bytes_get_u32(rest.data + 1);
        if (block > BLOCK_MAX) {
            break;
        }
        if (rest.size < SEALED_FRAME_HEAD + block) {
            keep_unfinished(frames, segment, rest);
            break;
        }

        struct frame_datagram frame = segment->data;
        frame.payload = bytes_of(rest.data, SEALED_FRAME_HEAD + block);
        is_read |= frames->show(frames->context, &frame, text_bytes(&frames->label));
        rest = skip_bytes(rest, frame.payload.size);
    }
    return is_read;
}

/* Ciphertext may begin like a label, but is rarely followed by the head of a frame. */
static struct hearsay_bytes take_label(struct sealed_frames *frames, struct hearsay_bytes data)
{
    if (data.size < 2 || data.data[0] != MESSAGE_LABEL || data.size - 2 < data.data[1]) {
        return data;
    }

    struct hearsay_bytes rest = skip_bytes(data, 2U + data.data[1]);
    bool begins_stream = rest.size == 0 || (rest.size > 1 && rest.data[0] == MESSAGE_ENCRYPT && rest.data[1] == 0);
    if (begins_stream) {
        text_set(&frames->label, bytes_of(data.data + 2, data.data[1]));
    }
    return rest;
}

bool sealed_frames_take(struct sealed_frames *frames, const struct frame_segment *segment)
{
    struct hearsay_bytes data = segment->data.payload;
    struct unfinished_frame *f = data.size == 0 ? NULL : find_unfinished(frames, &segment->data);
    uint32_t repeated = f == NULL ? 0 : f->sequence - segment->sequence;
    if (f != NULL && repeated > 2 * BLOCK_MAX) { /* a segment is missing */
        text_deinit(&f->bytes);
        f = NULL;
    }
    if (f == NULL) {
        return cut_frames(frames, segment, take_label(frames, data));
    }
    if (repeated >= data.size) {
        return false;
    }

    struct text joined = text_take(&f->bytes);
    text_put(&joined, data.data + repeated, data.size - repeated);
    bool is_read = cut_frames(frames, segment, text_bytes(&joined));
    text_deinit(&joined);
    return is_read;
}

void sealed_frames_deinit(struct sealed_frames *frames)
{
    for (size_t i = 0; i < SEALED_FRAMES_OPEN_MAX; i++) {
        text_deinit(&frames->open[i].bytes);
    }
    text_deinit(&frames->label);
}
