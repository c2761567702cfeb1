/* SPDX-License-Identifier: MIT
 *
 * See drain.h. Standard output belongs to the user's command, so all messages go to standard error.
 */
#include "cli/service/drain.h"

#include "agent/base/text.h"
#include "cli/base/plain.h"
#include "cli/base/value.h"
#include "cli/service/service.h"
#include "common/input/span.h"

#include <errno.h>

static constexpr size_t REASON_MAX = 120;   /* leaves room for the cause of a failure */
static constexpr uint64_t SETTLE_MS = 2000; /* for load balancers to learn that it is back, before the next host may go out */
static constexpr int TURN_IS_LOST = -1;     /* in place of an exit code: the instances are back, and the command has not run */

static const char *keep = "1", *delay = "5s", *wait_limit = "30s", *timeout = "60s", *reason = "";

/* ---- failures ---- */

/* Leaves the instances out, with the cause as their reason. Returns the exit code. */
static int give_up(struct drain *d, int code, const char *cause)
{
    const char *label = d->reason;
    char text[DRAIN_REASON_MAX + 1], *whole = text_format("%s failed: %s", label, cause);
    plain_into(text, sizeof text, bytes_of_string(whole));
    free(whole);

    d->reason = text;
    bool is_told = drain_step(d, DRAIN_FAILED);
    d->reason = label;

    if (is_told && d->state.instances == 0) {
        command_fail("%s", cause);
    } else {
        command_fail("%s.\n%s stays out on this host until a drain succeeds, or until `hearsay service maint ID --off`.", cause, d->name);
    }
    if (d->state.maintenance[0] != '\0') {
        command_fail("%s is also in an operator's maintenance: %s", d->name, d->state.maintenance);
    }
    return code;
}

static int give_up_after_signal(struct drain *d)
{
    return give_up(d, 128 + d->signal, "it was interrupted");
}

/* ---- the steps: each returns an exit code ---- */

/* The time begins anew after a restart of the agent, which may have offered the instances meanwhile. */
static int await_balancers(struct drain *d)
{
    uint64_t out_since_ms = drain_now_ms(), heard_ms = out_since_ms, connection = d->connections;

    for (uint64_t now = out_since_ms; d->signal == 0; now = drain_now_ms()) {
        bool is_answered = drain_step(d, DRAIN_DELAY), are_enough = true;
        out_since_ms = connection == d->connections ? out_since_ms : now;
        connection = d->connections;

        bool is_over = now - out_since_ms >= d->delay_ms;
        is_answered = is_answered && (!d->counts_on_others || drain_look_again(d, is_over, &are_enough));
        if (is_answered && are_enough) {
            heard_ms = now;
            drain_pause(d, 0); /* a signal may have come while the hosts were asked */
            if (is_over && d->signal == 0) {
                return EXIT_DONE;
            }
        } else if (is_answered && drain_step(d, DRAIN_CANCEL)) {
            return TURN_IS_LOST;
        } else if (now - heard_ms >= d->timeout_ms) {
            char cause[sizeof d->error];
            return give_up(d, EXIT_FAILED, memcpy(cause, d->error, sizeof cause));
        }
        drain_pause(d, DRAIN_POLL_MS);
    }
    return give_up_after_signal(d);
}

static int go_out(struct drain *d)
{
    while (drain_take_turn(d)) {
        drain_catch_signals();
        fprintf(stderr, "%s is out. The command starts in %g s.\n", d->name, (double)d->delay_ms / 1000);

        int code = await_balancers(d);
        if (code != TURN_IS_LOST) {
            return code;
        }
        fprintf(stderr, "%s is back, because too few instances on other hosts still serve.\n", d->name);
        drain_release_signals();
    }
    return EXIT_FAILED;
}

static int run_command(struct drain *d, char **command)
{
    char cause[200];
    if (!drain_start_child(d, command)) {
        snprintf(cause, sizeof cause, "the command cannot be started: %s", strerror(errno));
        return give_up(d, EXIT_FAILED, cause);
    }

    int code;
    while ((code = drain_reap_child(d)) < 0) {
        (void)drain_step(d, DRAIN_OUT); /* an agent that has restarted learns of the drain again */
        drain_pause(d, DRAIN_POLL_MS);
    }

    drain_pause(d, 0); /* Ctrl-C may have ended the child first */
    if (d->signal != 0) {
        return give_up_after_signal(d);
    }
    snprintf(cause, sizeof cause, "the command has exited with %d", code);
    return code == 0 ? EXIT_DONE : give_up(d, code, cause);
}

/* A new connection takes the instances out first, because an agent without a data directory has forgotten the drain. */
static bool verify(struct drain *d, uint64_t *connection)
{
    if ((!d->is_connected || *connection != d->connections) && !drain_step(d, DRAIN_OUT)) {
        return false;
    }

    *connection = d->connections;
    return drain_step(d, DRAIN_VERIFY);
}

