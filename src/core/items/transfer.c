/* SPDX-License-Identifier: MIT
 *
 * Sends the messages of a transfer, and tracks the pieces that the host reads or writes, because the core does no I/O itself. Reads have
 * even tickets and writes odd ones, so that uploads and downloads can each count their own.
 */
#include "core/items/transfer.h"

#include "core/spread/links.h"

void transfer_send(struct turn *turn, uint32_t stream, struct item_message message)
{
    size_t size = ITEM_MESSAGE_HEAD_BYTES + message.name.size + message.body.size;
    struct writer w = writer_of(memory_resize(turn->memory, NULL, size), size);
    if (w.data == NULL) {
        turn->counters->drop_no_memory++;
        return;
    }

    item_message_encode(&w, &message);
    links_send(turn, stream, writer_bytes(&w));
    turn->counters->item_bytes_out += size;
    memory_free(turn->memory, w.data);
}

bool transfer_start_job(struct transfer_jobs *jobs, struct turn *turn, struct transfer_job job, struct hearsay_bytes bytes)
{
    bool is_write = bytes.size > 0;
    job.ticket = 2 * ++jobs->started + is_write;
    struct hearsay_event event = {
        .type = is_write ? HEARSAY_PIECE_WRITE : HEARSAY_PIECE_READ, .ticket = job.ticket, .change = job.piece, .payload = bytes};
    if (jobs->count == TRANSFER_JOBS_MAX || !inventory_notify(job.item, turn, event)) {
        return false;
    }

    jobs->list[jobs->count++] = job;
    return true;
}

bool transfer_end_job(struct transfer_jobs *jobs, uint32_t ticket, struct transfer_job *job)
{
    for (uint32_t i = 0; i < jobs->count; i++) {
        if (jobs->list[i].ticket == ticket) {
            *job = jobs->list[i];
            jobs->list[i] = jobs->list[--jobs->count];
            return true;
        }
    }
    return false;
}

void transfer_forget_item(struct transfer_jobs *jobs, const struct inventory_item *item)
{
    for (uint32_t i = 0; i < jobs->count; i++) {
        if (jobs->list[i].item == item) {
            jobs->list[i].item = NULL;
        }
    }
}
