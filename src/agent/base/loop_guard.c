/* SPDX-License-Identifier: MIT
 *
 * See loop_guard.h. These take the place of the C library's functions of the same names, for this program and the libraries that it loads.
 */
#include "agent/base/loop_guard.h"

#include "agent/base/turn_clock.h"
#include "driver/input_limit.h"

#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Thread_local bool is_guarded;

__attribute__((visibility("default"))) int fsync(int fd)
{
    CHECK(!is_guarded);
    return (int)syscall(SYS_fsync, fd);
}

__attribute__((visibility("default"))) int fdatasync(int fd)
{
    CHECK(!is_guarded);
    return (int)syscall(SYS_fdatasync, fd);
}

void loop_guard_begin(void)
{
#ifdef HEARSAY_DEBUG
    const char *strict = "time";
#else
    const char *strict = getenv("HEARSAY_STRICT");
#endif
    is_guarded = strict != NULL;
    input_limit_ns = is_guarded && strcmp(strict, "time") == 0 ? TURN_MOST_NS : 0;
}

void loop_guard_end(void)
{
    is_guarded = false;
    input_limit_ns = 0;
}
