/* SPDX-License-Identifier: MIT
 *
 * See totals.h: the form of the entries, and their sum.
 */
#include "driver/totals/totals.h"

#include "core/base/bytes.h"

#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>

constexpr size_t KEPT_SUMS = 256;
constexpr uint64_t KEPT_CHANGES_MAX = 256; /* looking through more changes of the store would cost as much as a new sum */

struct totals_sum {
    struct hearsay_total total;
    int32_t wraps; /* how often the total has overflowed upwards, less how often downwards */
};

/* The sum of the others' shares, from an earlier read. */
struct kept_sum {
    char prefix[sizeof "_counter//" + HEARSAY_TOTAL_NAME_MAX];
    uint64_t change, member_events;
    struct totals_sum sum;
};

const char *totals_prefix(enum total_kind kind)
{
    return kind == TOTAL_COUNTER ? "_counter/" : "_gauge/";
}

struct hearsay_bytes totals_key(char room[HEARSAY_KEY_MAX], enum total_kind kind, struct hearsay_bytes name, const char *owner)
{
    snprintf(room, HEARSAY_KEY_MAX, "%s%.*s/%s", totals_prefix(kind), (int)name.size, (const char *)name.data, owner);
    return bytes_of_string(room);
}

static bool is_white(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

bool totals_parse(struct hearsay_bytes text, int64_t *number)
{
    size_t at = bytes_begin_with(text, "\xef\xbb\xbf") ? 3 : 0, end = text.size;
    while (at < end && is_white(text.data[at])) {
        at++;
    }
    while (at < end && is_white(text.data[end - 1])) {
        end--;
    }

    int sign = at < end && text.data[at] == '-' ? -1 : 1;
    at += at < end && (text.data[at] == '-' || text.data[at] == '+');

    int64_t value = 0;
    for (size_t i = at; i < end; i++) {
        int digit = text.data[i] - '0';
        if (digit < 0 || digit > 9 || ckd_mul(&value, value, 10) || ckd_add(&value, value, sign * digit)) {
            return false;
        }
    }
    *number = value;
    return at < end;
}

enum hearsay_status totals_status_of(const struct hearsay_node *node, struct hearsay_bytes name)
{
    char text[HEARSAY_NAME_MAX + 1];
    if (!bytes_are_name(name)) {
        return HEARSAY_NONE;
    }
    memcpy(text, name.data, name.size);
    text[name.size] = '\0';

    struct hearsay_member member;
    return hearsay_find_member(node, text, &member) ? member.status : HEARSAY_NONE;
}

/* ---- the sum ---- */

static bool is_living(enum hearsay_status status)
{
    return status == HEARSAY_ALIVE || status == HEARSAY_SUSPECT || status == HEARSAY_LEAVING; /* a leaver deletes its gauges itself */
}

/* The total may wrap around and come back, so the order of the shares does not matter. */
static void take_share(struct totals_sum *sum, int64_t value)
{
    struct hearsay_total *total = &sum->total;
    if (ckd_add(&total->total, total->total, value)) {
        sum->wraps += value > 0 ? 1 : -1;
    }

    total->least = total->shares == 0 || value < total->least ? value : total->least;
    total->most = total->shares == 0 || value > total->most ? value : total->most;
    total->shares++;
}

static struct totals_sum sum_others(const struct totals *t, enum total_kind kind, struct hearsay_bytes prefix)
{
    struct hearsay_bytes own = bytes_of_string(t->owners[kind]), after = {};
    struct totals_sum sum = {};

    for (struct hearsay_entry entry; hearsay_next_entry(t->host.node, prefix, &after, &entry);) {
        struct hearsay_bytes owner = bytes_of(entry.key.data + prefix.size, entry.key.size - prefix.size);
        int64_t value;
        if (!totals_parse(entry.value, &value)) {
            sum.total.damaged_key = sum.total.damaged++ == 0 ? entry.key : sum.total.damaged_key;
        } else if (!bytes_equal(owner, own) && (kind == TOTAL_COUNTER || is_living(totals_status_of(t->host.node, owner)))) {
            take_share(&sum, value);
        }
    }
    return sum;
}

/* Programs read far more often than shares change, so the sum is kept until one of its entries or a member changes. */
static struct totals_sum recall_others(struct totals *t, enum total_kind kind, struct hearsay_bytes prefix)
{
    t->kept_sums = t->kept_sums != nullptr ? t->kept_sums : calloc(KEPT_SUMS, sizeof *t->kept_sums);
    if (t->kept_sums == nullptr) {
        return sum_others(t, kind, prefix);
    }

    struct hearsay_entry entry;
    uint64_t newest = UINT64_MAX;
    (void)hearsay_next_change(t->host.node, prefix, &newest, &entry);

    struct kept_sum *kept = &t->kept_sums[bytes_hash(prefix, 0) % KEPT_SUMS];
    bool is_valid = bytes_equal(bytes_of_string(kept->prefix), prefix) && kept->member_events == t->member_events &&
                    kept->sum.total.damaged == 0 && newest - kept->change <= KEPT_CHANGES_MAX &&
                    hearsay_next_change(t->host.node, prefix, &kept->change, &entry) == HEARSAY_CHANGE_NONE;
    if (!is_valid) {
        *kept = (struct kept_sum){.change = newest, .member_events = t->member_events, .sum = sum_others(t, kind, prefix)};
        memcpy(kept->prefix, prefix.data, prefix.size);
    }
    return kept->sum;
}

hearsay_err totals_read(struct totals *t, enum total_kind kind, struct hearsay_bytes name, struct hearsay_total *total)
{
    *total = (struct hearsay_total){};
    if (!shares_is_name(name)) {
        return HEARSAY_ERR_NAME;
    }
    if (!t->has_store) {
        return HEARSAY_ERR_STORE_OFF;
    }

    char room[HEARSAY_KEY_MAX];
    struct totals_sum sum = recall_others(t, kind, totals_key(room, kind, name, ""));

    pthread_mutex_lock(&t->shares.lock);
    const struct share *own = shares_find(&t->shares, kind, name);
    if (own != nullptr) {
        take_share(&sum, own->value);
    }
    pthread_mutex_unlock(&t->shares.lock);

    *total = sum.total;
    total->completeness = hearsay_store_completeness(t->host.node);
    if (sum.wraps != 0) {
        total->total = sum.wraps > 0 ? INT64_MAX : INT64_MIN;
        return HEARSAY_ERR_RANGE;
    }
    return HEARSAY_OK;
}

const char *hearsay_totals_error(hearsay_err err)
{
    switch (err) {
    case HEARSAY_ERR_NAME:
        return "the name of a counter or gauge must have 1 to 200 bytes, and no slash or control character";
    case HEARSAY_ERR_RANGE:
        return "the sum would overflow a signed number of 64 bits: count in larger units, or under a new name";
    case HEARSAY_ERR_TOO_LARGE:
        return "this process has shares in 1024 counters and gauges already: use fewer names, or give counters a time to live";
    case HEARSAY_ERR_STORE_FULL:
        return "the store is full, or its disk cannot be written: make room, or raise store_entries_max or store_bytes_max_mib";
    default:
        return hearsay_err_text(err);
    }
}
