/* SPDX-License-Identifier: MIT
 *
 * Bytes as text: a datagram in hex a line, or dumps with offsets and text columns as Wireshark, tshark, tcpdump, xxd, hexdump and od print
 * them.
 */
#ifndef HEARSAY_CLI_DUMP_H
#define HEARSAY_CLI_DUMP_H

#include "cli/decode/frame.h"
#include "cli/decode/source.h"

/* False with a line in error that names the line. What came before the fault was shown. */
bool dump_read(struct source *source, struct frame_sink *sink, char *error, size_t size);

#endif
