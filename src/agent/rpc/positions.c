/* SPDX-License-Identifier: MIT
 *
 * See positions.h.
 */
#include "agent/rpc/positions.h"

#include <stdlib.h>

struct position {
    uint64_t life, number;
};

static int by_life(const void *a, const void *b)
{
    const struct position *one = a, *other = b;
    return (one->life > other->life) - (one->life < other->life);
}

void positions_add(struct positions *p, uint64_t life, uint64_t number)
{
    text_put(&p->all, &(struct position){life, number}, sizeof(struct position));
}

void positions_sort(struct positions *p)
{
    struct position *all = (void *)p->all.data;
    size_t count = p->all.size / sizeof *all;
    if (count == 0) {
        return;
    }

    qsort(all, count, sizeof *all, by_life);

    p->sorted = 1;
    for (size_t i = 1; i < count; i++) {
        struct position *last = &all[p->sorted - 1];
        if (all[i].life != last->life) {
            all[p->sorted++] = all[i];
        } else if (all[i].number > last->number) {
            last->number = all[i].number;
        }
    }
    p->all.size = p->sorted * sizeof *all;
}

uint64_t positions_number(const struct positions *p, uint64_t life)
{
    const struct position key = {.life = life};
    const struct position *found = p->sorted == 0 ? nullptr : bsearch(&key, p->all.data, p->sorted, sizeof key, by_life);
    return found == nullptr ? 0 : found->number;
}

void positions_deinit(struct positions *p)
{
    text_deinit(&p->all);
    p->sorted = 0;
}
