/* SPDX-License-Identifier: MIT
 *
 * See changes.h.
 */
#include "core/store/changes.h"

void changes_init(struct changes *c, const struct hearsay_allocator *memory, uint32_t most)
{
    *c = (struct changes){.memory = memory, .most = most};
}

void changes_deinit(struct changes *c)
{
    memory_free(c->memory, c->ids);
    *c = (struct changes){.memory = c->memory};
}

void changes_start_at(struct changes *c, uint64_t number)
{
    c->newest = c->oldest = number > c->newest ? number : c->newest;
}

static bool grow(struct changes *c)
{
    uint32_t size = c->size == 0 ? 64 : c->size * 2;
    uint64_t *ids = memory_resize(c->memory, NULL, size * sizeof *ids);
    if (ids == NULL) {
        return false;
    }
    for (uint64_t i = c->oldest + 1; i <= c->newest; i++) {
        ids[i % size] = c->ids[i % c->size];
    }
    memory_free(c->memory, c->ids);
    c->ids = ids;
    c->size = size;
    return true;
}

void changes_add(struct changes *c, uint64_t id)
{
    if (c->newest - c->oldest == c->size && (c->size * 2 > c->most || !grow(c))) {
        c->oldest++; /* full: the oldest is forgotten */
    }
    c->newest++;
    if (c->size == 0) {
        c->oldest = c->newest;
        return;
    }
    c->ids[c->newest % c->size] = id;
}

bool changes_next(const struct changes *c, uint64_t *number, uint64_t *id)
{
    if (*number >= c->newest) {
        return false;
    }
    *id = c->ids[++*number % c->size];
    return true;
}
