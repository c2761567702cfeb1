/* SPDX-License-Identifier: MIT
 *
 * Captures and dumps: any file gives datagrams that can be read to their ends, or one line that says what is wrong with it.
 */
#include "fuzz.h"

#include "cli/decode/capture.h"
#include "cli/decode/dump.h"
#include "cli/decode/flows.h"
#include "cli/decode/sealed_frames.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static volatile uint64_t sum; /* reads every byte, so that the sanitizer sees it */

static void touch(void *context, const struct frame_datagram *datagram)
{
    ++*(size_t *)context;
    for (size_t i = 0; i < datagram->payload.size; i++) {
        sum = sum * 31 + datagram->payload.data[i];
    }
    FUZZ_CHECK(datagram->from.size == datagram->to.size);
}

static bool touch_frame(void *, const struct frame_datagram *frame, struct hearsay_bytes label)
{
    FUZZ_CHECK(frame->payload.size >= SEALED_FRAME_HEAD && label.size <= HEARSAY_LABEL_MAX);
    return frame->payload.data[frame->payload.size - 1] == 0;
}

static struct flows flows;
static struct sealed_frames frames = {.show = touch_frame};

static void take_segment(void *, const struct frame_segment *segment)
{
    (void)sealed_frames_take(&frames, segment);
    flows_take(&flows, segment);
}

static bool ends_with_zero(void *, struct hearsay_bytes datagram)
{
    return datagram.data[datagram.size - 1] == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static int file = -1;
    size_t count = 0;
    char path[64], error[300] = "";
    struct source source;
    struct frame_sink sink = {.show = touch, .context = &count, .is_whole = ends_with_zero, .take_segment = take_segment};
    flows.sink = &sink;
    file = file < 0 ? memfd_create("capture", MFD_CLOEXEC) : file;
    FUZZ_CHECK(file >= 0 && ftruncate(file, 0) == 0 && pwrite(file, data, size, 0) == (ssize_t)size);
    snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    FUZZ_CHECK(source_open(&source, path, error, sizeof error));
    bool is_fine = (capture_is(&source) ? capture_read : dump_read)(&source, &sink, error, sizeof error);
    flows_finish(&flows);
    sealed_frames_deinit(&frames);
    FUZZ_CHECK(is_fine || (error[0] != '\0' && strchr(error, '\n') == NULL));
    FUZZ_CHECK(count <= size);
    source_close(&source);
    return 0;
}
