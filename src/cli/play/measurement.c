/* SPDX-License-Identifier: MIT
 *
 * See measurement.h. The limits keep a measurement at about a second, since the server answers nothing else meanwhile.
 */
#include "cli/play/measurement.h"

#include "sim/model/spread_report.h"

#include <jansson.h>

#define NODES_MAX 100000
#define FANOUT_MAX 8
#define ROUNDS_MAX 10000

static bool read_mode(const json_t *request, enum spread_mode *mode, char *error, size_t size)
{
    const char *word = json_string_value(json_object_get(request, "mode"));
    for (*mode = SPREAD_PUSH; word != NULL && *mode <= SPREAD_ALL_TO_ALL; (*mode)++) {
        if (strcmp(word, spread_report_mode(*mode)) == 0) {
            return true;
        }
    }

    (void)snprintf(error, size, "\"mode\" must be push, pull, push-pull, central, broadcast or all-to-all");
    return false;
}

static bool read_count(const json_t *request, const char *key, uint32_t least, uint32_t most, uint32_t *count, char *error, size_t size)
{
    double number = json_number_value(json_object_get(request, key));
    if (number < least || number > most || number != (uint32_t)number) {
        (void)snprintf(error, size, "\"%s\" must be a whole number from %u to %u; `hearsay sim spread` allows more", key, least, most);
        return false;
    }

    *count = (uint32_t)number;
    return true;
}

static bool read_setting(const json_t *request, struct spread_setting *setting, char *error, size_t size)
{
    *setting = (struct spread_setting){.seed = 1, .rounds_max = ROUNDS_MAX, .has_load = true};
    bool is_read = read_mode(request, &setting->mode, error, size) &&
                   read_count(request, "nodes", 2, NODES_MAX, &setting->nodes, error, size) &&
                   read_count(request, "fanout", 1, FANOUT_MAX, &setting->fanout, error, size);
    if (!is_read) {
        return false;
    }
    setting->trials = spread_model_default_trials(setting->nodes);

    const char *refusal = spread_model_refuse(setting);
    if (refusal != NULL) {
        (void)snprintf(error, size, "%s", refusal);
    }
    return refusal == NULL;
}

static void write_run(const struct spread_run *run, struct text *out)
{
    char *line = NULL;
    size_t length = 0;
    FILE *stream = must(open_memstream(&line, &length));
    spread_report_json(stream, run, 1);
    (void)fclose(stream);

    text_put(out, must(line), length);
    free(line);
}

bool measurement_write(const char *request, struct text *out, char *error, size_t size)
{
    struct spread_run run;
    json_t *json = json_loads(request, JSON_REJECT_DUPLICATES, NULL);
    bool is_read = read_setting(json, &run.setting, error, size);
    json_decref(json);
    if (!is_read) {
        return false;
    }

    if (!spread_model_run(&run.setting, 0, NULL, NULL, &run.result)) {
        (void)snprintf(error, size, "there is not enough memory for %u nodes", run.setting.nodes);
        return false;
    }
    run.has_theory = spread_theory_of(&run.setting, &run.theory);

    write_run(&run, out);
    return true;
}
