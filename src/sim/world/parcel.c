/* SPDX-License-Identifier: MIT
 *
 * See parcel.h.
 */
#include "sim/world/parcel.h"

#include "common/text.h"
#include "core/base/bytes.h"

struct parcel *parcel_make(enum parcel_type type, const void *data, size_t size)
{
    struct parcel *parcel = must(malloc(sizeof *parcel + size));
    *parcel = (struct parcel){.type = type, .size = (uint32_t)size};
    bytes_copy(parcel->data, data, size);
    return parcel;
}

void parcel_push(struct parcel_queue *queue, struct parcel *parcel)
{
    parcel->next = NULL;
    *(queue->first == NULL ? &queue->first : &queue->last->next) = parcel;
    queue->last = parcel;
}

struct parcel *parcel_pop(struct parcel_queue *queue)
{
    struct parcel *parcel = queue->first;
    queue->first = parcel->next;
    return parcel;
}
