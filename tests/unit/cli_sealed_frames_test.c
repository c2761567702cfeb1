/* SPDX-License-Identifier: MIT
 *
 * decode finds the frames of a connection to a hub, however TCP has cut, repeated or lost them.
 */
#include "cli/decode/sealed_frames.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define FIRST_SEQUENCE (UINT32_MAX - 9) /* it wraps */

static const uint8_t stream[] = "\n\0\0\0\3one\n\0\0\0\3two\n\0\0\0\5three";
static const size_t stream_size = sizeof stream - 1;

static bool note_frame(void *seen, const struct frame_datagram *frame, struct hearsay_bytes)
{
    text_put(seen, frame->payload.data + SEALED_FRAME_HEAD, frame->payload.size - SEALED_FRAME_HEAD);
    text_puts(seen, " ");
    return true;
}

static void expect_frames(const char *wanted, size_t segments[][2], size_t count)
{
    struct text seen = {0};
    struct sealed_frames frames = {note_frame, .context = &seen};
    for (size_t i = 0; i < count; i++) {
        struct frame_datagram data = {.from.size = 4, .to.size = 4, .payload = {stream + segments[i][0], segments[i][1] - segments[i][0]}};
        (void)sealed_frames_take(&frames, &(struct frame_segment){data, .sequence = FIRST_SEQUENCE + (uint32_t)segments[i][0]});
    }

    assert_string_equal(seen.data, wanted);
    sealed_frames_deinit(&frames);
    text_deinit(&seen);
}

static void segments_may_end_anywhere(void **)
{
    for (size_t first = 0; first <= stream_size; first++) {
        for (size_t second = first; second <= stream_size; second++) {
            expect_frames("one two three ", (size_t[][2]){{0, first}, {first, second}, {second, stream_size}}, 3);
        }
    }
}

static void repeated_and_lost_segments_spoil_no_later_frame(void **)
{
    expect_frames("one two three ", (size_t[][2]){{0, 10}, {0, 10}, {6, stream_size}}, 3);
    expect_frames("one three ", (size_t[][2]){{0, 10}, {16, stream_size}}, 2);
    expect_frames("two three ", (size_t[][2]){{6, 8}, {8, stream_size}}, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(segments_may_end_anywhere),
        cmocka_unit_test(repeated_and_lost_segments_spoil_no_later_frame),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
