/* SPDX-License-Identifier: MIT
 *
 * The event journal. Whatever records were noted, the appended file and the rewritten file read as the same ledger. A damaged file reads as
 * far as it is whole.
 */
#include "choices.h"
#include "fuzz.h"
#include "driver/storage/event_ledger.h"

static const struct event_ledger empty = {.own_ms = 3600000, .own_bytes = 2000};

static struct ledger_record some_record(void)
{
    static const char *const texts[] = {NULL, "", "n1", "deploy"};
    struct ledger_record r = {.kind = (enum ledger_kind)choose(6), .reader = choose(4), .life = choose(6), .number = choose(4)};
    r.at_ms = one_in(64) ? UINT64_MAX : choose(256) * UINT64_C(500000);
    r.coalesce = one_in(2);
    r.from = ONE_OF(texts);
    r.name = ONE_OF(texts);
    r.payload = reader_take(&choices, choose(8));
    return r;
}

/* The file that a node writes after it has read this content. */
static struct text rewritten(struct hearsay_bytes content)
{
    struct event_ledger l = empty;
    struct text file = {0};
    (void)event_ledger_read(&l, content);
    FUZZ_CHECK(l.own.bytes <= l.own_bytes);
    event_ledger_write(&l, &file);
    event_ledger_deinit(&l);
    return file;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct event_ledger l = empty;
    struct text files[6] = {{0}};
    choices = reader_of(bytes_of(data, size));
    size_t damaged_at = choose(65536);
    event_ledger_write(&l, &files[0]);
    while (reader_left(&choices) > 0 && !choices.is_bad) {
        struct ledger_record r = some_record();
        event_ledger_note(&l, &r, &files[0]);
    }
    event_ledger_write(&l, &files[1]);
    files[2] = rewritten(text_bytes(&files[0]));
    FUZZ_CHECK(bytes_equal(text_bytes(&files[1]), text_bytes(&files[2])));
    damaged_at %= files[0].size;
    files[0].data[damaged_at] ^= 1;
    files[3] = rewritten(text_bytes(&files[0]));
    files[4] = rewritten(bytes_of(files[0].data, damaged_at));
    FUZZ_CHECK(bytes_equal(text_bytes(&files[3]), text_bytes(&files[4])));
    files[5] = rewritten(bytes_of(data, size));
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        text_deinit(&files[i]);
    }
    event_ledger_deinit(&l);
    return 0;
}
