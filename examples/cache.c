/* SPDX-License-Identifier: MIT
 *
 * A sharded cache. Each key lives on two members, its owners. On standard input, `KEY VALUE` writes and `KEY` reads. When a member joins,
 * fails or restarts, the others send their entries to the owners again. A new owner is empty at first, so a read asks both.
 *
 * At SIGTERM or the end of its input, a member gives up its tag, hands its entries over, and answers for a moment more. Then it leaves.
 *
 *     cache NAME ADDRESS[:PORT] [PEER…]
 *
 * The messages are lines: `put KEY VALUE VERSION`, `get KEY NUMBER` and `is NUMBER VALUE VERSION`.
 */
#include <hearsay/hearsay_uv.h>
#include <stdio.h>
#include <string.h>

enum { COPIES = 2, ENTRIES = 4096, LINE = 256, TICK_MS = 500, READ_RETRY_MS = 2000, DRAIN_TICKS_LEAST = 2, DRAIN_TICKS_MOST = 20 };
enum { CLOCK_SKEW_US = 1000000 };

static struct entry {
    char key[64], value[64]; /* key "" = free */
    unsigned long long version;
    bool is_spare; /* other members own it now; it stays until its place is needed */
} entries[ENTRIES];

/* The read under way. Further commands wait for it. */
static struct {
    unsigned number;
    size_t awaited;
    struct entry newest; /* key "" = no read */
    char first_owner[HEARSAY_NAME_MAX + 1], from[HEARSAY_NAME_MAX + 1];
    uint64_t asked_ms;
} reading;

static enum { SERVING, DRAINING, LEAVING } stage;
static unsigned drain_ticks, unconfirmed;
static uv_poll_t input;
static uv_timer_t ticker;
static const char *own_name;
static bool must_hand_over;

/* Only members with this tag own keys, so agents and clients may be in the cluster too. */
static const struct hearsay_tag role = {"role", "cache"};
static const struct hearsay_placement caches = {.tag = "role", .value = "cache", .site_tag = "zone"};

static size_t find_owners(struct hearsay_uv *uv, const char *key, const char *owners[COPIES])
{
    return hearsay_owners(hearsay_uv_node(uv), hearsay_string(key), &caches, owners, COPIES);
}

static struct entry *find_entry(const char *key)
{
    for (struct entry *e = entries; e < entries + ENTRIES; e++) {
        if (strcmp(e->key, key) == 0) {
            return e;
        }
    }
    return NULL;
}

static struct entry *find_place(unsigned long long version)
{
    struct entry *place = find_entry("");
    for (struct entry *e = entries; e < entries + ENTRIES && place == NULL; e++) {
        place = e->is_spare ? e : NULL;
    }
    return place != NULL ? place : &entries[version % ENTRIES];
}

static unsigned long long clock_us(void)
{
    uv_timeval64_t now = {0, 0};
    uv_gettimeofday(&now);
    return (unsigned long long)now.tv_sec * 1000000 + (unsigned long long)now.tv_usec;
}

/* A version is the time of its write. After our clock was set back, those from the future would beat all new writes. */
static void correct_versions(void)
{
    unsigned long long now = clock_us();
    for (struct entry *e = entries; e < entries + ENTRIES; e++) {
        if (e->version > now + CLOCK_SKEW_US) {
            e->version = now - CLOCK_SKEW_US;
        }
    }
}

/* Messages of different members overtake each other, so the newer version wins. Returns NULL if this one is not newer. */
static struct entry *keep(const struct entry *fresh)
{
    correct_versions();
    struct entry *known = find_entry(fresh->key);
    if (known != NULL && known->version >= fresh->version) {
        return NULL;
    }
    return memcpy(known != NULL ? known : find_place(fresh->version), fresh, sizeof *fresh);
}

static bool is_owner(struct hearsay_uv *uv, const char *key)
{
    const char *owners[COPIES];
    size_t count = find_owners(uv, key, owners);
    while (count > 0 && strcmp(owners[count - 1], own_name) != 0) {
        count--;
    }
    return count > 0;
}

