/* SPDX-License-Identifier: MIT
 *
 * The insides of the driver's calls whose structs may grow, as src/core/abi/inside.h has them for the core.
 */
#ifndef HEARSAY_DRIVER_INSIDE_H
#define HEARSAY_DRIVER_INSIDE_H

#include <hearsay/hearsay_uv.h>

void hearsay_inside_uv_options(struct hearsay_uv_options *options);
struct hearsay_uv *hearsay_inside_uv_start(uv_loop_t *loop, const struct hearsay_uv_options *options, char *error, size_t size);
/* event_layout is that of who gets the events; the options are of today. */
int hearsay_inside_uv_run(const struct hearsay_uv_options *options, const char *const *peers, const struct hearsay_layout *event_layout);
hearsay_err hearsay_inside_uv_query(struct hearsay_uv *uv, const struct hearsay_question *question, uint32_t *ticket);
void hearsay_inside_uv_counters(const struct hearsay_uv *uv, struct hearsay_uv_counters *counters);
bool hearsay_inside_tape_replay(const char *path, const struct hearsay_options *options,
                                void (*on_output)(uint64_t now, const struct hearsay_output *output, void *user), void *user,
                                struct hearsay_tape_result *result, char *error, size_t size);

#endif
