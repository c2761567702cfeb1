/* SPDX-License-Identifier: MIT
 *
 * Reliable messages of 64 bytes between two encrypting members, beside plain TCP with one write for each message. Sender and receiver have
 * a thread each. And the time to find the owners of a key among 1,000 members, beside hashing 1,000 numbers.
 */
#include "bench/report.h"

#include "core/wire/message.h"
#include "core/wire/serf_message.h"

#include <hearsay/hearsay_uv.h>
#include <math.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <unistd.h>

enum { SIZE = 64, MEMBERS = 1000, LOOKUPS = 50000 };

static const uint8_t message[SIZE];
static unsigned count, sent, arrived, received;
static uint64_t began_ns, ended_ns;

static void send_more(struct hearsay_uv *uv)
{
    while (sent < count && hearsay_uv_send_reliable(uv, "receiver", message, SIZE, NULL) == HEARSAY_OK) {
        sent++;
    }
}

static void on_sender_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    (void)user;
    if (event->type == HEARSAY_MEMBER_JOIN && !event->member.is_self) {
        began_ns = uv_hrtime();
    } else if (event->type == HEARSAY_MESSAGE_DONE && !event->is_ok) {
        report_failure(event->text);
    } else if (event->type == HEARSAY_MESSAGE_DONE && ++arrived == count) {
        ended_ns = uv_hrtime();
        hearsay_uv_stop(uv, NULL, NULL);
    }
    send_more(uv);
}

static void on_receiver_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    (void)uv, (void)user;
    received += event->type == HEARSAY_DIRECT_MESSAGE;
}

static struct hearsay_uv *start_member(uv_loop_t *loop, const char *name)
{
    struct hearsay_uv_options options;
    char error[256];
    uv_loop_init(loop);
    hearsay_uv_options(&options);
    options.node.name = name;
    options.node.keys[0].size = 32;
    options.node.key_count = 1;
    options.bind = "127.0.0.1:0";
    options.on_event = name[0] == 's' ? on_sender_event : on_receiver_event;
    struct hearsay_uv *uv = hearsay_uv_start(loop, &options, error, sizeof error);
    if (uv == NULL) {
        report_failure(error);
    }
    return uv;
}

static void run_loop(void *loop)
{
    uv_run(loop, UV_RUN_DEFAULT);
}

static void stop_member(struct hearsay_uv *uv, void *data)
{
    (void)data;
    hearsay_uv_stop(uv, NULL, NULL);
}

static double messages_per_second(void)
{
    uv_loop_t loops[2];
    uv_thread_t thread;
    struct hearsay_address address;
    char peer[HEARSAY_ADDRESS_TEXT_MAX];
    struct hearsay_uv *sender = start_member(&loops[0], "sender"), *receiver = start_member(&loops[1], "receiver");
    hearsay_uv_bound(receiver, &address, NULL);
    hearsay_address_text(&address, peer, sizeof peer);
    uv_thread_create(&thread, run_loop, &loops[1]);
    hearsay_uv_join(sender, (const char *[]){peer}, 1, false, NULL, NULL);
    run_loop(&loops[0]);
    if (!hearsay_uv_post(receiver, stop_member, NULL) || uv_thread_join(&thread) != 0 || received != count) {
        report_failure("the receiver did not get each message once");
    }
    return count * 1e9 / (double)(ended_ns - began_ns);
}

static void read_all(void *listener)
{
    static uint8_t buffer[65536];
    int fd = accept(*(int *)listener, NULL, NULL);
    while (read(fd, buffer, sizeof buffer) > 0) {
    }
    close(fd);
}

static double writes_per_second(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    uv_thread_t thread;
    int listener = socket(AF_INET, SOCK_STREAM, 0), fd = socket(AF_INET, SOCK_STREAM, 0);
    if (listener < 0 || fd < 0 || bind(listener, (struct sockaddr *)&address, size) != 0 || listen(listener, 1) != 0 ||
        getsockname(listener, (struct sockaddr *)&address, &size) != 0 || connect(fd, (struct sockaddr *)&address, size) != 0) {
        report_failure("cannot connect over loopback");
    }
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    uv_thread_create(&thread, read_all, &listener);
    uint64_t began = uv_hrtime();
    for (unsigned i = 0; i < count; i++) {
        if (write(fd, message, SIZE) != SIZE) {
            report_failure("cannot write to loopback");
        }
    }
    close(fd);
    uv_thread_join(&thread);
    close(listener);
    return count * 1e9 / (double)(uv_hrtime() - began);
}

static struct hearsay_node *node_with_members(void)
{
    struct hearsay_options options;
    hearsay_options_lan(&options);
    options.name = "self";
    options.advertise = (struct hearsay_address){{10, 1, 0, 1}, 7946, 4};
    struct hearsay_node *node = hearsay_create(&options, 1, NULL);
    for (unsigned i = 1; i < MEMBERS; i++) {
        char name[32], zone[] = {(char)('a' + i % 3), '\0'};
        uint8_t meta[64], bytes[MESSAGE_BYTES_MAX];
        struct writer w = writer_of(meta, sizeof meta);
        snprintf(name, sizeof name, "cache-%u.example.org", i);
        serf_tags_encode(&w, (struct hearsay_tag[]){{"role", "cache"}, {"zone", zone}}, 2);
        struct message alive = {
            .type = MESSAGE_ALIVE,
            .alive = {1, bytes_of_string(name), {{10, 0, (uint8_t)(i >> 8), (uint8_t)i}, 7946, 4}, .meta = writer_bytes(&w)}};
        struct hearsay_bytes packet = message_bytes(&alive, bytes);
        hearsay_receive_packet(node, 1, &alive.alive.address, packet.data, packet.size);
    }
    return node;
}

static double lookup_us(struct hearsay_node *node, const struct hearsay_placement *placement, size_t owners)
{
    static const char *names[MEMBERS];
    if (hearsay_owners(node, hearsay_string("key"), placement, names, MEMBERS) < MEMBERS - 1) {
        report_failure("the node lacks members");
    }
    uint64_t began = uv_hrtime();
    for (unsigned key = 0; key < LOOKUPS; key++) {
        (void)hearsay_owners(node, bytes_of(&key, sizeof key), placement, names, owners);
    }
    return (double)(uv_hrtime() - began) / 1000 / LOOKUPS;
}

static double hashing_us(void)
{
    static volatile uint64_t score;
    uint64_t began = uv_hrtime();
    for (uint64_t i = 0; i < (uint64_t)LOOKUPS * MEMBERS; i++) {
        score = bytes_mix(bytes_mix(began, i), 0);
    }
    return score == 0 ? 0 : (double)(uv_hrtime() - began) / 1000 / LOOKUPS;
}

int main(int argc, char **argv)
{
    count = report_begin("messages", argc, argv).is_quick ? 200000 : 1000000;
    double ours = messages_per_second();
    report_multiple("reliable messages of 64 bytes, encrypted and confirmed", "1/s", ours, "plain TCP", writes_per_second(), NAN);
    report_limit("time for 50,000 of them", "s", 50000 / ours, 1);
    struct hearsay_node *node = node_with_members();
    struct hearsay_placement placement = {"role", "cache", "zone"};
    report_ratio("the owner of a key among 1,000 members", "us", lookup_us(node, NULL, 1), "1,000 hashes", hashing_us(), NAN);
    report_limit("3 owners", "us", lookup_us(node, NULL, 3), 10);
    report_limit("3 owners with a tag, over 3 sites", "us", lookup_us(node, &placement, 3), 10);
    hearsay_destroy(node);
    return report_end();
}
