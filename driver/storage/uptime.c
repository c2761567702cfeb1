/* SPDX-License-Identifier: MIT
 *
 * See uptime.h.
 */
#include "uptime.h"

#include "base/bytes.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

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
