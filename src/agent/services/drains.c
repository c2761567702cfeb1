/* SPDX-License-Identifier: MIT
 *
 * See drains.h. The client repeats its request several times a second, so nothing here needs a timer.
 */
#include "agent/services/own.h"

#include "agent/log/log.h"
#include "common/rpc/json.h"

#include <strings.h>

struct drain {
    struct drain *previous, *next;
    const void *client;
    char *name, *reason;
    enum drain_stage stage;
};

static bool covers(const struct drain *drain, const struct own *own)
{
    return strcasecmp(drain->name, own->d.name) == 0;
}

static bool is_at_work(const struct drain *drain)
{
    return drain != nullptr && (drain->stage == DRAIN_DELAY || drain->stage == DRAIN_OUT || drain->stage == DRAIN_VERIFY);
}

static struct drain *find_by_name(const struct registry *r, const char *name)
{
    struct drain *drain = r->drains;
    while (drain != nullptr && strcasecmp(drain->name, name) != 0) {
        drain = drain->next;
    }
    return drain;
}

static bool is_serving(const struct own *own)
{
    return registry_is_healthy(own) && !offered_is_refused(own);
}

/* ---- out and back ---- */

/* reason nullptr puts it back. */
static void mark(struct own *own, const char *reason)
{
    struct registry *r = own->registry;
    if (reason != nullptr && own->drained != nullptr && strcmp(reason, own->drained) == 0) {
        return;
    }

    (void)registry_set_drained(r, own->d.id, reason);
    registry_keep_drained(r, own);

    own->renewed_ms = (int64_t)uv_now(r->agent->loop);
    registry_publish_later(r, own, 0);
}

static void take_out(struct own *own, const char *reason)
{
    for (size_t i = 0; own->drained == nullptr && i < own->d.check_count; i++) {
        own->checks[i]->warned_before_drain = own->checks[i]->state == HEARSAY_SERVICE_WARNING;
    }

    offered_forget(own);
    mark(own, reason);
}

/* A warning that is older than the drain says nothing about the command, and must not block every deploy. */
static bool has_passed(const struct check *check)
{
    return check_has_succeeded(check) && (check->last_result == HEARSAY_SERVICE_PASSING || check->warned_before_drain);
}

static void explain_check(const struct check *check, struct text *fault)
{
    text_printf(fault, "its check '%s' ", check->definition->name);

    if (!check->is_result_fresh) {
        text_puts(fault, check->definition->kind == CHECK_TTL ? "has had no report since the command" : "has no new result");
    } else if (check->last_result == HEARSAY_SERVICE_PASSING) {
        text_puts(fault, "has not reached its success_threshold");
    } else {
        text_printf(fault, "%s: %.*s", check->last_result == HEARSAY_SERVICE_WARNING ? "warns" : "fails",
                    (int)strcspn(check->output, "\r\n"), check->output);
    }
}

/* Appends why it does not serve yet, if that is so. */
static void examine(struct own *own, struct slice *slice, struct text *fault)
{
    if (own->is_vacant) {
        text_puts(fault, "it has not registered again");
        return;
    }

    for (size_t i = 0; i < own->d.check_count; i++) {
        if (!has_passed(own->checks[i])) {
            check_hasten(own->checks[i]);
            if (fault->size == 0) {
                explain_check(own->checks[i], fault);
            }
        }
    }
    if (fault->size > 0) {
        return;
    }

    if (registry_lacks_address(own)) {
        text_printf(fault, "its host name %s has no address", own->d.host);
        return;
    }

    int error = slice_is_over(slice) ? OFFERED_PENDING : offered_test(own);
    if (error != 0) {
        struct hearsay_address address = offered_address(own);
        text_printf(fault, "it accepts no connection at its offered address %s (%s)", ADDRESS_TEXT(&address),
                    error == OFFERED_PENDING ? "no answer" : strerror(error));
    }
}

static void verify(struct own *own, struct slice *slice, struct drain_report *report)
{
    struct text fault = {};
    examine(own, slice, &fault);

    if (fault.size == 0) {
        mark(own, nullptr);
    } else if (report->fault.size == 0) {
        text_printf(&report->fault, "%s does not serve: %s", own->d.id, fault.data);
    }
    text_deinit(&fault);
}

/* ---- steps ---- */

static void doubt_checks(struct own *own)
{
    for (size_t i = 0; i < own->d.check_count; i++) {
        check_doubt(own->checks[i]);
    }
}

static void advance(struct own *own, const struct drain_request *request, bool is_new_stage, struct slice *slice,
                    struct drain_report *report)
{
    if (request->stage == DRAIN_OUT || (request->stage == DRAIN_DELAY && own->drained == nullptr)) {
        take_out(own, request->reason);
    } else if (request->stage == DRAIN_CANCEL && own->drained != nullptr) {
        if (!own->is_vacant && strcmp(own->drained, request->reason) == 0) {
            mark(own, nullptr);
        }
    } else if (request->stage == DRAIN_VERIFY && own->drained != nullptr) {
        if (is_new_stage) {
            doubt_checks(own);
        }
        verify(own, slice, report);
    } else if (request->stage == DRAIN_FAILED && own->drained != nullptr) {
        mark(own, request->reason);
        offered_forget(own);
    }
}

static void add_to_report(const struct own *own, struct drain_report *report)
{
    report->instances++;
    report->serving += is_serving(own);
    report->drained += own->drained != nullptr;
    report->maintenance = own->maintenance != nullptr ? own->maintenance : report->maintenance;
}

static struct drain *begin_drain(struct registry *r, const struct drain_request *request)
{
    drains_forget(r, request->client);

