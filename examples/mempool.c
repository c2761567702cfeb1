/* SPDX-License-Identifier: MIT
 *
 * A transaction relay with a mempool. New transactions travel as large events, and a node passes on only those that are valid and new to
 * it. The pool is also a replicated set, through which a newcomer gets the earlier ones. doc/library.md shows a run.
 *
 *     cc mempool.c -o mempool $(pkg-config --cflags --libs hearsay hogweed nettle)
 *     mempool sign TEXT                                      prints a transaction, as a client would make it
 *     CLUSTER_KEY=KEY mempool NAME ADDRESS[:PORT] SEED…      runs a node, which takes transactions from standard input
 *
 * A transaction is the line "SIGNATURE KEY TIME TEXT". Its Ed25519 signature covers the other three fields. A real ledger would also check
 * what the key may spend.
 */
#include <ctype.h>
#include <hearsay/sets_uv.h>
#include <inttypes.h>
#include <nettle/base16.h>
#include <nettle/eddsa.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_AT = 2 * ED25519_SIGNATURE_SIZE + 1, TIME_AT = KEY_AT + 2 * ED25519_KEY_SIZE + 1, TEXT_AT = TIME_AT + 14, TX_MAX = 2048 };
enum { LIFETIME_MS = 600000, CLOCK_ERROR_MS = 60000 };

struct tx {
    uint64_t id, signed_at;
    char *line;
};

static struct tx *pool; /* sorted by id, because a set lists its rows in that order */
static size_t count, capacity;
static struct hearsay_uv_options options;
static struct hearsay_uv_set *set;
static uv_sem_t is_submitted;

static void must(bool is_ok, const char *error)
{
    if (!is_ok) {
        fprintf(stderr, "%s\n", error);
        exit(1);
    }
}

static uint64_t now_ms(void)
{
    uv_timeval64_t now;
    must(uv_gettimeofday(&now) == 0, "cannot read the clock");
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_usec / 1000;
}

/* ---- transactions ---- */

static void print_signed(const char *text)
{
    uint8_t private_key[ED25519_KEY_SIZE], key[ED25519_KEY_SIZE], signature[ED25519_SIGNATURE_SIZE];
    must(strlen(text) <= TX_MAX - TEXT_AT, "the text is too long");
    must(uv_random(NULL, NULL, private_key, sizeof private_key, 0, NULL) == 0, "the system has no random numbers");
    ed25519_sha512_public_key(key, private_key);

    char line[TX_MAX + 1];
    snprintf(line, sizeof line, "%*s%013" PRIu64 " %s", TIME_AT, "", now_ms(), text);
    base16_encode_update(line + KEY_AT, sizeof key, key);

    ed25519_sha512_sign(key, private_key, strlen(line + KEY_AT), (uint8_t *)line + KEY_AT, signature);
    base16_encode_update(line, sizeof signature, signature);
    puts(line);
}

static bool decode_hex(const char *hex, uint8_t *bytes, size_t size)
{
    struct base16_decode_ctx decoder;
    size_t decoded = size;
    base16_decode_init(&decoder);
    return base16_decode_update(&decoder, &decoded, bytes, 2 * size, hex) && decoded == size;
}

static bool is_valid(const char *line, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (iscntrl((unsigned char)line[i])) {
            return false; /* we print the text */
        }
    }

    uint8_t key[ED25519_KEY_SIZE], signature[ED25519_SIGNATURE_SIZE];
    return size >= TEXT_AT && size <= TX_MAX && decode_hex(line, signature, sizeof signature) &&
           decode_hex(line + KEY_AT, key, sizeof key) &&
           ed25519_sha512_verify(key, size - KEY_AT, (const uint8_t *)line + KEY_AT, signature);
}

/* The id leaves the signature out, which can be spelled in several ways. The secret keeps clients from making two ids collide. */
static uint64_t id_of(const char *line)
{
    uint64_t id;
    struct hearsay_bytes content = hearsay_string(line + KEY_AT);
    must(hearsay_hash(options.node.keys[0].bytes, &content, 1, &id) == HEARSAY_OK, "cannot hash a transaction");
    return id;
}

/* ---- the pool ---- */

