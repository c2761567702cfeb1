/* SPDX-License-Identifier: MIT
 *
 * RPC's sockets among clients that mean no good: a thousand that say nothing, some that never read, some that talk rubbish. The limits hold, and
 * whoever behaves is served.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <cmocka.h>

#include "agent/rpc/server.h"
#include "agent/rpc/session.h"
#include "core/base/cursor.h"
#include "core/base/rng.h"
#include "agent/rpc/requests.h"
#include "common/rpc/fields.h"
#include "../agent/small_world.h"
#include "../lib/loop.h"
#include "core/wire/msgpack.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define CROWD 1000
#define PATIENCE_MS 60000 /* a machine may be busy */

static uv_loop_t loop;
static struct small_world world;
static struct agent *agent;
static struct server server;
static struct hearsay_address bound;

static int start(void **state)
{
    char error[300];
    struct rlimit limit;
    (void)state;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = limit.rlim_max < 4096 ? limit.rlim_max : 4096;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    small_world_open(&world);
    agent = &small_world_add(&world, "n1", 1, "", NULL, false)->agent;
    assert_int_equal(uv_loop_init(&loop), 0);
    server = (struct server){.is_open = false};
    assert_true(server_open(&server, &loop, agent, "127.45.1.1:0", &bound, error, sizeof error));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    server_close(&server, true);
    while (uv_run(&loop, UV_RUN_NOWAIT) != 0) {
    }
    assert_int_equal(uv_loop_close(&loop), 0);
    small_world_close(&world);
    return 0;
}

/* Runs the loop until condition holds, at most ms. */
#define UNTIL(ms, condition) \
    do { \
        uv_update_time(&loop); \
        for (uint64_t end = uv_now(&loop) + (ms); !(condition) && uv_now(&loop) < end;) { \
            loop_turn(&loop); \
        } \
        uv_run(&loop, UV_RUN_NOWAIT); \
        assert_true(condition); \
    } while (0)

static int call(void)
{
    struct sockaddr_in in = {.sin_family = AF_INET, .sin_port = htons(bound.port)};
    memcpy(&in.sin_addr, bound.bytes, 4);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    assert_true(fd >= 0);
    assert_true(connect(fd, (struct sockaddr *)&in, sizeof in) == 0 || errno == EINPROGRESS);
    return fd;
}

static bool is_over(int fd)
{
    char byte;
    ssize_t size = recv(fd, &byte, 1, MSG_PEEK);
    return size == 0 || (size < 0 && errno != EAGAIN);
}

static bool has_answer(int fd)
{
    char byte;
    return recv(fd, &byte, 1, MSG_PEEK) == 1;
}

static size_t count_over(const int *fds, size_t count)
{
    size_t over = 0;
    for (size_t i = 0; i < count; i++) {
        over += is_over(fds[i]);
    }
    return over;
}

static struct hearsay_bytes request(const char *command, const char *key, const char *value, uint8_t room[256])
{
    struct writer w = writer_of(room, 256);
    fields_write(&w, FIELDS(field_str("Command", command), field_uint("Seq", 1)));
    if (key != NULL) {
        msgpack_put_map(&w, 1);
        msgpack_put_text(&w, key);
        if (value == NULL) {
            msgpack_put_uint(&w, 1);
        } else {
            msgpack_put_text(&w, value);
        }
    }
    return writer_bytes(&w);
}

static void say(int fd, struct hearsay_bytes bytes)
{
    assert_int_equal(send(fd, bytes.data, bytes.size, MSG_NOSIGNAL), bytes.size);
}

static int call_and_shake_hands(void)
{
    uint8_t room[256];
    char answer[256];
    int fd = call();
    UNTIL(PATIENCE_MS, server.count > 0);
    say(fd, request("handshake", "Version", NULL, room));
    UNTIL(PATIENCE_MS, has_answer(fd));
    assert_true(recv(fd, answer, sizeof answer, 0) > 0);
    return fd;
}

static void a_thousand_who_say_nothing_are_few_and_soon_gone(void **state)
{
    static int fds[CROWD];
    (void)state;
    for (size_t i = 0; i < CROWD; i++) {
        fds[i] = call();
    }
    UNTIL(PATIENCE_MS, count_over(fds, CROWD) >= CROWD - SERVER_CONNECTIONS);
    assert_in_range(server.count, 1, SERVER_CONNECTIONS);
    UNTIL(3 * SERVER_GREETING_MS, server.count == 0);
    for (size_t i = 0; i < CROWD; i++) {
        close(fds[i]);
    }
    close(call_and_shake_hands());
}

