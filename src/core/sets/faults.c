/* SPDX-License-Identifier: MIT
 *
 * See faults.h.
 */
#include "core/sets/faults.h"

#include "core/base/bytes.h"
#include "core/turn/outbox.h"

#define FAULTS_PAUSE_MAX_US 16000000
#define FAULTS_KEPT_US 60000000
#define FAULTS_SLOW_US 5000000
#define FAULTS_RUN_MAX 15 /* fewer than the children of a node of the tree */

/* ---- events ---- */

void faults_report(const struct set_faults *faults, struct turn *turn, enum hearsay_set_request_type type, uint64_t position,
                   const char *failing, const char *peer)
{
    static const char *const verbs[] = {[HEARSAY_SET_LIST] = "list", [HEARSAY_SET_READ] = "read", [HEARSAY_SET_MERGE] = "merge"};
    struct hearsay_event event = {.type = HEARSAY_SET_ROW_FAILED, .name = faults->set_name, .change = position, .text = verbs[type]};
    event.from = failing;
    event.member.name = peer;
    outbox_notify(turn->outbox, &event);
}

static bool is_report_due(const struct turn *turn, uint64_t *report_at)
{
    bool is_due = turn->now >= *report_at;
    *report_at = is_due ? turn->now + FAULTS_REPORT_US : *report_at;
    return is_due;
}

void faults_check_wait(const struct set_faults *faults, struct turn *turn, const char *member, uint64_t since, uint64_t *report_at)
{
    if (turn->now - since > FAULTS_SLOW_US && is_report_due(turn, report_at)) {
        outbox_notify(turn->outbox, &(struct hearsay_event){.type = HEARSAY_SET_SLOW, .name = faults->set_name, .from = member});
    }
}

static void report_own_fault(const struct set_faults *faults, struct trial *trial, struct turn *turn, enum hearsay_set_request_type type,
                             uint64_t position, uint64_t *report_at)
{
    if (is_report_due(turn, report_at)) {
        faults_report(faults, turn, type, position, faults->own_name, trial->peer);
        trial->has_reported = true;
        trial->reported = position;
    }
}

/* ---- the table ---- */

static uint64_t position_in(const struct hearsay_set_request *request, size_t i)
{
    return request->type == HEARSAY_SET_LIST   ? request->range.first
           : request->type == HEARSAY_SET_READ ? request->positions[i]
                                               : request->rows[i].position;
}

static uint64_t content_in(const struct hearsay_set_request *request, size_t i)
{
    return request->type == HEARSAY_SET_MERGE ? bytes_hash(request->rows[i].content, 0) : 0;
}

/* The index of the fault for the request's row i, or faults->count. */
static uint32_t find_fault(const struct set_faults *faults, const struct hearsay_set_request *request, size_t i)
{
    for (uint32_t at = 0; at < faults->count; at++) {
        const struct set_fault *fault = &faults->all[at];
        if (fault->type == request->type && fault->position == position_in(request, i) && fault->content == content_in(request, i)) {
            return at;
        }
    }
    return faults->count;
}

static void forget_fault(struct set_faults *faults, uint32_t at)
{
    faults->unlisted -= faults->all[at].type == HEARSAY_SET_LIST;
    faults->all[at] = faults->all[--faults->count];
}

/* Notes that the request's first row has failed. Faults of listings displace others, because settling depends on them. */
static void note_fault(struct set_faults *faults, struct trial *trial, struct turn *turn, const struct hearsay_set_request *request)
{
    uint32_t at = find_fault(faults, request, 0);
    for (uint32_t i = 0; at == FAULTS_MAX && i < FAULTS_MAX && request->type == HEARSAY_SET_LIST; i++) {
        if (faults->all[i].type != HEARSAY_SET_LIST) {
            forget_fault(faults, i);
            at = faults->count;
        }
    }
    if (at == FAULTS_MAX) {
        return;
    }
    struct set_fault *fault = &faults->all[at];
    if (at == faults->count) {
        *fault = (struct set_fault){request->type, position_in(request, 0), content_in(request, 0), .pause_us = faults->first_pause_us / 2};
        faults->count++;
        faults->unlisted += request->type == HEARSAY_SET_LIST;
    }
    fault->pause_us = fault->pause_us < FAULTS_PAUSE_MAX_US / 2 ? 2 * fault->pause_us : FAULTS_PAUSE_MAX_US;
    fault->retry_at = turn->now + fault->pause_us;
    report_own_fault(faults, trial, turn, fault->type, fault->position, &fault->report_at);
}

