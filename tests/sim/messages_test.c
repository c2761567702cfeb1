/* SPDX-License-Identifier: MIT
 *
 * With the default options, 500 members ask one, and then some ask all. Each request gets its answer, and
 * after a pause the connections are still there. messages_test [ASKERS]; with 500, all ask all.
 */
#include "core/base/check.h"
#include "sim/world/warm.h"

#include <stdio.h>
#include <stdlib.h>

#define NODES 500

static unsigned unanswered;

static void send_letter(struct host *host, const char *to, const char *letter)
{
    CHECK(hearsay_send_reliable(host->node, host_now(host), to, letter, 1, NULL) == HEARSAY_OK);
}

static void on_event(void *, struct seat *seat, const struct hearsay_event *event)
{
    CHECK(event->type != HEARSAY_MEMBER_FAILED && (event->type != HEARSAY_MESSAGE_DONE || event->is_ok));
    if (event->type == HEARSAY_DIRECT_MESSAGE && event->payload.data[0] == '?') {
        send_letter(seat->host, cluster_find(seat->cluster, event->from)->host->name, "!");
    } else if (event->type == HEARSAY_DIRECT_MESSAGE) {
        unanswered--;
    }
}

static void ask(struct cluster *cluster, unsigned askers, unsigned asked, unsigned most_ms)
{
    unsigned ms = 0;
    for (unsigned from = 0; from < askers; from++) {
        for (unsigned to = 0; to < asked; to++, unanswered++) {
            send_letter(cluster->seats[from]->host, cluster->seats[to]->host->name, "?");
        }
        host_drain(cluster->seats[from]->host);
    }
    for (; unanswered > 0 && ms < most_ms; ms++) {
        world_run(cluster->world, cluster->world->now + 1000);
    }
    fprintf(stderr, "%u ask %u: %u answers are missing after %u ms of virtual time\n", askers, asked, unanswered, ms);
    CHECK(unanswered == 0);
}

int main(int argc, char **argv)
{
    unsigned askers = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 10;
    CHECK(askers <= NODES);
    struct cluster_options options = {.world = world_options_quiet(1), .on_event = on_event};
    hearsay_options_lan(&options.node);
    struct cluster *cluster = cluster_create(&options);
    CHECK(warm_start(cluster, NODES));
    ask(cluster, NODES, 1, 1000);
    ask(cluster, askers, NODES, 1000);
    world_run(cluster->world, cluster->world->now + 12000000);
    ask(cluster, NODES, 1, 4);
    ask(cluster, askers, NODES, 4);
    cluster_destroy(cluster);
    return 0;
}
