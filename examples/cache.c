/* SPDX-License-Identifier: MIT
 *
 * A sharded cache. Each key lives on two members, its owners. On standard input, `KEY VALUE` writes and `KEY` reads. When a member joins,
 * fails or restarts, the others send their entries to the owners again.
 *
 *     cache NAME ADDRESS[:PORT] [PEER…]
 *
 * The messages are lines: `put KEY VALUE VERSION`, `get KEY` and `is KEY VALUE`.
 */
#include <hearsay/hearsay_uv.h>
#include <stdio.h>
#include <string.h>

enum { COPIES = 2, ENTRIES = 4096, LINE = 256 };

static struct entry {
    char key[64], value[64]; /* key "" = free */
    unsigned long long version;
} entries[ENTRIES];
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

/* Messages of different members overtake each other, so the newer version wins. */
static void keep(const struct entry *fresh)
{
    struct entry *known = find_entry(fresh->key), *place = known != NULL ? known : find_entry("");
    if (known == NULL || known->version < fresh->version) {
        *(place != NULL ? place : &entries[fresh->version % ENTRIES]) = *fresh;
    }
}

static bool send_line(struct hearsay_uv *uv, const char *member, const char *line)
{
    hearsay_err err = hearsay_uv_send_reliable(uv, member, line, strlen(line), NULL);
    if (err != HEARSAY_OK) {
        fprintf(stderr, "cannot send to %s: %s\n", member, hearsay_last_error(hearsay_uv_node(uv), err));
    }
    return err == HEARSAY_OK;
}

/* Sends the entry to its other owners, and sets *is_ours. Returns false if one of them is busy. */
static bool send_to_owners(struct hearsay_uv *uv, const struct entry *e, bool *is_ours)
{
    const char *owners[COPIES];
    char line[LINE];
    bool is_sent = true;
    snprintf(line, sizeof line, "put %s %s %llu", e->key, e->value, e->version);
    *is_ours = false;
    for (size_t i = 0, count = find_owners(uv, e->key, owners); i < count; i++) {
        if (strcmp(owners[i], own_name) == 0) {
            *is_ours = true;
        } else if (!send_line(uv, owners[i], line)) {
            is_sent = false;
        }
    }
    return is_sent;
}

static void hand_over(struct hearsay_uv *uv)
{
    must_hand_over = false;
    for (struct entry *e = entries; e < entries + ENTRIES && !must_hand_over; e++) {
        bool is_ours = true;
        must_hand_over = e->key[0] != '\0' && !send_to_owners(uv, e, &is_ours);
        if (!is_ours && !must_hand_over) {
            e->key[0] = '\0';
        }
    }
}

static void on_message(struct hearsay_uv *uv, const char *from, struct hearsay_bytes payload)
{
    char line[LINE];
    struct entry e;
    snprintf(line, sizeof line, "%.*s", (int)payload.size, (const char *)payload.data);
    if (sscanf(line, "put %63s %63s %llu", e.key, e.value, &e.version) == 3) {
        keep(&e);
    } else if (sscanf(line, "get %63s", e.key) == 1) {
        const struct entry *known = find_entry(e.key);
        snprintf(line, sizeof line, "is %s %s", e.key, known == NULL ? "unknown" : known->value);
        send_line(uv, from, line);
    } else if (sscanf(line, "is %63s %63s", e.key, e.value) == 2) {
        printf("%s: %s (from %s)\n", e.key, e.value, from);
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
        if (!event->is_ok) {
            fprintf(stderr, "a message to %s may be lost: %s\n", event->member.name, event->text);
        }
        if (must_hand_over) {
            hand_over(uv);
        }
        break;
    default:
        break;
    }
}

static void on_command(uv_poll_t *input, int status, int events)
{
    struct hearsay_uv *uv = input->data;
    const char *owners[COPIES];
    char line[LINE];
    struct entry e;
    uv_timeval64_t now;
    bool is_ours;
    (void)status, (void)events;
    if (fgets(line, sizeof line, stdin) == NULL) {
        uv_close((uv_handle_t *)input, NULL);
        hearsay_uv_stop(uv, NULL, NULL); /* with the last handle closed, uv_run returns */
        return;
    }
    int words = sscanf(line, "%63s %63s", e.key, e.value);
    if (words == 2 && uv_gettimeofday(&now) == 0) {
        e.version = (unsigned long long)now.tv_sec * 1000000 + (unsigned long long)now.tv_usec;
        if (send_to_owners(uv, &e, &is_ours) && is_ours) {
            keep(&e);
        }
    } else if (words == 1 && find_owners(uv, e.key, owners) > 0) {
        snprintf(line, sizeof line, "get %s", e.key);
        send_line(uv, owners[0], line);
    }
}

int main(int argc, char **argv)
{
    struct hearsay_uv_options options;
    char error[256];
    uv_poll_t input;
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
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
