/* SPDX-License-Identifier: MIT
 *
 * A server's plugin with a node, for plugins_test.sh. That script takes forks.h from the reference.
 */
#include <hearsay/hearsay_uv.h>

#include <pthread.h>

static uv_loop_t loop;
static struct hearsay_uv *node;

#include "forks.h"

const char *plugin_version(void);
int plugin_start(void);
int plugin_stop(void);

const char *plugin_version(void)
{
    return hearsay_version();
}

/* Returns the node's port, or 0. */
int plugin_start(void)
{
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    options.node.name = "plugin";
    options.bind = "127.0.0.1:0";
    options.events_dir = "events"; /* so that the threads for the disk start too */

    node = uv_loop_init(&loop) == 0 ? hearsay_uv_start(&loop, &options, NULL, 0) : NULL;
    if (node == NULL) {
        return 0;
    }
    watch_forks();
    hearsay_uv_join(node, (const char *const[]){"seed.test."}, 1, false, NULL, NULL);
    uv_run(&loop, UV_RUN_NOWAIT);

    struct hearsay_address bound;
    hearsay_uv_bound(node, &bound, NULL);
    return bound.port;
}

int plugin_stop(void)
{
    struct hearsay_uv *stopping = node;
    node = NULL;
    hearsay_uv_stop(stopping, NULL, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop);
}
