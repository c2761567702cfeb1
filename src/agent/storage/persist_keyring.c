/* SPDX-License-Identifier: MIT
 *
 * See persist_keyring.h. The ring is written before the seed: a crash in between repeats the seeding, which changes nothing then.
 */
#include "agent/storage/persist_keyring.h"

#include "agent/base/disk.h"
#include "agent/config/secret.h"
#include "agent/log/log.h"

#include <unistd.h>

#define SEED_BYTES 33 /* 16 bytes in hexadecimal, and the end of the line */

struct ring {
    struct hearsay_key keys[HEARSAY_KEYS_MAX];
    size_t count;
};

char *persist_keyring_path(const char *folder)
{
    struct text path = {0};
    text_printf(&path, "%s/keyring.json", folder);
    return path.data;
}

static void digest_of(const struct hearsay_key *key, char line[SEED_BYTES + 1])
{
    struct text base64 = {0};
    uint8_t digest[16];
    text_base64(&base64, (struct hearsay_bytes){key->bytes, key->size});
    secret_digest(base64.data, digest);
    for (size_t i = 0; i < sizeof digest; i++) {
        snprintf(line + 2 * i, 3, "%02x", digest[i]);
    }
    memcpy(line + SEED_BYTES - 1, "\n", 2);
    explicit_bzero(base64.data, base64.size);
    text_deinit(&base64);
}

static char *seed_path(const char *path)
{
    struct text seed = {0};
    text_put(&seed, path, strlen(path) - strlen(".json"));
    text_puts(&seed, ".seed");
    return seed.data;
}

static bool is_seeded_by(const char *path, const struct hearsay_key *key)
{
    char wanted[SEED_BYTES + 1], error[400];
    size_t length = 0;
    char *name = seed_path(path), *found = disk_read(name, SEED_BYTES, &length, error, sizeof error);
    digest_of(key, wanted);
    bool is_same = found != NULL && strcmp(found, wanted) == 0;
    free(found);
    free(name);
    return is_same;
}

static bool is_in(const struct ring *ring, const struct hearsay_key *key)
{
    for (size_t i = 0; i < ring->count; i++) {
        if (ring->keys[i].size == key->size && memcmp(ring->keys[i].bytes, key->bytes, key->size) == 0) {
            return true;
        }
    }
    return false;
}

/* The given key is used from now on; of a full ring the last key goes. */
static void put_first(struct ring *ring, const struct hearsay_key *key)
{
    struct ring fresh = {.keys = {*key}, .count = 1};
    for (size_t i = 0; i < ring->count && fresh.count < HEARSAY_KEYS_MAX; i++) {
        if (!is_in(&fresh, &ring->keys[i])) {
            fresh.keys[fresh.count++] = ring->keys[i];
        }
    }
    *ring = fresh;
    explicit_bzero(&fresh, sizeof fresh);
}

static void seed(const char *path, struct ring *ring, const struct hearsay_key *key)
{
    char line[SEED_BYTES + 1], error[400];
    char *name = seed_path(path);
    if (!is_in(ring, key)) { /* the host may have moved to another cluster, which must not get or accept the old keys */
        ring->count = 0;
    }
    put_first(ring, key);
    digest_of(key, line);
    if (!secret_write_keyring(path, ring->keys, ring->count, error, sizeof error) ||
        !disk_replace(name, line, SEED_BYTES, 0600, true, error, sizeof error)) {
        log_put(LOG_ERR, "agent: the keyring is not kept over a restart: %s", error);
    }
    free(name);
}

void persist_keyring_restore(const char *path, struct hearsay_options *options)
{
    struct ring ring = {.count = 0};
    char error[400];
    bool is_open = false, is_there = !disk_is_missing(path);
    options->keyring_durable = 1;
    if (is_there && !secret_read_keyring(path, ring.keys, &ring.count, &is_open, error, sizeof error)) {
        log_put(LOG_ERR, "agent: %s: only the given key is used, and the file is rewritten", error);
        ring.count = 0;
    }
    if (is_open) {
        log_put(LOG_WARN, "agent: keyring %s can be read by others: chmod 600 it", path);
    }
    if (ring.count == 0 || !is_seeded_by(path, &options->keys[0])) {
        seed(path, &ring, &options->keys[0]);
    } else if (!is_in(&ring, &options->keys[0])) {
        log_put(LOG_INFO, "agent: the key that was given has been replaced by a rotation; the keys in %s are used", path);
    }
    memcpy(options->keys, ring.keys, sizeof ring.keys);
    options->key_count = ring.count;
    explicit_bzero(&ring, sizeof ring);
}
