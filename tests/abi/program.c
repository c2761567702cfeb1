/* SPDX-License-Identifier: MIT
 *
 * A program of a release: compiled against its headers (see releases.sh), run with the library of today. Everything that the library
 * fills in has bytes behind it that must stay as they are. RELEASE counts the releases from 1; the headers of today come last.
 */
#include <hearsay/hearsay_uv.h>
#if RELEASE > 1
#include <hearsay/bindings.h>
#endif
#include <hearsay/inspect.h>
#include <hearsay/services.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(is_true)                                                                                                                     \
    do {                                                                                                                                   \
        if (!(is_true)) {                                                                                                                  \
            printf("%s:%d: not true: %s\n", __FILE__, __LINE__, #is_true);                                                                 \
            exit(1);                                                                                                                       \
        }                                                                                                                                  \
    } while (0)

/* A variable `name` with a fence behind it. */
#define FENCED(type, name)                                                                                                                 \
    struct {                                                                                                                               \
        type it;                                                                                                                           \
        unsigned char fence[256];                                                                                                          \
    } name;                                                                                                                                \
    memset(&name, 0x5a, sizeof name)
#define CHECK_FENCE(name)                                                                                                                  \
    for (size_t at = 0; at < sizeof name.fence; at++) {                                                                                    \
        CHECK(name.fence[at] == 0x5a);                                                                                                     \
    }

static const struct hearsay_address here = {.bytes = {127, 0, 0, 1}, .port = 7946, .size = 4};

/* Whatever the library lists can be set, to any value in its range, and stays as it was set. */
static void set_what_is_listed(void)
{
    FENCED(struct hearsay_options, options);
    hearsay_options_lan(&options.it);
    CHECK(hearsay_number_count() >= 75);
    for (size_t i = 0; i < hearsay_number_count(); i++) {
        const struct hearsay_number *number = hearsay_number_at(i);
        CHECK(hearsay_options_set(&options.it, number->name, number->most) == HEARSAY_OK);
        CHECK(hearsay_options_get(&options.it, number->name) == number->most);
        CHECK(hearsay_options_set(&options.it, number->name, (uint64_t)number->most + 1) == HEARSAY_ERR_OPTION);
    }
    CHECK_FENCE(options);
}

static struct hearsay_node *create(void)
{
    FENCED(struct hearsay_options, options);
    const char *what = "";
    hearsay_err err = HEARSAY_OK;
    hearsay_options_wan(&options.it);
    hearsay_options_memberlist(&options.it);
    CHECK(options.it.personality == HEARSAY_MEMBERLIST);
    hearsay_options_lan(&options.it);
    CHECK_FENCE(options);
    CHECK(options.it.size == sizeof options.it);
    options.it.name = "a";
    options.it.advertise = here;
    CHECK(hearsay_options_set(&options.it, "store", 1) == HEARSAY_OK && options.it.store == 1);
    CHECK(hearsay_options_get(&options.it, "probe_interval_ms") == options.it.probe_interval_ms);
    CHECK(hearsay_options_check(&options.it, &what) == HEARSAY_OK);
    options.it.probe_interval_ms = 3600001;
    CHECK(hearsay_options_check(&options.it, &what) == HEARSAY_ERR_OPTION && strcmp(what, "probe_interval_ms") == 0);
    options.it.probe_interval_ms = 1000;
    struct hearsay_node *node = hearsay_create(&options.it, 1, &err);
    CHECK_FENCE(options);
    CHECK(node != NULL && err == HEARSAY_OK);
    return node;
}

/* A user event comes back with all its fields, and so do the member and the reason of a join. */
static void see_events(struct hearsay_node *node)
{
    FENCED(struct hearsay_output, output);
    unsigned joins = 0, events = 0;
    CHECK(hearsay_send_event(node, 2, "deploy", "v7", 2, true) == HEARSAY_OK);
    while (hearsay_next_output(node, &output.it)) {
        const struct hearsay_event *event = &output.it.event;
        CHECK_FENCE(output);
        if (output.it.type == HEARSAY_NOTIFY && event->type == HEARSAY_USER_EVENT) {
            CHECK(strcmp(event->name, "deploy") == 0 && event->payload.size == 2 && memcmp(event->payload.data, "v7", 2) == 0);
            CHECK(event->coalesce && event->ltime > 0);
#if RELEASE > 3
            uint64_t life, ltime;
            CHECK(hearsay_last_event(node, &life, &ltime) == 1 && event->number == 1 && event->life == life && event->ltime == ltime);
            CHECK(strcmp(event->from, "a") == 0 && event->age_us == 0);
#endif
            events++;
        } else if (output.it.type == HEARSAY_NOTIFY && event->type == HEARSAY_MEMBER_JOIN) {
            CHECK(strcmp(event->member.name, "a") == 0 && event->member.is_self && event->member.address.port == 7946);
            CHECK(event->cause.reason == HEARSAY_BECAUSE_SELF);
            joins++;
        }
    }
    CHECK(joins == 1 && events == 1);
}

static void see_views(struct hearsay_node *node)
{
    FENCED(struct hearsay_member, member);
    FENCED(struct hearsay_record, record);
    FENCED(struct hearsay_stats, stats);
    FENCED(struct hearsay_store_stats, store);
    FENCED(struct hearsay_hearing, hearing);
    size_t position = 0;
    uint64_t heard = 0;
    CHECK(hearsay_next_member(node, &position, &member.it) && !hearsay_next_member(node, &position, &member.it));
    CHECK(hearsay_find_member(node, "a", &member.it) && member.it.status == HEARSAY_ALIVE && member.it.is_self);
    position = 0;
    CHECK(hearsay_next_record(node, &position, &record.it) && strcmp(record.it.name, "a") == 0 && record.it.at_us == 1);
    CHECK(record.it.cause.reason == HEARSAY_BECAUSE_SELF && record.it.cause.own_pause_ms == 0);
    hearsay_get_stats(node, &stats.it);
    CHECK(stats.it.members == 1 && stats.it.alive == 1 && !stats.it.is_leaving);
    hearsay_get_store_stats(node, &store.it);
    CHECK(store.it.is_on && !store.it.is_clock_astray);
    CHECK(hearsay_next_hearing(node, &heard, &hearing.it) && hearing.it.how == HEARSAY_HEARD_OURS && hearing.it.payload.size == 2);
    CHECK_FENCE(member);
    CHECK_FENCE(record);
    CHECK_FENCE(stats);
    CHECK_FENCE(store);
    CHECK_FENCE(hearing);
}

/* A node that was not running for a minute says so in the last field of a cause. */
static void see_a_pause(struct hearsay_node *node)
{
    const uint64_t second = 1000000;
    FENCED(struct hearsay_record, record);
    uint32_t paused_ms = 0;
    size_t position = 0;
    for (uint64_t now = second; now <= 10 * second; now += second / 100) {
        hearsay_tick(node, now);
    }
    hearsay_tick(node, 70 * second);
    while (hearsay_next_record(node, &position, &record.it)) {
        paused_ms = record.it.cause.reason == HEARSAY_BECAUSE_PAUSED ? record.it.cause.own_pause_ms : paused_ms;
    }
    CHECK(paused_ms > 50000 && paused_ms <= 60000);
    CHECK_FENCE(record);
}

static void see_services(void)
{
    const struct hearsay_service_definition definition = {.name = "web", .address = here, .output = {(const uint8_t *)"fine", 4}};
    uint8_t value[HEARSAY_SERVICE_VALUE_MAX];
    FENCED(struct hearsay_service, service);
    CHECK(hearsay_service_problem(&definition) == NULL);
    size_t size = hearsay_service_value(&definition, value);
    CHECK(size > 0 && hearsay_service_decode((struct hearsay_bytes){value, size}, &service.it));
    CHECK_FENCE(service);
    CHECK(service.it.address.port == 7946 && service.it.output.size == 4 && memcmp(service.it.output.data, "fine", 4) == 0);
}

struct seen {
    struct hearsay_address bound;
    unsigned joins, events, ended;
};

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    struct seen *seen = user;
    if (event->type == HEARSAY_MEMBER_JOIN && event->member.is_self && strcmp(event->member.name, "b") == 0) {
        seen->joins++;
        CHECK(event->member.address.port == seen->bound.port);
        CHECK(hearsay_uv_send_event(uv, "drop", "x", 1, false) == HEARSAY_OK);
    } else if (event->type == HEARSAY_USER_EVENT) {
        CHECK(strcmp(event->name, "drop") == 0 && event->payload.size == 1 && event->cause.reason == HEARSAY_BECAUSE_UNKNOWN);
        seen->events++;
        hearsay_uv_stop(uv, NULL, NULL);
    }
}

