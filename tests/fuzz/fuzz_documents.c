/* SPDX-License-Identifier: MIT
 *
 * What agents send each other about their problems. The same bytes are read as a question for a page, as each page of an answer, as a list
 * of problems and as the records for a diagnosis. A fetch always ends exactly once.
 */
#include "fuzz.h"

#include "agent/peers/documents.h"
#include "agent/peers/query.h"
#include "common/explain/incident_json.h"
#include "common/explain/problem_set.h"
#include "common/explain/recall.h"
#include "common/rpc/json.h"
#include "tests/agent/small_world.h"

#include <jansson.h>

static struct small_world world;

static void write_document(void *bytes, struct text *out)
{
    memset(text_extend(out, *(size_t *)bytes), 'x', *(size_t *)bytes);
}

static void count_end(void *ends, struct hearsay_bytes content, const char *error)
{
    FUZZ_CHECK(content.size <= DOCUMENT_BYTES_MAX && (error == NULL || content.size == 0));
    ++*(int *)ends;
}

static void as_pages(struct hearsay_bytes bytes)
{
    static const char *const queries[] = {DOCUMENT_QUERY, RECALL_QUERY, "hearsay-spread"};
    size_t length = bytes.size * 47;
    int ends = 0;
    small_world_open(&world);
    struct agent *agent = &small_world_add(&world, "n1", 1, "", NULL, false)->agent;
    small_world_add(&world, "n2", 2, "", NULL, true);
    documents_offer(agent, "log", write_document, &length);
    for (size_t at = 0; at < bytes.size && at < 64; at++) {
        struct hearsay_event query = {
            .type = HEARSAY_QUERY, .name = queries[at % 3], .payload = {bytes.data + at / 3, bytes.size - at / 3}};
        FUZZ_CHECK(documents_answer(agent, &query));
    }
    documents_fetch(agent, "n2", "log", count_end, &ends);
    for (int i = 0; i < 4 && agent->queries != NULL; i++) {
        agent_hear(agent, &(struct hearsay_event){
                              .type = HEARSAY_QUERY_RESPONSE, .ticket = agent->queries->ticket, .from = "n2", .payload = bytes});
    }
    small_world_pass(&world, bytes.size % 2 * 5000);
    small_world_close(&world);
    FUZZ_CHECK(ends == 1);
}

static void conclude(struct evidence *e, struct incidents *incidents)
{
    struct text lines = {0}, items = {0};
    incidents_find(e, incidents);
    incidents_json(incidents, &items);
    incidents_select(incidents);
    incidents_conclusion(incidents, &(struct text){0}, &lines);
    FUZZ_CHECK(lines.size > 0);
    text_deinit(&lines);
    text_deinit(&items);
}

static void as_list(struct hearsay_bytes bytes)
{
    struct problem_set set = {0};
    struct text items = {0}, json = {0};
    FUZZ_CHECK(problem_set_add(&set, "n1", bytes, 1000) == problem_set_add(&set, "\xff", bytes, 1000));
    struct problem_set copy = problem_set_copy(&set);
    problem_set_deinit(&set);
    struct incidents incidents;
    struct evidence *e = evidence_create("n1", 1000);
    e->focus = evidence_party(e, "n2");
    json_t *document = json_loadb((const char *)bytes.data, bytes.size, 0, nullptr);
    evidence_read(e, "n1", document, 1000);
    evidence_read(e, "n2", document, 1000);
    json_decref(document);
    for (uint32_t p = 0; p < e->party_count; p++) {
        e->parties[p].status = (bytes.size >> p % 8 & 1) != 0 ? HEARSAY_FAILED : HEARSAY_ALIVE;
    }
    conclude(e, &incidents);
    problem_set_json(&copy, &incidents, &items);
    incidents_deinit(&incidents);
    evidence_destroy(e);
    json_lay_out(&json, FIELDS(field_list("problems", &items)), 0);
    json_t *root = json_loads(json.data, 0, NULL), *list = json_object_get(root, "problems");
    FUZZ_CHECK(list != NULL && json_array_size(list) == copy.count);
    for (size_t i = 0; i < json_array_size(list); i++) {
        FUZZ_CHECK(json_array_size(json_object_get(json_array_get(list, i), "nodes")) >= 2);
    }
    json_decref(root);
    problem_set_deinit(&copy);
    text_deinit(&items);
    text_deinit(&json);
}

static void copy_text(char *out, size_t size, struct hearsay_bytes text)
{
    memset(out, 0, size);
    bytes_copy(out, text.data, text.size < size ? text.size : size - 1);
}

static void as_records(struct hearsay_bytes bytes)
{
    struct incidents incidents;
    struct recall recall = {.copy_text = copy_text};
    recall_add(&recall, "n2", bytes_of_string("n1"), bytes, 1000000);
    recall_finish(&recall, "n2");
    struct evidence *e = recall_as_evidence(&recall, "n2", 1000000);
    conclude(e, &incidents);
    incidents_deinit(&incidents);
    evidence_destroy(e);
    recall_free(&recall);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    as_pages(bytes_of(data, size));
    as_list(bytes_of(data, size));
    as_records(bytes_of(data, size));
    return 0;
}
