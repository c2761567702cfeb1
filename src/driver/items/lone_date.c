/* SPDX-License-Identifier: MIT
 *
 * See lone_date.h.
 */
#include "driver/items/lone_date.h"

#include "driver/system.h"

struct lone_date lone_date_now(uint64_t boot, uint64_t own_ms)
{
    return (struct lone_date){.is_set = true, .own_ms = own_ms, .boot = boot, .uptime_ms = system_uptime_ms()};
}

uint64_t lone_date_age_ms(const struct lone_date *then, const struct lone_date *now)
{
    bool is_same_boot = then->boot != 0 && then->boot == now->boot;
    uint64_t now_ms = is_same_boot ? now->uptime_ms : now->own_ms, then_ms = is_same_boot ? then->uptime_ms : then->own_ms;
    return now_ms > then_ms ? now_ms - then_ms : 0;
}
