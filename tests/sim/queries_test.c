/* SPDX-License-Identifier: MIT
 *
 * With the default options and 5 % loss, one of 1,000 members asks the others, and all answer. Of 100 queries, at most one may lack a
 * reply. No member hears a query twice, and the asker gets no reply twice. queries_test [QUERIES]
 */
#include "core/base/check.h"
#include "sim/world/warm.h"

#include <stdio.h>
#include <stdlib.h>

#define NODES 1000

static struct tally {
    unsigned heard, acks, answers;
    bool is_over;
} tally;

static void on_event(void *, struct seat *seat, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_QUERY) {
        tally.heard++;
        CHECK(hearsay_respond(seat->host->node, host_now(seat->host), event->query, "up", 2) == HEARSAY_OK);
    }

    tally.acks += event->type == HEARSAY_QUERY_ACK;
    tally.answers += event->type == HEARSAY_QUERY_RESPONSE;
    tally.is_over |= event->type == HEARSAY_QUERY_DONE;
}

static bool gets_all_replies(struct cluster *cluster, struct host *asker)
{
    struct hearsay_question question = {.name = "up", .wants_acks = true};
    tally = (struct tally){0};
    CHECK(hearsay_query(asker->node, host_now(asker), &question, &(uint32_t){0}) == HEARSAY_OK);
    host_drain(asker);

    while (!tally.is_over) {
        world_run(cluster->world, cluster->world->now + 100000);
    }
    CHECK(tally.heard <= NODES && tally.acks <= tally.heard && tally.answers <= tally.heard);
    return tally.acks == NODES && tally.answers == NODES;
}

int main(int argc, char **argv)
{
    unsigned queries = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 100, complete = 0;
    struct cluster_options options = {.world = world_options_quiet(1), .on_event = on_event};
    hearsay_options_lan(&options.node);
    struct cluster *cluster = cluster_create(&options);
    CHECK(warm_start(cluster, NODES));

    cluster->world->options.link.loss = 0.05;
    for (unsigned i = 0; i < queries; i++) {
        complete += gets_all_replies(cluster, cluster->seats[0]->host);
    }

    printf("%u of %u queries got all replies of %u members\n", complete, queries, NODES);
    cluster_destroy(cluster);
    return complete * 100 >= queries * 99 ? 0 : 1;
}