    struct drain *drain = must(malloc(sizeof *drain));
    *drain = (struct drain){.client = request->client, .name = must(strdup(request->name)), .reason = must(strdup(request->reason))};
    LINKED_PREPEND(r->drains, drain);
    return drain;
}

static void on_saved(void *, const char *)
{
    /* The journal reports a failure, and tries again. A failing disk is no reason to stop a deploy. */
}

void drains_step(struct registry *r, const struct drain_request *request, struct drain_report *report)
{
    struct drain *drain = find_by_name(r, request->name);
    if (drain != nullptr && drain->client != request->client) {
        *report = (struct drain_report){.rival = drain->reason};
        return;
    }

    drain = drain != nullptr ? drain : begin_drain(r, request);
    bool is_new_stage = drain->stage != request->stage, was_at_work = is_at_work(drain);
    drain->stage = request->stage;

    struct slice slice = {};
    uint32_t was_drained = 0;
    *report = (struct drain_report){.maintenance = r->maintenance};
    for (struct own *own = r->first; own != nullptr; own = own->next) {
        if (covers(drain, own)) {
            was_drained += own->drained != nullptr;
            advance(own, request, is_new_stage, &slice, report);
            add_to_report(own, report);
        }
    }

    if ((is_at_work(drain) && !was_at_work) || (is_new_stage && request->stage == DRAIN_FAILED)) {
        log_put(LOG_INFO, "agent: service '%s' is out: %s", drain->name, request->reason);
    } else if (is_new_stage && request->stage == DRAIN_CANCEL) {
        log_put(LOG_INFO, "agent: service '%s' is back before its drain's command, since too few other instances serve", drain->name);
    } else if (was_drained > 0 && report->drained == 0) {
        log_put(LOG_INFO, "agent: service '%s' serves again after its drain", drain->name);
    }
    if (is_new_stage && r->journal.lines.size > 0) {
        journal_sync(&r->journal, on_saved, nullptr);
    }
}

static void free_drain(struct registry *r, struct drain *drain)
{
    LINKED_REMOVE(r->drains, drain);
    free(drain->name);
    free(drain->reason);
    free(drain);
}

void drains_forget(struct registry *r, const void *client)
{
    struct drain *drain = r->drains;
    while (drain != nullptr && drain->client != client) {
        drain = drain->next;
    }
    if (drain == nullptr) {
        return;
    }

    if (is_at_work(drain) && r->agent->state == AGENT_IS_RUNNING) {
        char *reason = text_format("%s was interrupted", drain->reason);
        drains_step(r, &(struct drain_request){client, drain->name, reason, DRAIN_FAILED}, &(struct drain_report){});
        free(reason);
    }
    free_drain(r, drain);
}

void drains_close(struct registry *r)
{
    while (r->drains != nullptr) {
        free_drain(r, r->drains);
    }
}

/* ---- for the rest of the agent, and for other hosts ---- */

bool drains_hold_out(const struct own *own)
{
    return is_at_work(find_by_name(own->registry, own->d.name));
}

/* Another instance of the same service at this agent, or nullptr. A kept place comes first. */
static struct own *find_sibling(const struct own *own, bool must_be_drained)
{
    struct own *found = nullptr;
    for (struct own *other = own->registry->first; other != nullptr; other = other->next) {
        bool is_better = (found == nullptr || other->is_vacant) && (other->drained != nullptr || !must_be_drained);
        found = is_better && other != own && strcasecmp(other->d.name, own->d.name) == 0 ? other : found;
    }
    return found;
}

/* A drain at work takes any successor out. After it has failed, only an instance that is still out can pass that on. */
bool drains_keep_place(struct own *own)
{
    if (own->drained == nullptr || find_sibling(own, !drains_hold_out(own)) != nullptr) {
        return false;
    }

    registry_set_vacant(own->registry, own->d.id);
    registry_keep_vacancy(own->registry, own);
    return true;
}

void drains_adopt(struct own *own, bool has_new_id)
{
    struct own *former = has_new_id && own->registry->has_had_drain ? find_sibling(own, true) : nullptr;
    if (former != nullptr) {
        take_out(own, former->drained);
    }

    if (former != nullptr && former->is_vacant) {
        if (former->maintenance != nullptr) {
            (void)registry_set_reason(own->registry, own->d.id, former->maintenance);
            registry_keep_maintenance(own->registry, own);
        }
        registry_keep_removal(own->registry, former->d.id);
        registry_drop(own->registry, former);
    }

    const struct drain *drain = find_by_name(own->registry, own->d.name);
    if (is_at_work(drain) && own->drained == nullptr) {
        take_out(own, drain->reason);
    }
}

/* The services of an agent that is ending may be about to vanish. */
void drains_describe(void *agent, struct text *out)
{
    static const struct registry none;
    const struct registry *r = ((const struct agent *)agent)->registry != nullptr ? ((const struct agent *)agent)->registry : &none;
    struct text claimed = {}, unfit = {};

    for (const struct drain *drain = r->drains; drain != nullptr; drain = drain->next) {
        if (drain->stage == DRAIN_CLAIM || is_at_work(drain)) {
            json_item_str(&claimed, drain->name);
        }
    }
    for (const struct own *own = r->first; own != nullptr; own = own->next) {
        if (!is_serving(own) || r->agent->state != AGENT_IS_RUNNING) {
            json_item_str(&unfit, own->d.id);
        }
    }

    json_put(out, FIELDS(field_list("claimed", &claimed), field_list("unfit", &unfit)));
    text_deinit(&claimed);
    text_deinit(&unfit);
}
