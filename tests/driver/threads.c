/* SPDX-License-Identifier: MIT
 *
 * A user's test: six nodes with data directories run on their own threads. Each looks up a seed, writes keys, sends events and restarts.
 */
#include <hearsay/hearsay_uv.h>
#include <stdio.h>
#include <stdlib.h>

#define MEMBERS 6
#define LIVES 5
#define WRITES 100

struct member {
    uv_thread_t thread;
    uv_loop_t loop;
    char folder[16];
    unsigned writes;
};

static void write_next(struct hearsay_uv *node, struct member *m)
{
    char key[16];
    (void)snprintf(key, sizeof key, "key/%u", m->writes++);
    if (hearsay_uv_send_event(node, key, "", 0, false) != HEARSAY_OK ||
        hearsay_uv_put(node, hearsay_string(key), hearsay_string("1"), 0, 1, &(uint32_t){0}) != HEARSAY_OK) {
        abort();
    }
}

static void on_event(struct hearsay_uv *node, const struct hearsay_event *event, void *user)
{
    struct member *m = user;
    if (event->type == HEARSAY_PUT_DONE && m->writes % WRITES == 0) {
        hearsay_uv_stop(node, NULL, NULL);
    } else if (event->type == HEARSAY_PUT_DONE) {
        write_next(node, m);
    }
}

static void live(void *user)
{
    struct member *m = user;
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    options.node.name = options.data_dir = m->folder;
    options.bind = "127.44.32.1:0";
    options.on_event = on_event;
    options.user = m;

    for (unsigned life = 0; life < LIVES; life++) {
        char error[256];
        struct hearsay_uv *node = hearsay_uv_start(&m->loop, &options, error, sizeof error);
        if (node == NULL) {
            (void)fprintf(stderr, "%s\n", error);
            abort();
        }

        hearsay_uv_join(node, (const char *[]){"localhost:1"}, 1, false, NULL, NULL);
        write_next(node, m);
        uv_run(&m->loop, UV_RUN_DEFAULT);
    }
}

int main(void)
{
    static struct member members[MEMBERS];
    for (unsigned i = 0; i < MEMBERS; i++) {
        (void)snprintf(members[i].folder, sizeof members[i].folder, "n%u", i);
        if (uv_loop_init(&members[i].loop) != 0 || uv_thread_create(&members[i].thread, live, &members[i]) != 0) {
            return 1;
        }
    }

    for (unsigned i = 0; i < MEMBERS; i++) {
        uv_thread_join(&members[i].thread);
    }
    return 0;
}