static bool send_line(struct hearsay_uv *uv, const char *member, const char *line)
{
    hearsay_err err = hearsay_uv_send_reliable(uv, member, line, strlen(line), NULL);
    if (err != HEARSAY_OK) {
        fprintf(stderr, "cannot send to %s: %s\n", member, hearsay_last_error(hearsay_uv_node(uv), err));
    }
    unconfirmed += err == HEARSAY_OK;
    return err == HEARSAY_OK;
}

/* Sends the entry to its other owners. If one of them is busy, the next tick hands over again. */
static void send_to_owners(struct hearsay_uv *uv, struct entry *e)
{
    const char *owners[COPIES];
    char line[LINE];
    snprintf(line, sizeof line, "put %s %s %llu", e->key, e->value, e->version);
    for (size_t i = 0, count = find_owners(uv, e->key, owners); i < count; i++) {
        must_hand_over |= strcmp(owners[i], own_name) != 0 && !send_line(uv, owners[i], line);
    }
    e->is_spare = !must_hand_over && !is_owner(uv, e->key);
}

static void hand_over(struct hearsay_uv *uv)
{
    must_hand_over = false;
    for (struct entry *e = entries; e < entries + ENTRIES && !must_hand_over && stage != LEAVING; e++) {
        if (e->key[0] != '\0') {
            send_to_owners(uv, e);
        }
    }
}

static void ask_owners(struct hearsay_uv *uv)
{
    const char *owners[COPIES] = {""};
    char line[LINE];
    reading.asked_ms = uv_now(uv_default_loop());
    reading.awaited = find_owners(uv, reading.newest.key, owners);
    snprintf(reading.first_owner, sizeof reading.first_owner, "%s", owners[0]);
    snprintf(line, sizeof line, "get %s %u", reading.newest.key, ++reading.number);
    for (size_t i = 0; i < reading.awaited; i++) {
        send_line(uv, owners[i], line);
    }
}

static void begin_drain(struct hearsay_uv *uv)
{
    uv_poll_stop(&input);
    if (stage == SERVING) {
        stage = DRAINING;
        must_hand_over = hearsay_uv_set_tags(uv, NULL, 0) == HEARSAY_OK;
    }
}

static void on_command(uv_poll_t *poll, int status, int events)
{
    struct hearsay_uv *uv = poll->data;
    char line[LINE];
    struct entry e = {0};
    (void)status, (void)events;
    if (fgets(line, sizeof line, stdin) == NULL) {
        begin_drain(uv);
        return;
    }
    int words = sscanf(line, "%63s %63s", e.key, e.value);
    if (words == 2) {
        e.version = clock_us();
        send_to_owners(uv, &e);
        keep(&e); /* also as a spare, so that the next hand-over repeats a message that a partition swallows */
    } else if (words == 1) {
        uv_poll_stop(&input);
        reading.newest = e;
        ask_owners(uv);
    }
}

static void on_answer(const char *from, const struct entry *e)
{
    if (e->version > reading.newest.version || (e->version == reading.newest.version && strcmp(from, reading.first_owner) == 0)) {
        memcpy(reading.newest.value, e->value, sizeof e->value);
        reading.newest.version = e->version;
        snprintf(reading.from, sizeof reading.from, "%s", from);
    }
    if (--reading.awaited > 0) {
        return;
    }
    printf("%s: %s (from %s)\n", reading.newest.key, reading.newest.value, reading.from);
    reading.newest.key[0] = '\0';
    if (stage == SERVING) {
        uv_poll_start(&input, UV_READABLE, on_command);
    }
}

