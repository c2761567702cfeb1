/* SPDX-License-Identifier: MIT
 *
 * Compares the diagnosis of stored evidence with its whole expected text: incident_samples_test DIRECTORY [--write]
 *
 * NAME.json holds what the agent n1 knows: `members` (name, address, status, age of the status), the `documents` of GET /v1/problems by
 * member, and optionally `knocks`, its own test connections (outcome, member, count, total), and `is_unanswered`. NAME.txt holds the
 * incidents of the cluster, the problems, and the conclusion about the member in `focus`. --write stores the present texts; read their
 * diff.
 *
 * Each rule must also matter: without it, the text of some sample must change.
 */
#include "common/explain/incident_json.h"
#include "common/explain/problem_set.h"
#include "core/base/check.h"

#include <glob.h>
#include <unistd.h>

#define NOW_MS 10000000

struct sample {
    struct evidence *evidence;
    struct problem_set problems;
    uint32_t focus;
    const struct incident_rule *skipped; /* or NULL */
};

static unsigned index_of(const char *word, const char *const *words, unsigned count)
{
    unsigned i = 0;
    while (i < count && (words[i] == NULL || strcmp(words[i], word) != 0)) {
        i++;
    }
    CHECK(i < count);
    return i;
}

static void read_member(struct evidence *e, json_t *row)
{
    static const char *const statuses[] = {[HEARSAY_ALIVE] = "alive", [HEARSAY_LEFT] = "left", [HEARSAY_FAILED] = "failed"};
    const char *name, *address, *status;
    int age_ms;
    CHECK(json_unpack(row, "[sssi]", &name, &address, &status, &age_ms) == 0);

    uint32_t party = evidence_party(e, name);
    evidence_place(e, party, address, bytes_of("", 0));
    e->parties[party].status = (enum hearsay_status)index_of(status, statuses, sizeof statuses / sizeof *statuses);
    e->parties[party].since_ms = NOW_MS - age_ms;
}

static void read_connect_test(struct evidence *e, json_t *row)
{
    static const char *const outcomes[FACT_OTHER] = {
        [FACT_REFUSED] = "refused", [FACT_OCCUPIED] = "occupied", [FACT_NO_ROUTE] = "no-route", [FACT_LATE] = "late"};
    const char *outcome, *name;
    int count, total;
    CHECK(json_unpack(row, "[ssii]", &outcome, &name, &count, &total) == 0);

    enum fact_kind kind = (enum fact_kind)index_of(outcome, outcomes, FACT_OTHER);
    evidence_add(e, (struct fact){kind, e->asker, evidence_find(e, name), NOW_MS, NOW_MS, (uint32_t)count, .total = (uint32_t)total});
}

static struct sample read_sample(const char *path)
{
    struct sample s = {.evidence = evidence_create("n1", NOW_MS)};
    json_t *root = json_load_file(path, 0, NULL), *members, *documents, *connect_tests = NULL;
    const char *focus;
    int is_unanswered = false;
    CHECK(json_unpack(root, "{s:s, s:o, s:o, s?o, s?b !}", "focus", &focus, "members", &members, "documents", &documents, "knocks",
                      &connect_tests, "is_unanswered", &is_unanswered) == 0);
    s.evidence->is_unanswered = is_unanswered;

    for (size_t i = 0; i < json_array_size(members); i++) {
        read_member(s.evidence, json_array_get(members, i));
    }
    for (void *at = json_object_iter(documents); at != NULL; at = json_object_iter_next(documents, at)) {
        char *document = must(json_dumps(json_object_iter_value(at), 0));
        evidence_read(s.evidence, json_object_iter_key(at), json_object_iter_value(at), NOW_MS);
        (void)problem_set_add(&s.problems, json_object_iter_key(at), bytes_of_string(document), NOW_MS);
        free(document);
    }
    for (size_t i = 0; i < json_array_size(connect_tests); i++) {
        read_connect_test(s.evidence, json_array_get(connect_tests, i));
    }

    s.focus = evidence_party(s.evidence, focus);
    json_decref(root);
    return s;
}

static void diagnose(const struct sample *s, uint32_t focus, struct incidents *found)
{
    s->evidence->focus = focus;
    *found = (struct incidents){.evidence = s->evidence};
    for (const struct incident_rule *rule = incident_rules; rule->name != NULL; rule++) {
        if (rule != s->skipped) {
            incidents_apply(found, rule);
        }
    }

    for (size_t i = 0; i < s->problems.count; i++) {
        const struct shared_problem *p = &s->problems.at[i];
        incidents_absorb(found, problem_explained_by(p, found), p->is_critical ? WEIGHT_CRITICAL : WEIGHT_WARNING);
    }
}