void faults_on_change(struct set_faults *faults, const struct turn *turn, uint64_t position)
{
    for (uint32_t at = 0; at < faults->count; at++) {
        faults->all[at].retry_at = faults->all[at].position == position ? turn->now : faults->all[at].retry_at;
    }
}

void faults_expire(struct set_faults *faults, const struct turn *turn)
{
    for (uint32_t at = faults->count; at-- > 0;) {
        if (faults->all[at].type != HEARSAY_SET_LIST && faults->all[at].retry_at + FAULTS_KEPT_US < turn->now) {
            forget_fault(faults, at);
        }
    }
}

/* ---- trials ---- */

static void narrow_listing(const struct set_faults *faults, struct trial *trial, struct hearsay_range *range)
{
    trial->is_searching &= range->first <= trial->suspect_last;
    uint64_t last = trial->run > 0        ? range->first
                    : trial->is_searching ? range->first + (trial->suspect_last - range->first) / 2
                                          : range->last;
    for (uint32_t at = 0; at < faults->count; at++) {
        uint64_t position = faults->all[at].position;
        if (faults->all[at].type == HEARSAY_SET_LIST && position >= range->first && position <= last) {
            last = position == range->first ? position : position - 1;
        }
    }
    range->last = last < range->last ? last : range->last;
}

bool faults_narrow(const struct set_faults *faults, struct trial *trial, const struct turn *turn, struct hearsay_set_request *request)
{
    uint32_t first = find_fault(faults, request, 0);
    trial->has_reported = false;
    if (request->type == HEARSAY_SET_LIST) {
        narrow_listing(faults, trial, &request->range);
    } else {
        size_t most = trial->batch != 0 && trial->batch < request->count ? trial->batch : request->count, count = 1;
        while (first == faults->count && count < most && find_fault(faults, request, count) == faults->count) {
            count++;
        }
        request->count = count;
    }
    return first == faults->count || faults->all[first].retry_at <= turn->now || (request->type == HEARSAY_SET_LIST && trial->run > 0);
}

/* The program can list other positions, so those of the run are bad rows. */
static void end_run(struct set_faults *faults, struct trial *trial, struct turn *turn)
{
    for (uint32_t i = 0; i < trial->run; i++) {
        note_fault(faults, trial, turn, &(struct hearsay_set_request){.type = HEARSAY_SET_LIST, .range.first = trial->run_first + i});
    }
    trial->run = 0;
}

static enum trial_result on_failed_listing(struct set_faults *faults, struct trial *trial, struct turn *turn,
                                           const struct hearsay_set_request *request, uint64_t scan_last)
{
    struct hearsay_range range = request->range;
    trial->is_searching = range.first < range.last;
    trial->suspect_last = range.last;
    if (trial->is_searching) {
        return TRIAL_AGAIN;
    }
    if (trial->run == 0 && find_fault(faults, request, 0) < faults->count) {
        note_fault(faults, trial, turn, request);
        return TRIAL_SKIPPED;
    }
    trial->run_first = trial->run == 0 ? range.first : trial->run_first;
    if (++trial->run > FAULTS_RUN_MAX || faults->unlisted + trial->run > FAULTS_MAX) {
        trial->run = 0;
        report_own_fault(faults, trial, turn, HEARSAY_SET_LIST, trial->run_first, &faults->report_at);
        return TRIAL_FAILED;
    }
    if (range.last == scan_last) {
        end_run(faults, trial, turn);
    }
    return TRIAL_SKIPPED;
}

enum trial_result faults_on_answer(struct set_faults *faults, struct trial *trial, struct turn *turn,
                                   const struct hearsay_set_request *request, bool is_ok, uint64_t scan_last)
{
    if (is_ok) {
        uint32_t at = find_fault(faults, request, 0);
        if (at < faults->count) {
            forget_fault(faults, at);
        }
        end_run(faults, trial, turn);
        trial->is_searching &= request->type == HEARSAY_SET_LIST && request->range.last < trial->suspect_last;
        trial->batch = trial->batch < UINT16_MAX ? 2 * trial->batch : 0;
        return TRIAL_DONE;
    }
    if (request->type == HEARSAY_SET_LIST) {
        return on_failed_listing(faults, trial, turn, request, scan_last);
    }
    trial->batch = (request->count + 1) / 2;
    if (request->count > 1) {
        return TRIAL_AGAIN;
    }
    note_fault(faults, trial, turn, request);
    return TRIAL_SKIPPED;
}