/* A call and a handshake in one go, without waiting for the answer. */
static int call_politely(void)
{
    uint8_t room[256];
    int fd = call();
    uv_run(&loop, UV_RUN_NOWAIT);
    say(fd, request("handshake", "Version", NULL, room));
    uv_run(&loop, UV_RUN_NOWAIT);
    return fd;
}

static void drain(const int *fds, size_t count)
{
    char answer[256];
    for (size_t i = 0; i < count; i++) {
        while (recv(fds[i], answer, sizeof answer, 0) > 0) {
        }
    }
}

static bool is_served(int fd)
{
    uint8_t room[256];
    char answer[256];
    drain(&fd, 1);
    if (is_over(fd)) {
        return false;
    }
    say(fd, request("members", NULL, NULL, room));
    UNTIL(PATIENCE_MS, has_answer(fd) || is_over(fd));
    return !is_over(fd) && recv(fd, answer, sizeof answer, 0) > 0;
}

static void a_thousand_idle_clients_do_not_keep_the_operator_out(void **state)
{
    static int fds[CROWD];
    (void)state;
    int follower = call_and_shake_hands();
    uint8_t room[256];
    say(follower, request("stream", "Type", "*", room));
    UNTIL(PATIENCE_MS, has_answer(follower));
    for (size_t i = 0; i < CROWD; i++) {
        fds[i] = call_politely();
        if (i == CROWD / 2) {
            assert_true(is_served(fds[i]));
        }
    }
    drain(fds, CROWD);
    UNTIL(PATIENCE_MS, count_over(fds, CROWD) == CROWD - SERVER_CONNECTIONS);
    assert_int_equal(server.count, SERVER_CONNECTIONS + 1);
    int operator = call_and_shake_hands();
    assert_true(is_served(operator));
    assert_false(is_over(follower)); /* who follows something is not idle */
    assert_true(is_served(fds[CROWD - 1]));
    assert_true(is_over(fds[CROWD / 2]));
    for (size_t i = 0; i < CROWD; i++) {
        close(fds[i]);
    }
    close(operator);
    close(follower);
    UNTIL(PATIENCE_MS, server.count == 0);
}

static void new_clients_replace_leaked_connections_and_not_each_other(void **state)
{
    enum { OLD = SERVER_CONNECTIONS, NEW = SERVER_NEWCOMERS, ALL = OLD + 3 * NEW };
    int fds[ALL];
    (void)state;
    for (size_t i = 0; i < OLD + NEW; i++) {
        fds[i] = i < OLD ? call_and_shake_hands() : call();
    }
    UNTIL(PATIENCE_MS, count_over(fds, OLD + NEW) == NEW);
    assert_int_equal(count_over(fds + OLD, NEW), 0);

    for (size_t i = OLD + NEW; i < ALL; i++) { /* a crowd displaces no further client */
        fds[i] = call();
    }
    UNTIL(PATIENCE_MS, count_over(fds, ALL) >= ALL - OLD);
    assert_int_equal(count_over(fds, OLD), NEW);
    for (size_t i = 0; i < ALL; i++) {
        close(fds[i]);
    }
}

/* Streams here; watches of the store and of services count alike. */
static void more_than_a_thousand_may_follow_and_the_next_learn_why_not(void **state)
{
    static int fds[SESSION_FOLLOWERS + 20];
    uint8_t room[256];
    char answer[256];
    unsigned refused = 0;
    (void)state;
    for (size_t i = 0; i < SESSION_FOLLOWERS + 20; i++) {
        fds[i] = call_and_shake_hands();
        say(fds[i], request("stream", "Type", "*", room));
        UNTIL(PATIENCE_MS, has_answer(fds[i]));
        ssize_t size = recv(fds[i], answer, sizeof answer, 0);
        refused += size > 0 && memmem(answer, (size_t)size, "Too many clients follow", 23) != NULL;
    }
    assert_int_equal(refused, 20);
    assert_int_equal(count_over(fds, SESSION_FOLLOWERS), 0);
    int operator = call_and_shake_hands();
    assert_true(is_served(operator));
    for (size_t i = 0; i < SESSION_FOLLOWERS + 20; i++) {
        close(fds[i]);
    }
    close(operator);
    UNTIL(PATIENCE_MS, server.count == 0);
}

