/* SPDX-License-Identifier: MIT
 *
 * Reads the state of this layer for the views of turn/hub_view.h.
 */
#ifndef HEARSAY_HUBS_HUB_REPORT_H
#define HEARSAY_HUBS_HUB_REPORT_H

#include "core/hubs/hub_parts.h"
#include "core/turn/hub_view.h"

struct hub_view hub_report_view(const struct hubs *h, const struct turn *turn);
bool hub_report_reaches(const struct hubs *h, const struct turn *turn, const struct hearsay_member *member);
struct hub_attachment hub_report_next_attachment(const struct hubs *h, uint64_t after);
uint32_t hub_report_attached_members(const struct hubs *h);

#endif
