/* SPDX-License-Identifier: MIT
 *
 * Rows of the benchmark `scale` about a single agent: thousands of services, a list of nothing but deleted keys, a store on disk that
 * becomes empty, and a thousand idle clients.
 */
#ifndef HEARSAY_BENCH_SCALE_ALONE_H
#define HEARSAY_BENCH_SCALE_ALONE_H

void scale_alone(bool is_quick);

#endif
