/* SPDX-License-Identifier: MIT
 *
 * Leader election by gossip: of the candidates that are alive, the one whose name comes first leads, and only while it sees most of the
 * SIZE candidates. Two may lead for as long as a failure takes to be noticed, so what the leader does must bear that: see
 * doc/reference/library.md.
 *
 *     leader NAME ADDRESS[:PORT] SIZE [PEER…]
 */
#include <hearsay/hearsay_uv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct election {
    unsigned size;                     /* candidates in the whole cluster */
    char leader[HEARSAY_NAME_MAX + 1]; /* "" = none, as far as we know */
    bool is_leading;
};

static bool is_candidate(const struct hearsay_member *member)
{
    struct hearsay_bytes key, value;
    size_t position = 0;
    /* A suspect may still answer: it stays what it is until it has failed. */
    if (member->status != HEARSAY_ALIVE && member->status != HEARSAY_SUSPECT) {
        return false;
    }
    while (hearsay_next_tag(member, &position, &key, &value)) {
        if (key.size == 4 && memcmp(key.data, "role", 4) == 0) {
            return value.size == 9 && memcmp(value.data, "candidate", 9) == 0;
        }
    }
    return false;
}

static void elect(struct hearsay_node *node, struct election *e)
{
    struct hearsay_member member;
    char first[HEARSAY_NAME_MAX + 1] = "";
    bool is_first_self = false;
    unsigned seen = 0;
    for (size_t position = 0; hearsay_next_member(node, &position, &member);) {
        if (is_candidate(&member)) {
            seen++;
            if (first[0] == '\0' || strcmp(member.name, first) < 0) {
                snprintf(first, sizeof first, "%s", member.name);
                is_first_self = member.is_self;
            }
        }
    }
    if (seen <= e->size / 2) { /* on the smaller side of a partition nobody leads */
        first[0] = '\0';
        is_first_self = false;
    }
    if (strcmp(first, e->leader) != 0) {
        memcpy(e->leader, first, sizeof first);
        printf("leader: %s\n", first[0] == '\0' ? "nobody, too few candidates are here" : first);
    }
    if (is_first_self != e->is_leading) {
        e->is_leading = is_first_self;
        puts(is_first_self ? "I begin to lead" : "I no longer lead"); /* start or stop the work here */
    }
    fflush(stdout);
}

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    if (event->type <= HEARSAY_MEMBER_REAP) { /* somebody came, went or changed */
        elect(hearsay_uv_node(uv), user);
    }
}

int main(int argc, char **argv)
{
    static const struct hearsay_tag role = {"role", "candidate"};
    struct hearsay_uv_options options;
    struct election election = {.size = argc > 3 ? (unsigned)atoi(argv[3]) : 0};
    if (election.size == 0) {
        fprintf(stderr, "usage: %s NAME ADDRESS[:PORT] SIZE [PEER...]\n", argv[0]);
        return 2;
    }
    hearsay_uv_options(&options);
    options.node.name = argv[1];
    options.node.tags = &role;
    options.node.tag_count = 1;
    options.bind = argv[2];
    options.on_event = on_event;
    options.user = &election;
    options.retry_join_ms = 1000;
    return hearsay_uv_run(&options, (const char *const *)argv + 4);
}
