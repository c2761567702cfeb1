/* SPDX-License-Identifier: MIT
 *
 * See loop_guard.h.
 */
#include "agent/base/loop_guard.h"

#include "agent/base/turn_clock.h"
#include "driver/input_limit.h"

#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>

static void forbid_syncs(bool is_forbidden)
{
    void (*forbid)(bool);
    *(void **)&forbid = dlsym(RTLD_DEFAULT, "sync_guard_forbid");
    if (forbid != nullptr) {
        forbid(is_forbidden);
    }
}

void loop_guard_begin(void)
{
#ifdef HEARSAY_DEBUG
    const char *strict = "time";
#else
    const char *strict = getenv("HEARSAY_STRICT");
#endif
    forbid_syncs(strict != NULL);
    input_limit_ns = strict != NULL && strcmp(strict, "time") == 0 ? TURN_MOST_NS : 0;
}

void loop_guard_end(void)
{
    forbid_syncs(false);
    input_limit_ns = 0;
}
