/* SPDX-License-Identifier: MIT
 *
 * What hearsay agents report, as findings: their own problems, and the local agent's summary. See diagnosis.h.
 */
#include "cli/doctor/diagnosis.h"
#include "cli/base/plain.h"
#include "cli/status/inquiry.h"
#include "cli/status/problem_text.h"
#include "cli/status/summary.h"
#include "common/explain/instance_words.h"

constexpr int SUMMARY_WAIT_MS = 10000;

/* While the views name a failed member, what doctor finds at its address decides. */
static bool is_in_a_view(const struct census *c, const char *name)
{
    uint32_t subject = table_find(&c->by_name, bytes_of_string(name));
    for (uint32_t i = 0; i < c->view_count; i++) {
        if (census_claim(c, i, subject).status != HEARSAY_NONE) {
            return true;
        }
    }
    return false;
}

/* A problem decides the exit code, as it does for `status`, unless it can be intended, such as a set of one or some members that do not
 * probe, or doctor's own pings show whether it is over. */
static enum severity severity_of(const struct census *c, const struct shared_problem *p)
{
    bool is_note = symptom_of(p->id)->is_note;
    is_note |= strcmp(p->id, "setting-unsafe") == 0 && p->node_count < c->view_count;
    is_note |= strcmp(p->id, "member-failed") == 0 && is_in_a_view(c, p->about);
    return is_note ? FINDING_NOTE : p->is_critical ? FINDING_PROBLEM : FINDING_WARNING;
}

struct problem_set diagnosis_of_reports(const struct census *c, struct findings *f)
{
    char nodes[PROBLEM_TEXT];
    struct problem_set set = {0};
    for (uint32_t i = 0; i < c->look_count; i++) {
        if (census_has_own_report(c, i)) {
            (void)problem_set_add(&set, census_key(c, i), bytes_of_string(c->observations[i].report), 0);
        }
    }

    for (size_t i = 0; i < set.count; i++) {
        struct shared_problem *p = &set.at[i];
        plain_tame(p->id);
        struct finding *one = findings_add(f, severity_of(c, p), p->id, PROBLEM_TAME(p->remedy), "%s", PROBLEM_TAME(p->text));
        finding_show(one, "%s, reported by %s", p->id, problem_names((const char *const *)p->nodes, (long long)p->node_count, nodes));
        one->report = p;
    }
    return set;
}

static struct hearsay_bytes bytes_at(const json_t *object, const char *key)
{
    const json_t *string = json_object_get(object, key);
    return bytes_of(json_string_value(string), json_string_length(string));
}

/* A finding prints only its first lines, so planned work must not come before the failures. */
static void show_instances(struct finding *finding, const json_t *instances, bool in_maintenance)
{
    for (size_t i = 0; i < json_array_size(instances); i++) {
        const json_t *one = json_array_get(instances, i);
        struct unhealthy_instance instance = {.name = bytes_at(one, "name"),
                                              .id = bytes_at(one, "id"),
                                              .output = bytes_at(one, "output"),
                                              .node = PROBLEM_FIELD(one, "node"),
                                              .node_status = PROBLEM_FIELD(one, "node_status"),
                                              .state = PROBLEM_FIELD(one, "state")};

        if ((strcmp(instance.state, "maintenance") == 0) == in_maintenance) {
            struct text line = {};
            instance_words(&instance, &line);
            finding_show(finding, "%s", line.data);
            text_deinit(&line);
        }
    }
}

/* In a cluster with faults, a round of questions would wait again for the members that doctor has just waited for. */
void diagnosis_of_summary(struct findings *f)
{
    struct client client = {.rpc.fd = -1};
    enum inquiry_reach reach = findings_serious(f) == 0 ? INQUIRY_CLUSTER : INQUIRY_AGENT;
    json_t *status = client_reopen(&client, SUMMARY_WAIT_MS) ? inquiry_status(&client, reach) : nullptr;
    char *summary = status == nullptr ? nullptr : summary_of(&client, status);

    if (summary != nullptr) {
        struct finding *note = findings_add(f, FINDING_NOTE, "worth-a-look", "Run `hearsay status` for the details.", "%s", summary);
        show_instances(note, json_object_get(status, "unhealthy_services"), false);
        show_instances(note, json_object_get(status, "unhealthy_services"), true);
    }

    free(summary);
    json_decref(status);
    client_close(&client);
}
