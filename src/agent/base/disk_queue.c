/* SPDX-License-Identifier: MIT
 *
 * See disk_queue.h.
 */
#include "agent/base/disk_queue.h"

#include "agent/base/disk.h"

static void work(uv_work_t *request)
{
    struct disk_queue *queue = request->data;
    queue->oldest->is_fine = queue->oldest->run(queue->oldest);
}

static void start(struct disk_queue *queue);

static void on_worked(uv_work_t *request, int status)
{
    struct disk_queue *queue = request->data;
    struct disk_job *job = queue->oldest;
    (void)status; /* it is never cancelled */
    queue->oldest = job->next;
    if (queue->oldest == NULL) {
        queue->end = &queue->oldest;
    } else {
        start(queue);
    }
    job->done(job);
}

static void start(struct disk_queue *queue)
{
    (void)uv_queue_work(queue->loop, &queue->work, work, on_worked);
}

void disk_queue_init(struct disk_queue *queue, uv_loop_t *loop)
{
    *queue = (struct disk_queue){.loop = loop};
    queue->work.data = queue;
    queue->end = &queue->oldest;
}

void disk_queue_put(struct disk_queue *queue, struct disk_job *job)
{
    bool was_idle = disk_queue_is_idle(queue);
    job->next = NULL;
    *queue->end = job;
    queue->end = &job->next;
    if (was_idle) {
        start(queue);
    }
}

static bool run_nothing(struct disk_job *job)
{
    (void)job;
    return true;
}

static void free_job(struct disk_job *job)
{
    free(job);
}

void disk_queue_warm(struct disk_queue *queue)
{
    struct disk_job *job = must(malloc(sizeof *job));
    *job = (struct disk_job){.run = run_nothing, .done = free_job};
    disk_queue_put(queue, job);
}

bool disk_queue_is_idle(const struct disk_queue *queue)
{
    return queue->oldest == NULL;
}

/* ---- whole files ---- */

struct replacement {
    struct disk_job job; /* first */
    struct disk_file file;
    char *path;
    disk_told told;
    void *user;
};

static bool replace(struct disk_job *job)
{
    const struct replacement *r = (struct replacement *)job;
    return disk_replace(r->path, r->file.content.data, r->file.content.size, r->file.mode, r->file.is_durable, job->error,
                        sizeof job->error);
}

static void on_replaced(struct disk_job *job)
{
    struct replacement *r = (struct replacement *)job;
    if (r->told != NULL) {
        r->told(r->user, job->is_fine ? NULL : job->error);
    }
    if (r->file.content.size > 0) {
        explicit_bzero(r->file.content.data, r->file.content.size);
    }
    text_deinit(&r->file.content);
    free(r->path);
    free(r);
}

bool disk_queue_replaces(const struct disk_queue *queue, const char *path)
{
    const struct disk_job *job = queue->oldest;
    while (job != NULL && (job->run != replace || strcmp(((const struct replacement *)job)->path, path) != 0)) {
        job = job->next;
    }
    return job != NULL;
}

/* While a disk hangs, a file that is saved again and again waits only once. */
static struct replacement *find_outdated(const struct disk_queue *queue, const struct disk_file *file, disk_told told, const void *user)
{
    for (struct disk_job *job = queue->oldest; job != NULL && !file->is_durable; job = job->next) {
        struct replacement *r = (struct replacement *)job;
        if (job != queue->oldest && job->run == replace && r->told == told && r->user == user && strcmp(r->path, file->path) == 0) {
            return r;
        }
    }
    return NULL;
}

void disk_queue_replace(struct disk_queue *queue, const struct disk_file *file, disk_told told, void *user)
{
    struct replacement *r = find_outdated(queue, file, told, user);
    if (r != NULL) {
        text_deinit(&r->file.content);
        r->file.content = file->content;
        return;
    }
    r = must(calloc(1, sizeof *r));
    *r = (struct replacement){
        .job = {.run = replace, .done = on_replaced}, .file = *file, .path = must(strdup(file->path)), .told = told, .user = user};
    disk_queue_put(queue, &r->job);
}