/* Returns the index of the first transaction with this id or a higher one. */
static size_t find(uint64_t id)
{
    size_t low = 0;
    for (size_t high = count; low < high;) {
        size_t middle = (low + high) / 2;
        if (pool[middle].id < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static bool is_in_pool(uint64_t id)
{
    size_t at = find(id);
    return at < count && pool[at].id == id;
}

/* All nodes report a change with the same time, so that the set does not repair what an event is about to bring. */
static void report_change(uint64_t id, bool is_added, uint64_t at_ms)
{
    must(hearsay_uv_set_change(set, id, is_added ? 0 : id, is_added ? id : 0, at_ms << 16) == HEARSAY_OK, "cannot change the set");
}

static void insert(struct tx tx)
{
    if (count == capacity) {
        capacity = 2 * capacity + 64;
        struct tx *larger = realloc(pool, capacity * sizeof *pool);
        must(larger != NULL, "out of memory");
        pool = larger;
    }

    size_t at = find(tx.id);
    memmove(pool + at + 1, pool + at, (count++ - at) * sizeof *pool);
    pool[at] = tx;
    must((pool[at].line = strdup(tx.line)) != NULL, "out of memory");
    report_change(tx.id, true, tx.signed_at);
}

static bool drop(const char *reason, const char *source)
{
    printf("dropped from %s: %s\n", source, reason);
    return false;
}

/* Every transaction passes this check, wherever it comes from. Returns true if it has entered the pool. */
static bool admit(struct hearsay_bytes bytes, const char *source)
{
    while (bytes.size > 0 && (bytes.data[bytes.size - 1] == '\n' || bytes.data[bytes.size - 1] == '\r')) {
        bytes.size--;
    }
    if (!is_valid((const char *)bytes.data, bytes.size)) {
        return drop("invalid", source);
    }

    char line[TX_MAX + 1] = "";
    memcpy(line, bytes.data, bytes.size);
    struct tx tx = {id_of(line), strtoull(line + TIME_AT, NULL, 10), line};
    if (tx.signed_at > now_ms() + CLOCK_ERROR_MS || tx.signed_at + LIFETIME_MS <= now_ms()) {
        return drop("not current", source);
    }
    if (is_in_pool(tx.id)) {
        return drop("duplicate", source);
    }

    insert(tx);
    printf("accepted from %s: %s\n", source, line + TEXT_AT);
    return true;
}

/* The set needs no tombstones, because admit refuses an expired transaction that a peer still has. */
static void expire(uv_timer_t *timer)
{
    (void)timer;
    size_t kept = 0;
    uint64_t now = now_ms();
    for (size_t i = 0; i < count; i++) {
        if (pool[i].signed_at + LIFETIME_MS > now) {
            pool[kept++] = pool[i];
        } else {
            printf("expired: %s\n", pool[i].line + TEXT_AT);
            report_change(pool[i].id, false, pool[i].signed_at + LIFETIME_MS);
            free(pool[i].line);
        }
    }
    count = kept;
}

/* ---- catching up: the id is both position and fingerprint of a row ---- */

static void on_list(struct hearsay_uv_set *asker, const struct hearsay_set_request *request, void *user)
{
    (void)user;
    size_t first = find(request->range.first);
    for (size_t at = first; at < count && at - first < request->count && pool[at].id <= request->range.last; at++) {
        hearsay_uv_set_add(asker, &(struct hearsay_row){.position = pool[at].id, .fingerprint = pool[at].id});
    }
    hearsay_uv_set_done(asker, true);
}

static void on_read(struct hearsay_uv_set *asker, const struct hearsay_set_request *request, void *user)
{
    (void)user;
    for (size_t i = 0; i < request->count; i++) {
        uint64_t id = request->positions[i];
        if (is_in_pool(id)) {
            hearsay_uv_set_add(asker, &(struct hearsay_row){.position = id, .content = hearsay_string(pool[find(id)].line)});
        }
    }
    hearsay_uv_set_done(asker, true);
}

static void on_merge(struct hearsay_uv_set *asker, const struct hearsay_set_request *request, void *user)
{
    (void)user;
    for (size_t i = 0; i < request->count; i++) {
        admit(request->rows[i].content, "the set");
    }
    hearsay_uv_set_done(asker, true);
}

/* ---- relaying ---- */

static void on_event(struct hearsay_uv *node, const struct hearsay_event *event, void *user)
{
    (void)user;
    if (event->type == HEARSAY_LARGE_EVENT && !event->member.is_self) {
        bool is_tx = strcmp(event->name, "tx") == 0;
        hearsay_uv_judge_event(node, event->change, !is_tx || admit(event->payload, "an event"));
    } else if (event->type == HEARSAY_MEMBER_JOIN) {
        printf("%s joined\n", event->member.name);
    }
}

static void submit(struct hearsay_uv *node, void *data)
{
    const struct hearsay_bytes *tx = data;
    if (admit(*tx, "a client") && hearsay_uv_send_large_event(node, "tx", tx->data, tx->size) != HEARSAY_OK) {
        fputs("cannot send an event now, so the set will spread this transaction\n", stderr);
    }
    uv_sem_post(&is_submitted);
}

/* Runs on its own thread. It hands one line at a time to the loop, so that a long input does not keep the node from its peers. */
static void read_clients(void *node)
{
    char *line = NULL;
    size_t room = 0;
    for (ssize_t size; (size = getline(&line, &room, stdin)) > 0;) {
        struct hearsay_bytes tx = {(uint8_t *)line, (size_t)size};
        must(hearsay_uv_post(node, submit, &tx), "out of memory");
        uv_sem_wait(&is_submitted);
    }
    free(line);
}

int main(int argc, char **argv)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc == 3 && strcmp(argv[1], "sign") == 0) {
        print_signed(argv[2]);
        return 0;
    }

    hearsay_uv_options(&options);
    must(argc >= 4 && hearsay_uv_parse_key(getenv("CLUSTER_KEY"), &options.node.keys[0]),
         "usage: mempool sign TEXT, or CLUSTER_KEY=KEY mempool NAME ADDRESS[:PORT] SEED...");
    options.node.key_count = 1;
    options.node.name = argv[1];
    options.node.judge_events = 1;
    options.bind = argv[2];
    options.retry_join_ms = 1000;
    options.on_event = on_event;

    char error[256];
    struct hearsay_uv *node = hearsay_uv_start(uv_default_loop(), &options, error, sizeof error);
    must(node != NULL, error);

    struct hearsay_set_options rows = {.name = "mempool", .range = {0, UINT64_MAX}};
    struct hearsay_uv_set_callbacks callbacks = {.list = on_list, .read = on_read, .merge = on_merge};
    must(hearsay_uv_set_open(node, &rows, &callbacks, &set) == HEARSAY_OK, "cannot open the set");
    hearsay_uv_join(node, (const char *const *)argv + 3, (size_t)argc - 3, false, NULL, NULL);

    uv_timer_t timer;
    uv_timer_init(uv_default_loop(), &timer);
    uv_timer_start(&timer, expire, 1000, 1000);

    uv_thread_t reader;
    must(uv_sem_init(&is_submitted, 0) == 0 && uv_thread_create(&reader, read_clients, node) == 0, "cannot start a thread");
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
