/* SPDX-License-Identifier: MIT
 *
 * See worker.h.
 */
#include "driver/worker.h"

#include <stdlib.h>

static void start_tasks(struct worker *w);

static void run_tasks(uv_work_t *work)
{
    const struct worker *w = work->data;
    for (struct worker_task *task = w->running; task != NULL; task = task->next) {
        task->run(task);
    }
}

static void finish_tasks(const struct worker *w, struct worker_task *task)
{
    for (struct worker_task *next; task != NULL; task = next) {
        next = task->next;
        if (task->finish != NULL && !w->door->is_stopping) {
            task->finish(task);
        }
        free(task);
    }
}

static void on_tasks_run(uv_work_t *work, int status)
{
    struct worker *w = work->data;
    (void)status;
    finish_tasks(w, w->running);
    w->running = NULL;
    start_tasks(w);
    door_release(w->door);
}

static void start_tasks(struct worker *w)
{
    if (w->door->is_stopping) {
        finish_tasks(w, w->first);
        w->first = NULL;
    }
    if (w->running != NULL || w->first == NULL) {
        return;
    }
    struct worker_task *last = w->takes_all ? w->last : w->first;
    w->running = w->first;
    w->first = last->next;
    last->next = NULL;
    w->work.data = w;
    door_hold(w->door);
    (void)uv_queue_work(w->door->loop, &w->work, run_tasks, on_tasks_run);
}

void worker_put(struct worker *w, struct worker_task *task)
{
    task->next = NULL;
    *(w->first == NULL ? &w->first : &w->last->next) = task;
    w->last = task;
    start_tasks(w);
}