static void who_finds_no_place_is_told_so(void **state)
{
    static int fds[SERVER_CONNECTIONS];
    uint8_t room[256];
    char answer[256];
    (void)state;
    for (size_t i = 0; i < SERVER_CONNECTIONS; i++) {
        fds[i] = call_and_shake_hands();
        say(fds[i], request("query", "Name", "load", room)); /* nobody's time goes on here, so they wait for answers */
        UNTIL(PATIENCE_MS, has_answer(fds[i]));
    }
    int late = call();
    say(late, request("handshake", "Version", NULL, room));
    UNTIL(PATIENCE_MS, has_answer(late));
    ssize_t size = recv(late, answer, sizeof answer, 0);
    assert_non_null(memmem(answer, (size_t)size, "Too many clients are connected", 30));
    UNTIL(PATIENCE_MS, is_over(late));
    assert_int_equal(count_over(fds, SERVER_CONNECTIONS), 0);
    for (size_t i = 0; i < SERVER_CONNECTIONS; i++) {
        close(fds[i]);
    }
    close(late);
    UNTIL(PATIENCE_MS, server.count == 0);
}

static void half_a_message_and_a_lie_about_its_length_end_at_the_limit(void **state)
{
    static const uint8_t lies[][6] = {
        {0xdb, 0xff, 0xff, 0xff, 0xff, 'x'}, {0xdd, 0xff, 0xff, 0xff, 0xff, 0x01}, {0xdf, 0x7f, 0xff, 0xff, 0xff, 0xa1},
        {0xc6, 0x10, 0x00, 0x00, 0x00, 0x00}, {0x82, 0xa7, 'C', 'o', 'm', 'm'}, {0x81, 0x81, 0x81, 0x81, 0x81, 0x81},
    };
    int fds[sizeof lies / sizeof lies[0]];
    (void)state;
    for (size_t i = 0; i < sizeof lies / sizeof lies[0]; i++) {
        fds[i] = call();
        uv_run(&loop, UV_RUN_NOWAIT);
        say(fds[i], bytes_of(lies[i], sizeof lies[i]));
    }
    int other = call_and_shake_hands();
    assert_true(is_served(other));
    UNTIL(3 * SERVER_GREETING_MS, server.count == 1); /* whoever does not go on is a stranger whose time runs out */
    assert_true(is_served(other));
    for (size_t i = 0; i < sizeof lies / sizeof lies[0]; i++) {
        assert_true(is_over(fds[i]));
        close(fds[i]);
    }
    close(other);
}

static void who_never_reads_is_not_read_either(void **state)
{
    uint8_t room[256];
    size_t asked = 0;
    unsigned refused = 0;
    (void)state;
    int fd = call_and_shake_hands();
    struct hearsay_bytes members = request("members", NULL, NULL, room);
    while (refused < 200 && asked < ((size_t)64 << 20)) {
        ssize_t size = send(fd, members.data, members.size, MSG_NOSIGNAL);
        assert_true(size == (ssize_t)members.size || (size < 0 && errno == EAGAIN) || size > 0);
        if (size < (ssize_t)members.size) {
            refused++;
            uv_run(&loop, UV_RUN_NOWAIT);
        } else {
            refused = 0;
        }
        asked += size > 0 ? (size_t)size : 0;
        if (size > 0 && size < (ssize_t)members.size) {
            break; /* the rest of this one would be missing */
        }
    }
    assert_in_range(asked, 1000, ((size_t)32 << 20)); /* sockets' buffers, and what one answer is larger than its question */
    close(call_and_shake_hands()); /* others are served meanwhile */
    close(fd);
    UNTIL(PATIENCE_MS, server.count == 0);
}

