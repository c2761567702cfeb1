/* SPDX-License-Identifier: MIT
 *
 * The member of cluster.py: member NAME ADDRESS SEED. It writes keys all the time, and prints those that its disk has confirmed. It answers
 * queries with a counter, and passes each event named `tell` on as direct messages to the member that the payload names.
 * It is valid C and C++, and includes windows.h first, as programs for Windows do.
 */
#include <windows.h>

#include <hearsay/hearsay_uv.h>
#include <hearsay/totals_uv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct hearsay_uv *node;
static char key[64]; /* of the write that is under way */
static uint32_t key_ticket;

static void must(hearsay_err err)
{
    if (err != HEARSAY_OK) {
        printf("refused: %s\n", hearsay_err_text(err));
    }
}

static void write_next(uv_timer_t *timer)
{
    if (key[0] == '\0') {
        snprintf(key, sizeof key, "%s/%llu", (const char *)timer->data, (unsigned long long)uv_hrtime());
        if (hearsay_uv_put(node, hearsay_string(key), hearsay_string("1"), 0, 1, &key_ticket) != HEARSAY_OK) {
            key[0] = '\0';
        }
        hearsay_uv_flush(node);
    }
}

static void answer(const struct hearsay_event *query)
{
    char text[64];
    struct hearsay_total total;
    must(hearsay_uv_add(node, "queries", 1, 0));
    must(hearsay_uv_read_counter(node, "queries", &total));
    snprintf(text, sizeof text, "counted %lld", (long long)total.total);
    must(hearsay_uv_respond(node, query->query, text, strlen(text)));
}

static void send_messages(struct hearsay_bytes payload)
{
    static char large[1 << 20];
    char member[64];
    uint32_t ticket;
    snprintf(member, sizeof member, "%.*s", (int)payload.size, (const char *)payload.data);
    must(hearsay_uv_send_best_effort(node, member, large, 10));
    must(hearsay_uv_send_reliable(node, member, large, sizeof large, &ticket));
}

static void on_event(struct hearsay_uv *, const struct hearsay_event *event, void *)
{
    if (event->type == HEARSAY_PUT_DONE && event->ticket == key_ticket) {
        printf("%s %s\n", event->is_ok ? "confirmed" : "unconfirmed", key);
        key[0] = '\0';
    } else if (event->type == HEARSAY_QUERY) {
        answer(event);
    } else if (event->type == HEARSAY_DIRECT_MESSAGE) {
        printf("message of %d bytes\n", (int)event->payload.size);
    } else if (event->type == HEARSAY_USER_EVENT) {
        printf("event %s\n", event->name);
        if (strcmp(event->name, "tell") == 0) {
            send_messages(event->payload);
        }
    } else if (event->type == HEARSAY_MEMBER_JOIN || event->type == HEARSAY_MEMBER_FAILED) {
        printf("%s %s\n", hearsay_event_text(event->type), event->member.name);
    }
    fflush(stdout);
}

static void on_disk_fault(struct hearsay_uv *, const char *error, void *)
{
    printf("disk: %s\n", error != nullptr ? error : "works again");
}

int main(int, char **argv)
{
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    options.node.key_count = hearsay_uv_parse_key(getenv("CLUSTER_KEY"), &options.node.keys[0]);
    options.node.name = options.data_dir = argv[1];
    options.bind = argv[2];
    options.interface_name = nullptr;
    options.retry_join_ms = 1000;
    options.on_event = on_event;
    options.on_disk_fault = on_disk_fault;

    char error[256];
    node = hearsay_uv_start(uv_default_loop(), &options, error, sizeof error);
    if (node == nullptr) {
        puts(error);
        return 1;
    }
    hearsay_uv_join(node, (const char *const *)argv + 3, 1, false, nullptr, nullptr);

    uv_timer_t timer;
    uv_timer_init(uv_default_loop(), &timer);
    timer.data = argv[1];
    uv_timer_start(&timer, write_next, 50, 50);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
