/* SPDX-License-Identifier: MIT
 *
 * See sweep.h.
 */
#include "cli/kv/sweep.h"

#include "cli/clock.h"

#include <hearsay/services.h>
#include <unistd.h>

constexpr uint64_t QUIET_US = 500000; /* shorter work shows no progress */
constexpr uint64_t PROGRESS_US = 100000;

struct sweeping {
    const struct sweep *sweep;
    struct puts deletes;
    uint64_t show_at_us;
    bool has_shown;
};

static void print_count(const struct sweeping *s, const char *end)
{
    fprintf(stderr, "\r%llu deleted%s", (unsigned long long)s->deletes.done, end);
}

static void show_progress(void *context)
{
    struct sweeping *s = context;
    uint64_t now_us = clock_now_us();
    if (now_us >= s->show_at_us) {
        s->show_at_us = now_us + PROGRESS_US;
        s->has_shown = true;
        print_count(s, "");
    }
}

static bool delete_key(void *context, const struct kv_item *item)
{
    struct sweeping *s = context;
    const struct sweep *sweep = s->sweep;
    show_progress(s);

    bool stays =
        bytes_begin_with(item->key, HEARSAY_SERVICE_PREFIX) || (sweep->spares != nullptr && sweep->spares(sweep->context, item->key));
    return stays || puts_add(&s->deletes, 0, item->key, nullptr, 0);
}

bool sweep_run(const struct sweep *sweep, uint64_t *deleted)
{
    struct sweeping s = {.sweep = sweep, .show_at_us = isatty(STDERR_FILENO) != 0 ? clock_now_us() + QUIET_US : UINT64_MAX};
    if (!puts_begin(&s.deletes, sweep->goal)) {
        return false;
    }
    s.deletes.show_progress = show_progress;
    s.deletes.context = &s;

    bool is_walked = kv_walk(sweep->prefix, false, delete_key, &s);
    bool is_confirmed = puts_end(&s.deletes);
    if (s.has_shown) {
        print_count(&s, "\n");
    }

    *deleted = s.deletes.done;
    if (is_walked && is_confirmed) {
        return true;
    }

    /* If the agent has refused nothing, the cause has been printed already. */
    const char *cause = s.deletes.wrong[0] != '\0' ? s.deletes.wrong : "run the command again";
    return COMMAND_FAIL_FALSE("not all %s were deleted: %s; %llu %s confirmed", sweep->what, cause, (unsigned long long)*deleted,
                              *deleted == 1 ? "delete was" : "deletes were");
}