static int await_service(struct drain *d)
{
    uint64_t began_ms = drain_now_ms(), connection = UINT64_MAX;

    for (uint64_t pause_ms = 10; d->signal == 0; pause_ms = pause_ms * 2 < DRAIN_POLL_MS ? pause_ms * 2 : DRAIN_POLL_MS) {
        uint64_t were_drained = d->state.drained;
        bool is_answered = verify(d, &connection);
        if (is_answered && d->state.instances > 0 && d->state.drained == 0) {
            return EXIT_DONE;
        }

        if (drain_now_ms() - began_ms >= d->timeout_ms) {
            char cause[sizeof d->error + 100];
            snprintf(cause, sizeof cause, "%g s after the command, %s", (double)d->timeout_ms / 1000,
                     !is_answered              ? d->error
                     : d->state.instances == 0 ? "the service has not registered again"
                                               : d->state.fault);
            return give_up(d, EXIT_FAILED, cause);
        }
        drain_pause(d, d->state.drained < were_drained ? 0 : pause_ms); /* the agent verifies many instances in portions */
    }
    return give_up_after_signal(d);
}

static void settle(struct drain *d)
{
    if (d->state.maintenance[0] != '\0') {
        plain_tame(d->state.maintenance);
        fprintf(stderr, "%s serves, but stays in an operator's maintenance: %s\n", d->name, d->state.maintenance);
    } else {
        fprintf(stderr, "%s serves again.\n", d->name);
    }

    uint64_t until_ms = drain_now_ms() + (d->delay_ms < SETTLE_MS ? d->delay_ms : SETTLE_MS);
    while (drain_step(d, DRAIN_CLAIM) && d->state.serving > 0 && d->signal == 0 && drain_now_ms() < until_ms) {
        drain_pause(d, DRAIN_POLL_MS);
    }
}

static int drain(struct drain *d, char **command)
{
    if (!drain_find_program(command[0]) || !drain_connect(d)) {
        return EXIT_FAILED;
    }
    if (d->state.instances == 0 && d->state.rival[0] == '\0') {
        return command_fail("%s has no instance of the service '%s', so the command was not run; give a name from `hearsay service list "
                            "--node %s`",
                            d->state.node, d->name, d->state.node);
    }

    int code = go_out(d);
    code = code == EXIT_DONE ? run_command(d, command) : code;
    code = code == EXIT_DONE ? await_service(d) : code;
    if (code == EXIT_DONE) {
        settle(d);
    }
    return code;
}

/* ---- the command line ---- */

static bool read_span_or_zero(const char *flag, const char *text, uint64_t *ms)
{
    int64_t span;
    *ms = 0;
    return (span_read(text, SPAN_BARE_SECONDS, &span) && span == 0) || value_span(flag, text, ms);
}

static int run(int count, char **arguments)
{
    struct drain d = {.name = arguments[0]};
    if (!value_number("keep", keep, 0, UINT32_MAX, &d.keep) || !read_span_or_zero("delay", delay, &d.delay_ms) ||
        !read_span_or_zero("wait", wait_limit, &d.wait_ms) || !value_span("timeout", timeout, &d.timeout_ms)) {
        return EXIT_USAGE;
    }

    char note[REASON_MAX + 1], label[sizeof note + sizeof "drain ()"];
    plain_into(note, sizeof note, bytes_of_string(reason));
    snprintf(label, sizeof label, note[0] == '\0' ? "drain" : "drain (%s)", note);
    d.reason = label;

    arguments[count] = nullptr;
    return drain(&d, arguments + 1);
}

static const struct flag flags[] = {
    {"keep", FLAG_TEXT, &keep, "N", "healthy instances that must remain on other hosts (default 1)"},
    {"wait", FLAG_TEXT, &wait_limit, "DURATION", "longest wait for those instances, or for another drain on this host (default 30s)"},
    {"delay", FLAG_TEXT, &delay, "DURATION", "time for load balancers to drop the instances and for requests to finish (default 5s)"},
    {"timeout", FLAG_TEXT, &timeout, "DURATION", "longest wait for the instances to serve after the command (default 60s)"},
    {"reason", FLAG_TEXT, &reason, "TEXT", "reason, shown to everybody"},
    COMMAND_RPC_FLAGS,
    {.name = nullptr},
};

const struct command command_service_drain = {
    .name = "service drain",
    .summary = "take a service out, run a command, and put it back",
    .usage = "service drain [flags] NAME -- COMMAND...",
    .text =
        "  Takes this host's instances of a service out, runs the command, and puts them back when they serve: their checks pass anew,\n"
        "  and their offered address accepts connections. Otherwise they stay out until the next good drain, and the exit code is not 0.\n"
        "  It does not begin while too few healthy instances would remain, and it never ends an operator's maintenance.\n"
        "  If the only other instance has just gone, it gives that host two minutes to reboot, or --wait if that is longer.\n\n"
        "    hearsay service drain web -- systemctl restart web\n",
    .flags = flags,
    .least = 2,
    .most = -1,
    .advice = "give the name of a service, then -- and a command",
    .flags_anywhere = true,
    .run = run,
};