static void who_follows_events_and_never_reads_is_cut(void **state)
{
    uint8_t room[256];
    static uint8_t payload[4096];
    (void)state;
    int fd = call_and_shake_hands();
    say(fd, request("stream", "Type", "*", room));
    UNTIL(PATIENCE_MS, has_answer(fd));
    struct hearsay_event event = {.type = HEARSAY_USER_EVENT, .name = "flood", .payload = {payload, sizeof payload}, .ltime = 1};
    for (unsigned i = 0; i < 20000 && server.count > 0; i++) {
        records_event(agent, &event);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(server.count, 0);
    close(fd);
}

/* Each of its requests writes a line that it follows itself, and it reads nothing. */
/* The caller may be walking the list of sessions, or reading a request of this one. */
static void a_session_that_is_woken_ends_only_in_its_own_turn(void **state)
{
    (void)state;
    int fd = call_and_shake_hands();
    struct session *session = server.agent->sessions;
    session->is_closing = true;
    session_wake(session);
    assert_int_equal(server.count, 1);
    uv_run(&loop, UV_RUN_NOWAIT);
    assert_int_equal(server.count, 0);
    close(fd);
}

static bool reads_of_a_gap(int fd)
{
    static char answers[(size_t)32 << 20];
    static size_t got;
    for (ssize_t size; (size = recv(fd, answers + got, sizeof answers - got, 0)) > 0;) {
        got += (size_t)size;
    }
    return memmem(answers, got, "lines are missing here", 22) != NULL;
}

static void who_follows_the_log_and_never_reads_misses_lines_and_stays(void **state)
{
    uint8_t room[256];
    char name[200];
    size_t refused = 0;
    (void)state;
    memset(name, 'n', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    int fd = call_and_shake_hands();
    say(fd, request("monitor", "LogLevel", "debug", room));
    struct hearsay_bytes event = request("event", "Name", name, room);
    for (size_t at = 0; refused < 100;) {
        ssize_t size = send(fd, event.data + at, event.size - at, MSG_NOSIGNAL);
        assert_true(size >= 0 || errno == EAGAIN);
        at = (at + (size < 0 ? 0 : (size_t)size)) % event.size;
        refused = size < 0 ? refused + 1 : 0;
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(server.count, 1);
    for (unsigned i = 0; i < 2 * LOG_RING; i++) {
        log_put(LOG_INFO, "agent: others have something to say, too");
    }
    close(call_and_shake_hands());
    UNTIL(PATIENCE_MS, reads_of_a_gap(fd));
    assert_false(is_over(fd));
    close(fd);
    UNTIL(PATIENCE_MS, server.count == 0);
}

static void rubbish_harms_nobody(void **state)
{
    static int fds[200];
    struct rng rng;
    (void)state;
    rng_init(&rng, 5);
    for (size_t i = 0; i < 200; i++) {
        uint8_t bytes[500];
        for (size_t n = 0; n < sizeof bytes; n++) {
            bytes[n] = (uint8_t)rng_next(&rng);
        }
        fds[i] = call();
        UNTIL(PATIENCE_MS, send(fds[i], bytes, sizeof bytes, MSG_NOSIGNAL) == (ssize_t)sizeof bytes || is_over(fds[i]));
    }
    UNTIL(PATIENCE_MS, count_over(fds, 200) > 150); /* the others announced something long, and have to wait for their end */
    close(call_and_shake_hands());
    for (size_t i = 0; i < 200; i++) {
        close(fds[i]);
    }
    UNTIL(PATIENCE_MS, server.count == 0);
}

static void without_a_token_others_are_served_only_if_that_is_wished(void **state)
{
    struct server second;
    struct hearsay_address second_bound;
    char error[300];
    (void)state;
    assert_false(server_open(&second, &loop, agent, "0.0.0.0:0", &second_bound, error, sizeof error));
    assert_non_null(strstr(error, "would let anybody command this agent"));
    agent->is_open = true;
    assert_true(server_open(&second, &loop, agent, "0.0.0.0:0", &second_bound, error, sizeof error));
    server_close(&second, true);
    uv_run(&loop, UV_RUN_NOWAIT);
    uv_run(&loop, UV_RUN_NOWAIT);
}

static void who_asked_for_the_leave_is_answered_and_closes_itself(void **state)
{
    uint8_t room[256];
    char answer[256];
    (void)state;
    world.nodes[0].is_leave_slow = true;
    int asker = call_and_shake_hands(), other = call_and_shake_hands();
    say(asker, request("leave", NULL, NULL, room));
    UNTIL(PATIENCE_MS, agent->commands == 3);
    ops_left(agent);
    server_close(&server, false);
    UNTIL(PATIENCE_MS, is_over(other) && has_answer(asker));
    assert_true(recv(asker, answer, sizeof answer, 0) > 0);
    say(asker, request("members", NULL, NULL, room)); /* too late: the node is going */
    for (unsigned i = 0; i < 20; i++) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_false(is_over(asker) || has_answer(asker));
    close(asker);
    UNTIL(PATIENCE_MS, server.count == 0);
    close(other);
}

#define WITH_SERVER(test) cmocka_unit_test_setup_teardown(test, start, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_SERVER(a_thousand_who_say_nothing_are_few_and_soon_gone),
        WITH_SERVER(new_clients_replace_leaked_connections_and_not_each_other),
        WITH_SERVER(a_thousand_idle_clients_do_not_keep_the_operator_out),
        WITH_SERVER(more_than_a_thousand_may_follow_and_the_next_learn_why_not),
        WITH_SERVER(who_finds_no_place_is_told_so),
        WITH_SERVER(half_a_message_and_a_lie_about_its_length_end_at_the_limit),
        WITH_SERVER(who_never_reads_is_not_read_either),
        WITH_SERVER(who_follows_events_and_never_reads_is_cut),
        WITH_SERVER(who_follows_the_log_and_never_reads_misses_lines_and_stays),
        WITH_SERVER(a_session_that_is_woken_ends_only_in_its_own_turn),
        WITH_SERVER(rubbish_harms_nobody),
        WITH_SERVER(who_asked_for_the_leave_is_answered_and_closes_itself),
        WITH_SERVER(without_a_token_others_are_served_only_if_that_is_wished),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
