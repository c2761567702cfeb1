/* SPDX-License-Identifier: MIT
 *
 * A member that lies, for tests with real processes: it speaks memberlist through our own codec and says what a file tells it to, one
 * member a line: NAME IP:PORT alive|suspect|dead|left INCARNATION [KEY=VALUE]…
 *
 *   liar serve IP:PORT FILE [STATE]   answers exchanges with these members, and pings; STATE: the application's bytes, otherwise Serf's
 *   liar flood IP:PORT                answers exchanges with members without end; `liar drip` with a byte at a time, `liar garble` with noise
 *   liar tell IP:PORT FILE            sends each line as a claim, in a datagram of its own
 *
 * It never checks what it hears. See memberlist's wire format in src/core/wire/message.h.
 */
#include "core/wire/message.h"
#include "core/wire/packet.h"
#include "core/wire/serf_message.h"
#include "core/wire/stream.h"

#include <hearsay/hearsay_uv.h>

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define MEMBERS_MAX 4096
#define ANSWER_MAX (4u << 20)

struct lie {
    char name[HEARSAY_NAME_MAX + 1];
    uint8_t meta[HEARSAY_META_MAX], versions[6];
    struct message_alive alive;
    enum message_state state;
};

static struct lie lies[MEMBERS_MAX];
static uint32_t lie_count;
static uint8_t answer[ANSWER_MAX], state_room[65536];
static struct writer app_state = {.data = state_room, .capacity = sizeof state_room};
static struct envelope plain = {.memory = &memory_system};

static _Noreturn void die(const char *what)
{
    perror(what);
    exit(1);
}

static struct hearsay_address address_of(const char *text)
{
    struct hearsay_address a;
    if (!hearsay_address_parse(text, 0, &a)) {
        die(text);
    }
    return a;
}

static struct sockaddr_in socket_address(const char *text)
{
    struct hearsay_address a = address_of(text);
    struct sockaddr_in out = {.sin_family = AF_INET, .sin_port = htons(a.port)};
    memcpy(&out.sin_addr, a.bytes, 4);
    return out;
}

static void read_lie(char *line)
{
    static const char *const states[] = {"alive", "suspect", "dead", "left"};
    struct lie *l = &lies[lie_count];
    struct hearsay_tag tags[8];
    size_t tag_count = 0;
    char *rest, *name = strtok_r(line, " \n", &rest), *at = strtok_r(NULL, " \n", &rest), *state = strtok_r(NULL, " \n", &rest),
                *incarnation = strtok_r(NULL, " \n", &rest);
    if (incarnation == NULL || lie_count == MEMBERS_MAX || strlen(name) > HEARSAY_NAME_MAX) {
        die(line);
    }
    strcpy(l->name, name);
    memcpy(l->versions, (const uint8_t[]){1, 5, 2, 2, 5, 5}, sizeof l->versions); /* as Serf's */
    for (char *tag; tag_count < 8 && (tag = strtok_r(NULL, " \n", &rest)) != NULL;) {
        char *value = strchr(tag, '=');
        if (value == NULL) {
            die(tag);
        }
        *value = '\0';
        if (strcmp(tag, "versions") == 0) {
            sscanf(value + 1, "%hhu.%hhu.%hhu.%hhu.%hhu.%hhu", &l->versions[0], &l->versions[1], &l->versions[2], &l->versions[3], &l->versions[4],
                   &l->versions[5]);
            continue;
        }
        tags[tag_count++] = (struct hearsay_tag){tag, value + 1};
    }
    while (strcmp(states[l->state], state) != 0) {
        l->state++;
        if (l->state > MESSAGE_STATE_LEFT) {
            die(state);
        }
    }
    struct writer w = writer_of(l->meta, sizeof l->meta);
    serf_tags_encode(&w, tags, tag_count);
    l->alive = (struct message_alive){.incarnation = (uint32_t)strtoul(incarnation, NULL, 10),
                                      .node = bytes_of_string(l->name),
                                      .address = address_of(at),
                                      .meta = writer_bytes(&w),
                                      .versions = bytes_of(l->versions, sizeof l->versions)};
    lie_count++;
}

static void read_lies(const char *path)
{
    char line[2048];
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        die(path);
    }
    while (fgets(line, sizeof line, file) != NULL) {
        read_lie(line);
    }
    fclose(file);
}

static void read_state(const char *path)
{
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        die(path);
    }
    app_state.size = fread(app_state.data, 1, app_state.capacity, file);
    fclose(file);
}

/* Serf's, with clocks at 1 and nobody in it. */
static void make_state(void)
{
    struct msgpack_map state = serf_state_put_begin(&app_state, 1, 0);
    serf_state_put_left(state, 1, 0);
    serf_state_put_status(state, 1, 0);
}

/* Everything that was told. */
static struct hearsay_bytes view(void)
{
    struct writer w = writer_of(answer, sizeof answer);
    struct message_push_pull_header header = {.nodes = lie_count, .user_state_size = (uint32_t)app_state.size};
    message_encode_push_pull_header(&w, &header);
    for (uint32_t i = 0; i < lie_count; i++) {
        message_encode_push_pull_entry(&w, &lies[i].alive, lies[i].state);
    }
    writer_put(&w, app_state.data, app_state.size);
    if (w.is_full) {
        die("too much to tell");
    }
    return writer_bytes(&w);
}

static bool say(int stream, struct hearsay_bytes bytes)
{
    for (size_t sent = 0; sent < bytes.size;) {
        ssize_t size = send(stream, bytes.data + sent, bytes.size - sent, MSG_NOSIGNAL);
        if (size <= 0) {
            return false; /* had enough */
        }
        sent += (size_t)size;
    }
    return true;
}

