/* SPDX-License-Identifier: MIT
 *
 * A transaction relay. Each line of standard input is signed with Ed25519 and sent to all nodes. A node passes a transaction on only if its
 * signature is right. A line that begins with "!" gets a wrong signature, to show that.
 *
 *     cc relay.c -o relay $(pkg-config --cflags --libs hearsay hogweed)
 *     relay NAME ADDRESS[:PORT] [PEER…]
 *
 * A transaction is a public key, a signature and a text. A real ledger would also check balances, and a sequence number against replays.
 */
#include <hearsay/hearsay_uv.h>
#include <nettle/eddsa.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SIGNATURE_AT = ED25519_KEY_SIZE, TEXT_AT = SIGNATURE_AT + ED25519_SIGNATURE_SIZE, TEXT_MAX = 1024 };

static uint8_t private_key[ED25519_KEY_SIZE];

static bool is_valid(struct hearsay_bytes tx)
{
    for (size_t i = TEXT_AT; i < tx.size; i++) {
        if (tx.data[i] < ' ' || tx.data[i] > '~') {
            return false; /* we print the text */
        }
    }
    return tx.size > TEXT_AT && ed25519_sha512_verify(tx.data, tx.size - TEXT_AT, tx.data + TEXT_AT, tx.data + SIGNATURE_AT);
}

static void on_transaction(struct hearsay_uv *uv, const struct hearsay_event *event)
{
    struct hearsay_bytes tx = event->payload;
    bool is_good = strcmp(event->name, "tx") == 0 && is_valid(tx);
    if (is_good) {
        printf("accepted from key %02x%02x%02x%02x: %.*s\n", tx.data[0], tx.data[1], tx.data[2], tx.data[3], (int)(tx.size - TEXT_AT),
               (const char *)tx.data + TEXT_AT);
    } else {
        puts("rejected a transaction");
    }
    hearsay_uv_judge_event(uv, event->change, is_good); /* no other node can fetch it from us before this */
}

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    (void)user;
    if (event->type == HEARSAY_LARGE_EVENT) {
        on_transaction(uv, event);
    } else if (event->type == HEARSAY_MEMBER_JOIN) {
        printf("%s joined\n", event->member.name);
    }
    fflush(stdout);
}

static void sign_and_send(struct hearsay_uv *uv, void *line)
{
    uint8_t tx[TEXT_AT + TEXT_MAX];
    size_t size = strcspn(line, "\r\n");
    memcpy(tx + TEXT_AT, line, size);
    ed25519_sha512_public_key(tx, private_key);
    ed25519_sha512_sign(tx, private_key, size, tx + TEXT_AT, tx + SIGNATURE_AT);
    if (*(char *)line == '!') {
        tx[SIGNATURE_AT] ^= 1;
    }
    hearsay_err err = size == 0 ? HEARSAY_OK : hearsay_uv_send_large_event(uv, "tx", tx, TEXT_AT + size);
    if (err != HEARSAY_OK) {
        fprintf(stderr, "%s\n", hearsay_err_text(err));
    }
    free(line);
}

/* Runs on its own thread, so it hands each line to the loop. */
static void read_lines(void *uv)
{
    for (char line[TEXT_MAX]; fgets(line, sizeof line, stdin) != NULL; uv_sleep(50)) { /* a node keeps only its last 64 large events */
        char *copy = strdup(line);
        if (copy == NULL || !hearsay_uv_post(uv, sign_and_send, copy)) {
            abort();
        }
    }
}

int main(int argc, char **argv)
{
    char error[256] = "the system has no random numbers";
    uv_thread_t reader;
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    options.node.name = argc > 1 ? argv[1] : "n1";
    options.node.judge_events = 1;
    options.bind = argc > 2 ? argv[2] : "127.0.0.1:7946";
    options.retry_join_ms = 1000;
    options.on_event = on_event;
    bool has_key = uv_random(NULL, NULL, private_key, sizeof private_key, 0, NULL) == 0;
    struct hearsay_uv *uv = has_key ? hearsay_uv_start(uv_default_loop(), &options, error, sizeof error) : NULL;
    if (uv == NULL) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    if (argc > 3) {
        hearsay_uv_join(uv, (const char *const *)argv + 3, (size_t)argc - 3, false, NULL, NULL);
    }
    return uv_thread_create(&reader, read_lines, uv) != 0 || uv_run(uv_default_loop(), UV_RUN_DEFAULT) != 0;
}