static void on_message(struct hearsay_uv *uv, const char *from, struct hearsay_bytes payload)
{
    char line[LINE];
    struct entry e = {0};
    unsigned number;
    snprintf(line, sizeof line, "%.*s", (int)payload.size, (const char *)payload.data);
    if (sscanf(line, "put %63s %63s %llu", e.key, e.value, &e.version) == 3) {
        if (e.version > clock_us() + CLOCK_SKEW_US) { /* the writer's clock is ahead */
            e.version = clock_us();
        }
        struct entry *kept = keep(&e);
        if (kept != NULL && !is_owner(uv, e.key)) { /* one of us has not heard of a change yet */
            send_to_owners(uv, kept);
        }
    } else if (sscanf(line, "get %63s %u", e.key, &number) == 2) {
        const struct entry *known = find_entry(e.key);
        snprintf(line, sizeof line, "is %u %s %llu", number, known == NULL ? "unknown" : known->value, known == NULL ? 0 : known->version);
        send_line(uv, from, line);
    } else if (sscanf(line, "is %u %63s %llu", &number, e.value, &e.version) == 3 && number == reading.number) {
        on_answer(from, &e);
    }
}

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    (void)user;
    switch (event->type) {
    case HEARSAY_MEMBER_JOIN:
    case HEARSAY_MEMBER_UPDATE:
    case HEARSAY_MEMBER_FAILED:
    case HEARSAY_MEMBER_LEAVE:   /* these change the owners */
    case HEARSAY_MEMBER_RESTART: /* the owners stay, but one of them is empty */
        hand_over(uv);
        printf("%s %s\n", hearsay_event_text(event->type), event->member.name);
        break;
    case HEARSAY_DIRECT_MESSAGE:
        on_message(uv, event->from, event->payload);
        break;
    case HEARSAY_MESSAGE_DONE:
        unconfirmed--;
        if (!event->is_ok) {
            fprintf(stderr, "a message to %s may be lost: %s\n", event->member.name, event->text);
            must_hand_over = true;
        }
        break;
    case HEARSAY_LEAVE_DONE: /* also after an eviction */
        stage = LEAVING;
        uv_timer_stop(&ticker);
        uv_poll_stop(&input);
        hearsay_uv_stop(uv, NULL, NULL); /* nothing else keeps the loop alive, so uv_run returns */
        break;
    default:
        break;
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct hearsay_uv *uv = timer->data;
    bool is_reading = reading.newest.key[0] != '\0';
    correct_versions();
    if (must_hand_over) {
        hand_over(uv);
    }
    if (is_reading && uv_now(timer->loop) - reading.asked_ms >= READ_RETRY_MS) { /* an owner may have failed */
        ask_owners(uv);
    }
    drain_ticks += stage == DRAINING;
    if (drain_ticks > (unconfirmed > 0 || is_reading ? DRAIN_TICKS_MOST : DRAIN_TICKS_LEAST)) {
        stage = LEAVING;
        uv_timer_stop(timer);
        if (hearsay_uv_leave(uv) != HEARSAY_OK) {
            hearsay_uv_stop(uv, NULL, NULL);
        }
    }
}

static void on_signal(uv_signal_t *signal, int number)
{
    (void)number;
    begin_drain(signal->data);
}

int main(int argc, char **argv)
{
    struct hearsay_uv_options options;
    char error[256];
    uv_signal_t terminate;
    if (argc < 3) {
        fprintf(stderr, "usage: %s NAME ADDRESS[:PORT] [PEER...]\n", argv[0]);
        return 2;
    }
    hearsay_uv_options(&options);
    options.node.name = own_name = argv[1];
    options.node.tags = &role;
    options.node.tag_count = 1;
    options.bind = argv[2];
    options.retry_join_ms = 1000;
    options.on_event = on_event;
    if ((input.data = hearsay_uv_start(uv_default_loop(), &options, error, sizeof error)) == NULL) {
        return fprintf(stderr, "%s\n", error), 1;
    }
    if (argc > 3) {
        hearsay_uv_join(input.data, (const char *const *)argv + 3, (size_t)argc - 3, false, NULL, NULL);
    }
    setvbuf(stdin, NULL, _IONBF, 0); /* the loop must see what is left to read */
    setvbuf(stdout, NULL, _IOLBF, 0);
    uv_poll_init(uv_default_loop(), &input, 0);
    uv_poll_start(&input, UV_READABLE, on_command);
    ticker.data = terminate.data = input.data;
    uv_timer_init(uv_default_loop(), &ticker);
    uv_timer_start(&ticker, on_tick, TICK_MS, TICK_MS);
    uv_signal_init(uv_default_loop(), &terminate);
    uv_signal_start_oneshot(&terminate, on_signal, SIGTERM);
    uv_unref((uv_handle_t *)&terminate);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