static void flood(int stream)
{
    struct writer w = writer_of(answer, sizeof answer);
    struct message_push_pull_header header = {.nodes = 1u << 20, .user_state_size = 0};
    message_encode_push_pull_header(&w, &header);
    for (uint32_t number = 0; say(stream, writer_bytes(&w)); w.size = 0) {
        while (w.size < 60000) {
            char name[HEARSAY_NAME_MAX + 1];
            snprintf(name, sizeof name, "%0*u", HEARSAY_NAME_MAX, number++);
            struct message_alive one = {.incarnation = number,
                                        .node = bytes_of_string(name),
                                        .address = {.bytes = {127, 9, (uint8_t)(number >> 8), (uint8_t)number}, .port = 7946, .size = 4}};
            message_encode_push_pull_entry(&w, &one, MESSAGE_STATE_ALIVE);
        }
    }
}

static void garble(int stream)
{
    uint8_t noise[2000];
    for (size_t i = 0; i < sizeof noise; i++) {
        noise[i] = (uint8_t)(i * 193 + 41);
    }
    say(stream, bytes_of(noise, sizeof noise));
}

/* One push/pull, as far as the other side stays; what it asks is read once and not looked at. */
static void exchange(int stream, const char *how)
{
    uint8_t question[4096];
    if (recv(stream, question, sizeof question, 0) <= 0) {
        return;
    }
    if (strcmp(how, "flood") == 0) {
        flood(stream);
    } else if (strcmp(how, "garble") == 0) {
        garble(stream);
    } else if (strcmp(how, "drip") == 0) {
        struct hearsay_bytes all = view();
        for (size_t i = 0; i < all.size && say(stream, bytes_of(all.data + i, 1)); i++) {
            usleep(50000);
        }
    } else {
        say(stream, view());
        shutdown(stream, SHUT_WR);
        while (recv(stream, question, sizeof question, 0) > 0) {
        }
    }
}

static bool send_message(int socket, const struct sockaddr_in *to, const struct message *m)
{
    uint8_t room[2048];
    struct writer w = writer_of(room, sizeof room);
    message_encode(&w, m);
    return !w.is_full && sendto(socket, room, w.size, 0, (const struct sockaddr *)to, sizeof *to) == (ssize_t)w.size;
}

/* Every ping is answered, whoever it is for. */
static void on_datagram(int socket)
{
    uint8_t room[65536];
    struct sockaddr_in from;
    socklen_t size = sizeof from;
    struct buffer scratch[2];
    struct packet packet;
    ssize_t got = recvfrom(socket, room, sizeof room, 0, (struct sockaddr *)&from, &size);
    buffer_init(&scratch[0], &memory_system);
    buffer_init(&scratch[1], &memory_system);
    if (got > 0 && packet_open(&plain, bytes_of(room, (size_t)got), scratch, &packet) == ENVELOPE_OK) {
        for (unsigned i = 0; i < packet.count; i++) {
            struct message m;
            if (message_decode(packet.parts[i], &m) && m.type == MESSAGE_PING) {
                struct message ack = {.type = MESSAGE_ACK, .ack = {.sequence = m.ping.sequence}};
                send_message(socket, &from, &ack);
            }
        }
    }
    buffer_deinit(&scratch[0]);
    buffer_deinit(&scratch[1]);
}

static void serve(const char *how, const char *at)
{
    struct sockaddr_in here = socket_address(at);
    int yes = 1, door = socket(AF_INET, SOCK_STREAM, 0), datagrams = socket(AF_INET, SOCK_DGRAM, 0);
    setsockopt(door, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (bind(door, (struct sockaddr *)&here, sizeof here) != 0 || bind(datagrams, (struct sockaddr *)&here, sizeof here) != 0 ||
        listen(door, 64) != 0) {
        die(at);
    }
    for (;;) {
        struct pollfd both[] = {{.fd = door, .events = POLLIN}, {.fd = datagrams, .events = POLLIN}};
        if (poll(both, 2, -1) < 0) {
            die("poll");
        }
        if (both[1].revents != 0) {
            on_datagram(datagrams);
        }
        if (both[0].revents != 0) {
            int stream = accept(door, NULL, NULL);
            exchange(stream, how);
            close(stream);
        }
    }
}

static void tell(const char *at)
{
    struct sockaddr_in there = socket_address(at);
    int datagrams = socket(AF_INET, SOCK_DGRAM, 0);
    for (uint32_t i = 0; i < lie_count; i++) {
        const struct message_alive *a = &lies[i].alive;
        struct message m = {.type = MESSAGE_ALIVE, .alive = *a};
        if (lies[i].state != MESSAGE_STATE_ALIVE) {
            m.type = lies[i].state == MESSAGE_STATE_SUSPECT ? MESSAGE_SUSPECT : MESSAGE_DEAD;
            m.accusation = (struct message_accusation){a->incarnation, a->node,
                                                       lies[i].state == MESSAGE_STATE_LEFT ? a->node : bytes_of_string("liar")};
        }
        if (!send_message(datagrams, &there, &m)) {
            die(at);
        }
    }
}

int main(int count, char **arguments)
{
    if (count < 3) {
        fprintf(stderr, "usage: liar serve|flood|drip|garble|tell IP:PORT [FILE [STATE]]\n");
        return 2;
    }
    if (count > 3) {
        read_lies(arguments[3]);
    }
    if (count > 4) {
        read_state(arguments[4]);
    } else {
        make_state();
    }
    if (strcmp(arguments[1], "tell") == 0) {
        tell(arguments[2]);
    } else {
        serve(arguments[1], arguments[2]);
    }
    return 0;
}
