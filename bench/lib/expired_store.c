/* SPDX-License-Identifier: MIT
 *
 * Writes the store of an agent whose keys have all expired: expired-store FOLDER COUNT. The keys have 24 bytes. Their dates are spread over
 * the last 71 hours, so that the default forget_after_ms still covers them all.
 */
#include "driver/storage/storage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)
#define SPAN_MS (71 * HOUR_MS)
#define BATCH 10000

static uint64_t hlc_at(uint64_t ms)
{
    return ms << 16;
}

static void put_session(struct storage *storage, uint64_t number, uint64_t at_ms)
{
    char key[32];
    size_t size = (size_t)snprintf(key, sizeof key, "session/%016" PRIx64, number);
    struct hearsay_entry entry = {
        .key = {(const uint8_t *)key, size}, .version = {hlc_at(at_ms), 1}, .expires_hlc = hlc_at(at_ms + MINUTE_MS)};
    storage_put(storage, &entry);
}

int main(int argc, char **argv)
{
    char error[400] = "usage: expired-store FOLDER COUNT";
    struct storage *storage = argc == 3 ? storage_open(argv[1], error, sizeof error) : NULL;
    if (storage == NULL) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    storage_remember(storage, 72 * HOUR_MS);

    bool is_written = true;
    uint64_t count = strtoull(argv[2], NULL, 10), first_ms = (uint64_t)time(NULL) * 1000 - SPAN_MS - 10 * MINUTE_MS;
    for (uint64_t i = 0, at_ms = first_ms; i < count && is_written;) {
        storage_begin(storage);
        for (uint64_t end = i + BATCH; i < end && i < count; i++) {
            at_ms = first_ms + i * SPAN_MS / count;
            put_session(storage, i, at_ms);
        }

        uint64_t purge_ms = at_ms - at_ms % MINUTE_MS - MINUTE_MS;
        is_written = storage_commit(storage, hlc_at(at_ms), hlc_at(purge_ms), error, sizeof error);
        storage_tidy(storage);
    }

    if (!is_written) {
        fprintf(stderr, "%s\n", error);
    }
    storage_close(storage);
    return !is_written;
}
