/* SPDX-License-Identifier: MIT
 *
 * See late_answer.h.
 */
#include "agent/process/late_answer.h"

#include "agent/handlers/handler.h"
#include "agent/handlers/script.h"
#include "agent/log/log.h"
#include "driver/seek.h"

static void on_end(void *user, const struct script_result *result)
{
    struct late_answer *late = user;
    late->script = NULL;
    if (result->exit_code == 0 && result->signal == 0) {
        text_set(&late->output, result->output);
    }
    if (late->is_waiting) {
        uv_close((uv_handle_t *)&late->limit, NULL);
    }
}

static void on_limit(uv_timer_t *timer)
{
    struct late_answer *late = timer->data;
    char output[SCRIPT_OUTPUT_BYTES];
    struct script_result so_far = {.output = script_read_output(late->script, output)};
    script_forget(late->script);
    on_end(late, &so_far);
}

void late_answer_begin(struct late_answer *late, struct agent *agent, struct handlers *handlers)
{
    char output[SCRIPT_OUTPUT_BYTES];
    struct handler *r = handler_of_session(handlers, agent->asking_session);
    if (r == NULL || !r->errand->is_query || script_read_output(r->running, output).size > 0 || !seek_keep_node(agent->uv)) {
        return;
    }

    *late = (struct late_answer){
        .agent = agent, .query = r->errand->query, .node_at = hearsay_uv_now(agent->uv), .began_ms = uv_now(agent->loop)};
    late->script = handler_give_up_script(r);
    script_adopt(late->script, on_end, late);
}

static void await_script(struct late_answer *late, uint64_t until_ms)
{
    uv_loop_t *loop = late->agent->loop;
    uint64_t now_ms = uv_now(loop);
    uv_timer_init(loop, &late->limit);
    late->limit.data = late;
    late->is_waiting = true;

    uv_timer_start(&late->limit, on_limit, until_ms > now_ms + STOP_ASKER_MS ? until_ms - now_ms : STOP_ASKER_MS, 0);
    uv_run(loop, UV_RUN_DEFAULT);
}

void late_answer_send(struct late_answer *late, uint64_t until_ms)
{
    if (late->agent == NULL) {
        return;
    }
    if (late->script != NULL) {
        await_script(late, until_ms);
    }

    uint64_t now = late->node_at + (uv_now(late->agent->loop) - late->began_ms) * 1000;
    hearsay_err err = seek_respond_last(late->agent->uv, now, late->query, text_bytes(&late->output));
    if (err != HEARSAY_OK) {
        log_put(LOG_WARN, "agent: Failed to respond to the query whose handler asked for the leave: %s", hearsay_err_text(err));
    }
    text_deinit(&late->output);
}
