/* SPDX-License-Identifier: MIT
 *
 * Rows of the benchmark `scale` about commands that look at much: hearsay doctor at a large cluster, hearsay decode at a large capture.
 */
#ifndef HEARSAY_BENCH_SCALE_TOOLS_H
#define HEARSAY_BENCH_SCALE_TOOLS_H

void scale_tools(bool is_quick);

#endif