static void live_on_a_loop(void)
{
    FENCED(struct hearsay_uv_options, options);
    struct seen seen = {.joins = 0};
    char error[256] = "";
    struct hearsay_address advertised;
    uv_loop_t *loop = uv_default_loop();
    hearsay_uv_options(&options.it);
    CHECK_FENCE(options);
#if RELEASE > 3
    CHECK(options.it.events_dir == NULL);
#endif
    options.it.node.name = "b";
    options.it.bind = "127.0.0.1:0";
    options.it.on_event = on_event;
    options.it.user = &seen;
    struct hearsay_uv *uv = hearsay_uv_start(loop, &options.it, error, sizeof error);
    if (uv == NULL) {
        printf("%s\n", error);
        exit(1);
    }
    hearsay_uv_bound(uv, &seen.bound, &advertised);
    CHECK(seen.bound.size == 4 && seen.bound.bytes[0] == 127 && seen.bound.port != 0);
    uv_run(loop, UV_RUN_DEFAULT);
    CHECK(seen.joins == 1 && seen.events == 1);
    CHECK(uv_loop_close(loop) == 0);
}

static void count_puts(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    unsigned *puts = user;
    (void)uv;
    *puts += event->type == HEARSAY_PUT_DONE && event->is_ok;
}

/* A last write: programs of the first release hear of it inside hearsay_uv_flush, later ones when the loop runs. */
static void write_and_flush(void)
{
    const struct hearsay_bytes key = {(const uint8_t *)"state", 5}, value = {(const uint8_t *)"stopped", 7};
    struct hearsay_uv_options options;
    char error[256];
    unsigned puts = 0;
    uint32_t ticket;
    uv_loop_t *loop = uv_default_loop();
    hearsay_uv_options(&options);
    options.node.name = "c";
    options.node.store = 1;
    options.bind = "127.0.0.1:0";
    options.on_event = count_puts;
    options.user = &puts;
    struct hearsay_uv *uv = hearsay_uv_start(loop, &options, error, sizeof error);
    CHECK(uv != NULL);
    CHECK(hearsay_uv_put(uv, key, value, 0, 1, &ticket) == HEARSAY_OK);
    CHECK(puts == 0);
    hearsay_uv_flush(uv);
    CHECK(puts == (RELEASE == 1));
    while (puts == 0) {
        uv_run(loop, UV_RUN_ONCE);
    }
    hearsay_uv_stop(uv, NULL, NULL);
    uv_run(loop, UV_RUN_DEFAULT);
    CHECK(puts == 1);
    CHECK(uv_loop_close(loop) == 0);
}

