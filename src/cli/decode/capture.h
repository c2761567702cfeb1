/* SPDX-License-Identifier: MIT
 *
 * Captures: pcap (either byte order, µs or ns) and pcapng. One packet is in memory at a time.
 */
#ifndef HEARSAY_CLI_CAPTURE_H
#define HEARSAY_CLI_CAPTURE_H

#include "cli/decode/frame.h"
#include "cli/decode/source.h"

bool capture_is(struct source *source);
/* False with a line in error that names the offset. What came before the fault was shown. */
bool capture_read(struct source *source, struct frame_sink *sink, char *error, size_t size);

#endif
