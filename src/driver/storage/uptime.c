/* SPDX-License-Identifier: MIT
 *
 * See uptime.h.
 */
#include "driver/storage/uptime.h"

#include "core/base/bytes.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#define JUMP_MS 5000 /* a mark that is further from the expected one means that the clock was set */
#define REBOOT_MS 600000

uint64_t uptime_boot(void)
{
    char id[40];
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    ssize_t size = read(fd, id, sizeof id);
    close(fd);
    return size <= 0 ? 0 : bytes_hash(bytes_of(id, (size_t)size), 0);
}

uint64_t uptime_ms(void)
{
    struct timespec up = {0};
    (void)clock_gettime(CLOCK_BOOTTIME, &up);
    return (uint64_t)up.tv_sec * 1000 + (uint64_t)up.tv_nsec / 1000000;
}

/* After a reboot at least the uptime has passed. But the file may also come from another machine, so we believe that only of a mark from
 * the future, and soon after the boot. */
uint64_t uptime_clock(uint64_t mark, const struct uptime_stamp *stamp, uint64_t boot, uint64_t now_ms)
{
    if (stamp->boot == 0 || boot == 0) {
        return mark;
    }
    if (stamp->boot == boot) {
        return mark + ((now_ms > stamp->uptime_ms ? now_ms - stamp->uptime_ms : 0) << 16);
    }
    return mark + (mark >> 16 > (uint64_t)time(NULL) * 1000 + JUMP_MS && now_ms < REBOOT_MS ? now_ms << 16 : 0);
}

void uptime_restamp(struct uptime_stamp *stamp, uint64_t former, uint64_t mark, uint64_t boot, uint64_t now_ms)
{
    uint64_t expected = uptime_clock(former, stamp, boot, now_ms);
    if ((mark > expected ? mark - expected : expected - mark) >> 16 > JUMP_MS) {
        stamp->steady = mark < former ? mark : former;
    }
    stamp->boot = boot;
    stamp->uptime_ms = now_ms;
}