#if RELEASE > 1
static void start_by_settings(void)
{
    struct seen seen = {.joins = 0};
    char error[256];
    uint64_t number;
    uv_loop_t *loop = uv_default_loop();
    struct hearsay_settings *settings = hearsay_settings_create();
    CHECK(hearsay_settings_set(settings, "name", "b") == NULL && hearsay_settings_set(settings, "bind", "127.0.0.1:0") == NULL);
    struct hearsay_uv *uv = hearsay_settings_start(loop, settings, on_event, &seen, error, sizeof error);
    CHECK(uv != NULL);
    hearsay_uv_bound(uv, &seen.bound, NULL);
    hearsay_settings_destroy(settings);
    uv_run(loop, UV_RUN_DEFAULT);
    CHECK(seen.joins == 1 && seen.events == 1);
    CHECK(!hearsay_event_number(NULL, "nothing", &number));
    CHECK(uv_loop_close(loop) == 0);
}
#endif

int main(void)
{
    set_what_is_listed();
    struct hearsay_node *node = create();
    see_events(node);
    see_views(node);
    see_a_pause(node);
    hearsay_destroy(node);
    see_services();
    live_on_a_loop();
    write_and_flush();
#if RELEASE > 1
    start_by_settings();
#endif
    printf("all as in release %d, with libhearsay %s\n", RELEASE, hearsay_version());
    return 0;
}
