/* SPDX-License-Identifier: MIT
 *
 * hearsay reachability: does every living member hear a query of this agent, and is its answer heard?
 */
#include "agent/base/lists.h"
#include "cli/clock.h"
#include "cli/base/plain.h"
#include "cli/events/query.h"
#include "cli/members/roster.h"
#include "common/text.h"

#include <stdio.h>
#include <string.h>

static bool is_verbose;

struct test {
    const struct roster *roster;
    struct words acks; /* names, in the order they came */
    bool has_twins;
    uint64_t began, last; /* microseconds */
};

static void on_ack(void *context, struct hearsay_bytes from)
{
    struct test *test = context;
    char *name = plain_tame_copy(from);
    if (is_verbose) {
        printf("\tAck from '%s'\n", name);
        fflush(stdout);
    }
    if (lists_has_word(&test->acks, name)) {
        test->has_twins = true;
        printf("Duplicate response from '%s'\n", name);
    }
    lists_take_word(&test->acks, name);
    test->last = clock_now_us();
}

static int complain(const char *what)
{
    printf("%s\n\nTroubleshooting tips:\n"
           "* Ensure that the bind addr:port is accessible by all other nodes\n"
           "* If an advertise address is set, ensure it routes to the bind address\n"
           "* Check that no nodes are behind a NAT\n"
           "* If nodes are behind firewalls or iptables, check that Serf traffic is permitted (UDP and TCP)\n"
           "* Verify networking equipment is functional\n",
           what);
    return EXIT_FAILED;
}

static int judge(const struct test *test, size_t alive)
{
    if (test->has_twins) {
        puts("Duplicate responses means there is a misconfiguration. Verify that node names are unique.");
    }
    if (test->acks.count == alive) {
        puts("Successfully contacted all live nodes");
        return test->has_twins ? EXIT_FAILED : EXIT_DONE;
    }
    if (test->acks.count > alive) {
        puts("Received more acks than live nodes! Acks from non-live nodes:");
        for (size_t i = 0; i < test->acks.count; i++) {
            const struct roster_member *m = roster_member_named(test->roster, test->acks.at[i]);
            if (m == nullptr || strcmp(m->status, "alive") != 0) {
                printf("\t%s\n", test->acks.at[i]);
            }
        }
        return complain("This could mean Serf is detecting false-failures due to a misconfiguration or network issue.");
    }
    puts("Received less acks than live nodes! Missing acks from:");
    for (size_t i = 0; i < test->roster->count; i++) {
        const struct roster_member *m = &test->roster->at[i];
        if (strcmp(m->status, "alive") == 0 && !lists_has_word(&test->acks, m->name)) {
            printf("\t%s\n", m->name);
        }
    }
    return complain("This could mean Serf gossip packets are being lost due to a misconfiguration or network issue.");
}

static int probe(struct client *client, const struct roster *roster)
{
    struct test test = {.roster = roster, .began = clock_now_us()};
    struct query q = {.name = "_serf_ping", .wants_acks = true, .awaits = AWAIT_ACKS, .on_ack = on_ack, .context = &test};
    size_t alive = 0;
    for (size_t i = 0; i < roster->count; i++) {
        plain_tame(roster->at[i].name);
        alive += strcmp(roster->at[i].status, "alive") == 0;
    }
    printf("Total members: %zu, live members: %zu\nStarting reachability test...\n", roster->count, alive);
    fflush(stdout);
    test.last = test.began;
    int result = EXIT_FAILED;
    if (query_send(client, &q) && query_wait(client, &q)) {
        if (is_verbose) {
            printf("Query time: %.2f sec, time to last response: %.2f sec\n", (double)(clock_now_us() - test.began) / 1e6,
                   (double)(test.last - test.began) / 1e6);
        }
        result = judge(&test, alive);
    }
    lists_free_words(&test.acks);
    return result;
}

static int talk(struct client *client)
{
    struct roster roster;
    int result = EXIT_FAILED;
    if (roster_ask(&roster, client, "members", bytes_of(NULL, 0))) {
        result = probe(client, &roster);
        roster_free(&roster);
    }
    return result;
}

static const struct flag flags[] = {
    {"verbose", FLAG_SWITCH, &is_verbose, NULL, "also show every ack and how long it took"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_reachability = {
    .name = "reachability",
    .summary = "test whether every living member can be reached",
    .usage = "reachability [flags]",
    .text = "  Sends a query that every living member must acknowledge, and names those that do not. It takes as long as a query: seconds.\n\n"
            "    hearsay reachability --verbose\n",
    .flags = flags,
    .run_bare = client_run,
    .talk = talk,
};
