/* SPDX-License-Identifier: MIT
 *
 * See item_clock.h.
 */
#include "core/items/item_clock.h"

#define ASKING_US UINT64_C(3000000)
#define KEPT_US UINT64_C(3600000000)
#define AGREEING_MS 5000
#define EXACT_MS 1000 /* a smaller difference may be the delay of a packet */
#define UNIX_MS_MAX (UINT64_C(1) << 48)

static int64_t offset_of_clock(uint64_t host_now, uint64_t unix_ms)
{
    return (int64_t)(unix_ms < UNIX_MS_MAX ? unix_ms : UNIX_MS_MAX) - (int64_t)(host_now / 1000);
}

void item_clock_set(struct item_clock *c, uint64_t host_now, uint64_t unix_ms)
{
    c->started_at = c->started_at != 0 ? c->started_at : host_now | 1;
    c->offset_ms = offset_of_clock(host_now, unix_ms);
}

void item_clock_hear(struct item_clock *c, uint64_t host_now, uint32_t slot, uint64_t unix_ms)
{
    uint32_t at = 0;
    for (uint32_t i = 0; i < ITEM_CLOCK_PEERS; i++) {
        if (c->peers[i].heard_at != 0 && c->peers[i].slot == slot) {
            at = i;
            break;
        }
        at = c->peers[i].heard_at < c->peers[at].heard_at ? i : at;
    }
    c->peers[at].heard_at = host_now | 1;
    c->peers[at].offset_ms = offset_of_clock(host_now, unix_ms);
    c->peers[at].slot = slot;
}

uint64_t item_clock_own_ms(const struct item_clock *c, uint64_t host_now)
{
    return host_now / 1000 + (uint64_t)c->offset_ms;
}

/* Returns their number. */
static uint32_t sort_clocks(const struct item_clock *c, uint64_t host_now, int64_t sorted[ITEM_CLOCK_PEERS + 1])
{
    uint32_t count = 1;
    sorted[0] = c->offset_ms;
    for (uint32_t i = 0; i < ITEM_CLOCK_PEERS; i++) {
        if (c->peers[i].heard_at != 0 && c->peers[i].heard_at + KEPT_US > host_now) {
            uint32_t at = count++;
            for (; at > 0 && sorted[at - 1] > c->peers[i].offset_ms; at--) {
                sorted[at] = sorted[at - 1];
            }
            sorted[at] = c->peers[i].offset_ms;
        }
    }
    return count;
}

bool item_clock_is_asking(const struct item_clock *c, uint64_t host_now, uint32_t others)
{
    int64_t sorted[ITEM_CLOCK_PEERS + 1];
    return c->started_at != 0 && c->started_at + ASKING_US > host_now && sort_clocks(c, host_now, sorted) <= (others < 2 ? others : 2);
}

static bool are_clocks_within(int64_t a, int64_t b, int64_t ms)
{
    return a - b <= ms && b - a <= ms;
}

uint64_t item_clock_ms(const struct item_clock *c, uint64_t host_now, bool *is_agreed)
{
    int64_t sorted[ITEM_CLOCK_PEERS + 1];
    uint32_t count = sort_clocks(c, host_now, sorted), agreeing = 0;
    int64_t median = sorted[count / 2];
    for (uint32_t i = 0; i < count; i++) {
        agreeing += are_clocks_within(sorted[i], median, AGREEING_MS);
    }
    *is_agreed = agreeing >= 2 && 2 * agreeing > count;
    return host_now / 1000 + (uint64_t)(*is_agreed && !are_clocks_within(median, c->offset_ms, EXACT_MS) ? median : c->offset_ms);
}
