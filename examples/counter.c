/* SPDX-License-Identifier: MIT
 *
 * A grow-only counter, the simplest CRDT, built as with memberlist's Delegate. Each process counts in a slot of its own, a merge keeps the
 * larger count of each slot, and the total is their sum. A broadcast spreads each change, and push/pull repairs what broadcasts miss.
 *
 *     counter NAME ADDRESS[:PORT] [PEER…]        each line of the input adds 1
 */
#include <hearsay/hearsay_uv.h>
#include <stdio.h>
#include <string.h>

enum { SLOTS = 4096 };

/* The first slot is ours. Its id is random, because a restarted process must not count in its old slot from 0 again. */
static struct slot {
    uint8_t id[8];
    uint32_t count; /* in network byte order */
} slots[SLOTS];
static size_t slot_count = 1;
static uv_poll_t input;

static void check(struct hearsay_uv *uv, hearsay_err err)
{
    if (err != HEARSAY_OK) {
        fprintf(stderr, "%s\n", hearsay_last_error(hearsay_uv_node(uv), err));
    }
}

static void publish(struct hearsay_uv *uv)
{
    check(uv, hearsay_uv_set_local_state(uv, slots, slot_count * sizeof *slots));

    unsigned long long total = 0;
    for (size_t i = 0; i < slot_count; i++) {
        total += ntohl(slots[i].count);
    }
    printf("total %llu\n", total);
}

/* Returns whether anything was new. Order and repeats do not matter. */
static bool merge(struct hearsay_bytes bytes)
{
    bool is_changed = false;
    struct slot theirs;
    for (size_t at = 0; at + sizeof theirs <= bytes.size; at += sizeof theirs) {
        memcpy(&theirs, bytes.data + at, sizeof theirs);
        size_t i = 0;
        while (i < slot_count && memcmp(slots[i].id, theirs.id, sizeof theirs.id) != 0) {
            i++;
        }

        if (i == SLOTS) {
            fprintf(stderr, "the total is too low: more than %d processes have counted\n", SLOTS);
        } else if (ntohl(theirs.count) > ntohl(slots[i].count)) {
            slots[i] = theirs;
            slot_count += i == slot_count;
            is_changed = true;
        }
    }
    return is_changed;
}

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    (void)user;
    if ((event->type == HEARSAY_MESSAGE || event->type == HEARSAY_REMOTE_STATE) && merge(event->payload)) {
        publish(uv);
        if (event->type == HEARSAY_MESSAGE) { /* a member written in Go relies on us to pass it on */
            check(uv, hearsay_uv_broadcast(uv, event->payload.data, event->payload.size));
        }
    } else if (event->type == HEARSAY_LEAVE_DONE) {
        uv_poll_stop(&input);
        hearsay_uv_stop(uv, NULL, NULL);
    }
}

static void on_input(uv_poll_t *poll, int status, int events)
{
    struct hearsay_uv *uv = poll->data;
    int letter = getchar();
    (void)status, (void)events;

    if (letter == '\n') {
        slots[0].count = htonl(ntohl(slots[0].count) + 1);
        publish(uv);
        check(uv, hearsay_uv_broadcast(uv, &slots[0], sizeof slots[0]));
    } else if (letter == EOF) {
        uv_poll_stop(poll);
        check(uv, hearsay_uv_leave(uv));
    }
}

int main(int argc, char **argv)
{
    struct hearsay_uv_options options;
    char error[256] = "the system gives no random numbers";
    if (argc < 3 || uv_poll_init(uv_default_loop(), &input, 0) != 0) {
        fprintf(stderr, "usage: %s NAME ADDRESS[:PORT] [PEER...], with a terminal or a pipe as input\n", argv[0]);
        return 2;
    }
    setvbuf(stdin, NULL, _IONBF, 0); /* the loop must see what is left to read */
    setvbuf(stdout, NULL, _IOLBF, 0);

    hearsay_uv_options(&options);
    hearsay_options_protocol(&options.node, HEARSAY_MEMBERLIST);
    options.node.push_pull_interval_ms = 5000;
    options.node.name = argv[1];
    options.bind = argv[2];
    options.retry_join_ms = 1000;
    options.on_event = on_event;
    if (uv_random(NULL, NULL, slots[0].id, sizeof slots[0].id, 0, NULL) != 0 ||
        (input.data = hearsay_uv_start(uv_default_loop(), &options, error, sizeof error)) == NULL) {
        return fprintf(stderr, "%s\n", error), 1;
    }

    publish(input.data); /* before the join, whose exchange then brings the cluster's state */
    if (argc > 3) {
        hearsay_uv_join(input.data, (const char *const *)argv + 3, (size_t)argc - 3, false, NULL, NULL);
    }
    uv_poll_start(&input, UV_READABLE, on_input);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
