/* SPDX-License-Identifier: MIT
 *
 * Holds what downloads and uploads share: messages on a link, and the jobs that wait for the host to read or write a piece.
 */
#ifndef HEARSAY_ITEMS_TRANSFER_H
#define HEARSAY_ITEMS_TRANSFER_H

#include "core/items/inventory.h"

/* The most pieces that are requested on one connection and have not arrived. Fewer would slow down distant transfers. Holders refuse
 * further requests, so a higher limit would not work with older nodes. */
#define TRANSFER_REQUESTS_MAX 12

/* The most pieces that wait for the host to read them, or to write them. A transfer that finds no room is closed, so this must stay well
 * above TRANSFER_REQUESTS_MAX. */
#define TRANSFER_JOBS_MAX 48

struct transfer_job {
    struct inventory_item *item; /* NULL if the item was dropped meanwhile */
    uint64_t sender;             /* for a write: the reputation key of the member that sent the piece */
    uint32_t ticket, stream, piece;
};

struct transfer_jobs {
    struct transfer_job list[TRANSFER_JOBS_MAX];
    uint32_t count, started;
};

void transfer_send(struct turn *turn, uint32_t stream, struct item_message message);
/* Asks the host to write these bytes, or to read the piece if there are none. Returns false if there is no room for the job. */
bool transfer_start_job(struct transfer_jobs *jobs, struct turn *turn, struct transfer_job job, struct hearsay_bytes bytes);
/* Moves the job with this ticket to *job. Returns false if there is none. */
bool transfer_end_job(struct transfer_jobs *jobs, uint32_t ticket, struct transfer_job *job);
void transfer_forget_item(struct transfer_jobs *jobs, const struct inventory_item *item);

#endif
