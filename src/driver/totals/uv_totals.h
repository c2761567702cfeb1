/* SPDX-License-Identifier: MIT
 *
 * The driver as the host of totals.h. It also has the calls of totals_uv.h, and these three for the agent.
 */
#ifndef HEARSAY_DRIVER_TOTALS_UV_TOTALS_H
#define HEARSAY_DRIVER_TOTALS_UV_TOTALS_H

#include "driver/totals/totals.h"

void uv_totals_open(struct hearsay_uv *uv, const struct hearsay_options *options);

struct totals *uv_totals_of(struct hearsay_uv *uv);
/* These are totals_change and totals_close, and carry out the node's outputs. */
[[nodiscard]] hearsay_err uv_totals_change(struct hearsay_uv *uv, const struct total_change *change);
void uv_totals_close(struct hearsay_uv *uv, uint32_t copies);

#endif
