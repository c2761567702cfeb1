/* SPDX-License-Identifier: MIT
 *
 * A node on a thread of its own, for a service that has other threads or another event loop. It compiles as C and as C++. The main thread
 * stands for the service: it reads a key from each line of its input, and asks the node which member owns that key. At the end of the
 * input, or at SIGTERM, the node leaves the cluster.
 *
 *     export CLUSTER_KEY=$(hearsay keygen)
 *     own_thread NAME ADDRESS[:PORT] SEED…        own_thread n1 127.0.0.1:7951 127.0.0.1:7951 127.0.0.1:7952
 */
#include <hearsay/hearsay_uv.h>

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A question of the service. The node's thread fills in the answer, and then posts the semaphore. */
struct lookup {
    const char *key;
    char owner[HEARSAY_NAME_MAX + 1];
    const char *why_unready;
    uv_sem_t is_answered;
};

static volatile sig_atomic_t is_stopped;

/* ---- on the node's thread ---- */

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    (void)user;
    if (event->type == HEARSAY_LEAVE_DONE) {
        hearsay_uv_stop(uv, NULL, NULL); /* uv_run then returns, and the thread ends */
    }
}

static void answer(struct hearsay_uv *uv, void *data)
{
    struct lookup *lookup = (struct lookup *)data;
    struct hearsay_node *core = hearsay_uv_node(uv);
    lookup->why_unready = hearsay_why_unready(core);

    const char *owner = "";
    (void)hearsay_owners(core, hearsay_string(lookup->key), NULL, &owner, 1);
    snprintf(lookup->owner, sizeof lookup->owner, "%s", owner); /* a copy, because the name belongs to the node */

    uv_sem_post(&lookup->is_answered);
}

static void leave(struct hearsay_uv *uv, void *data)
{
    (void)data;
    hearsay_err err = hearsay_uv_leave(uv);
    if (err != HEARSAY_OK) { /* the node was evicted, so no HEARSAY_LEAVE_DONE will come */
        hearsay_uv_stop(uv, NULL, NULL);
    }
}

static void run_loop(void *loop)
{
    uv_run((uv_loop_t *)loop, UV_RUN_DEFAULT);
}

/* ---- on the service's threads ---- */

static void post(struct hearsay_uv *uv, void (*function)(struct hearsay_uv *uv, void *data), void *data)
{
    bool is_posted = hearsay_uv_post(uv, function, data);
    if (!is_posted) {
        fputs("out of memory\n", stderr);
        abort();
    }
}

/* Any number of threads may do this at once. */
static void print_owner(struct hearsay_uv *uv, const char *key)
{
    struct lookup lookup;
    lookup.key = key;
    uv_sem_init(&lookup.is_answered, 0);

    post(uv, answer, &lookup);
    uv_sem_wait(&lookup.is_answered);
    uv_sem_destroy(&lookup.is_answered);

    if (lookup.why_unready != NULL) {
        printf("not ready: %s\n", lookup.why_unready);
    } else {
        printf("%s belongs to %s\n", key, lookup.owner);
    }
    fflush(stdout);
}

static void on_signal(int number)
{
    (void)number;
    is_stopped = 1;
}

/* Without SA_RESTART, a signal interrupts the wait for input. */
static void serve(struct hearsay_uv *uv)
{
    struct sigaction action;
    memset(&action, 0, sizeof action);
    action.sa_handler = on_signal;
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);

    char line[256];
    while (!is_stopped && fgets(line, sizeof line, stdin) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        print_owner(uv, line);
    }
}

/* The new thread inherits a mask that blocks all signals, so they go to the service. */
static int start_thread(uv_thread_t *thread, uv_loop_t *loop)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int err = uv_thread_create(thread, run_loop, loop);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return err;
}

int main(int argc, char **argv)
{
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    bool has_key = hearsay_uv_parse_key(getenv("CLUSTER_KEY"), &options.node.keys[0]);
    if (argc < 4 || !has_key) {
        fprintf(stderr, "usage: CLUSTER_KEY=KEY %s NAME ADDRESS[:PORT] SEED...\n", argv[0]);
        return 2;
    }

    options.node.key_count = 1;
    options.node.name = argv[1];
    options.bind = argv[2];
    options.retry_join_ms = 1000;
    options.on_event = on_event;

    /* Until its loop runs, the node may be used from here. */
    uv_loop_t loop;
    char error[256] = "cannot create an event loop";
    struct hearsay_uv *uv = uv_loop_init(&loop) == 0 ? hearsay_uv_start(&loop, &options, error, sizeof error) : NULL;
    if (uv == NULL) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    hearsay_uv_join(uv, (const char *const *)argv + 3, (size_t)argc - 3, false, NULL, NULL);

    uv_thread_t thread;
    int err = start_thread(&thread, &loop);
    if (err != 0) {
        fprintf(stderr, "cannot start the node's thread: %s\n", uv_strerror(err));
        return 1;
    }

    serve(uv);

    post(uv, leave, NULL); /* no thread may post after this */
    uv_thread_join(&thread);
    return uv_loop_close(&loop) == 0 ? 0 : 1;
}