static void describe_cluster(const struct sample *s, struct text *out)
{
    static const char *const weights[] = {"note", "warning", "critical"};
    struct incidents found;
    diagnose(s, NOBODY, &found);
    incidents_select(&found);

    for (const struct incident *i = found.at; i < found.at + found.count; i++) {
        text_printf(out, "%s %s: ", weights[i->weight], causes[i->cause].id);
        incident_sentence(s->evidence, i, out);
        text_puts(out, "\n");
    }
    for (size_t i = 0; i < s->problems.count; i++) {
        int index = problem_explained_by(&s->problems.at[i], &found);
        text_printf(out, "%s is explained by %s\n", s->problems.at[i].id, index < 0 ? "nothing" : causes[found.at[index].cause].id);
    }
    incidents_deinit(&found);
}

static void describe_member(const struct sample *s, struct text *out)
{
    const char *name = s->evidence->parties[s->focus].name;
    struct text symptoms = {0}, conclusion = {0};
    struct incidents found;
    diagnose(s, s->focus, &found);
    problem_set_symptoms(&s->problems, &found, name, &symptoms);
    incidents_select(&found);

    incidents_conclusion(&found, &symptoms, &conclusion);
    text_printf(out, "-- why %s\n%s\n", name, conclusion.data);

    incidents_deinit(&found);
    text_deinit(&symptoms);
    text_deinit(&conclusion);
}

static struct text describe(const struct sample *s)
{
    struct text out = {0};
    text_puts(&out, "-- status\n");
    describe_cluster(s, &out);
    describe_member(s, &out);
    return out;
}

static bool is_as_stored(const char *sample_path, const char *said, bool is_writing)
{
    char path[4096], stored[8192];
    snprintf(path, sizeof path, "%.*s.txt", (int)(strlen(sample_path) - strlen(".json")), sample_path);
    FILE *file = fopen(path, is_writing ? "w" : "r");
    if (file == NULL) {
        perror(path);
        return false;
    }
    if (is_writing) {
        fputs(said, file);
        return fclose(file) == 0;
    }

    stored[fread(stored, 1, sizeof stored - 1, file)] = '\0';
    fclose(file);
    bool is_same = strcmp(stored, said) == 0;
    if (!is_same) {
        printf("%s expects:\n%s\nbut the diagnosis is:\n%s\n", path, stored, said);
    }
    return is_same;
}

static bool is_changed_without(struct sample s, const struct incident_rule *rule)
{
    struct text with = describe(&s);
    s.skipped = rule;
    struct text without = describe(&s);

    bool is_changed = strcmp(with.data, without.data) != 0;
    text_deinit(&with);
    text_deinit(&without);
    return is_changed;
}

static bool is_needed(const struct incident_rule *rule, const struct sample *samples, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (is_changed_without(samples[i], rule)) {
            return true;
        }
    }
    printf("no sample needs the rule %s: add one, or delete the rule\n", rule->name);
    return false;
}

int main(int argc, char **argv)
{
    glob_t paths;
    bool is_good = true, is_writing = argc == 3 && strcmp(argv[2], "--write") == 0;
    if (argc != 2 + is_writing || chdir(argv[1]) != 0 || glob("*.json", 0, NULL, &paths) != 0) {
        fputs("usage: incident_samples_test DIRECTORY [--write]\n", stderr);
        return 2;
    }

    struct sample *samples = must(calloc(paths.gl_pathc, sizeof *samples));
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        samples[i] = read_sample(paths.gl_pathv[i]);
        struct text said = describe(&samples[i]);
        is_good &= is_as_stored(paths.gl_pathv[i], said.data, is_writing);
        text_deinit(&said);
    }
    for (const struct incident_rule *rule = incident_rules; rule->name != NULL; rule++) {
        is_good &= is_needed(rule, samples, paths.gl_pathc);
    }

    for (size_t i = 0; i < paths.gl_pathc; i++) {
        problem_set_deinit(&samples[i].problems);
        evidence_destroy(samples[i].evidence);
    }
    free(samples);
    globfree(&paths);
    return is_good ? 0 : 1;
}
