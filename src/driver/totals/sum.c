/* SPDX-License-Identifier: MIT
 *
 * See totals.h: the form of the entries, and their sum.
 */
#include "driver/totals/totals.h"

#include "core/base/bytes.h"

#include <stdckdint.h>
#include <stdio.h>

const char *totals_prefix(enum total_kind kind)
{
    return kind == TOTAL_COUNTER ? "_counter/" : "_gauge/";
}

struct hearsay_bytes totals_key(char room[HEARSAY_KEY_MAX], enum total_kind kind, struct hearsay_bytes name, const char *owner)
{
    snprintf(room, HEARSAY_KEY_MAX, "%s%.*s/%s", totals_prefix(kind), (int)name.size, (const char *)name.data, owner);
    return bytes_of_string(room);
}

bool totals_split_key(struct hearsay_bytes key, enum total_kind kind, struct hearsay_bytes *name, struct hearsay_bytes *owner)
{
    size_t start = strlen(totals_prefix(kind));
    const uint8_t *slash = bytes_begin_with(key, totals_prefix(kind)) ? memchr(key.data + start, '/', key.size - start) : nullptr;
    if (slash == nullptr) {
        return false;
    }

    *name = bytes_of(key.data + start, (size_t)(slash - key.data) - start);
    *owner = bytes_of(slash + 1, key.size - start - name->size - 1);
    return shares_is_name(*name);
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

/* The total may wrap around and come back, so the order of the shares does not matter. */
void totals_sum_add(struct totals_sum *sum, int64_t value)
{
    struct hearsay_total *total = &sum->total;
    if (ckd_add(&total->total, total->total, value)) {
        sum->wraps += value > 0 ? 1 : -1;
    }

    total->least = total->shares == 0 || value < total->least ? value : total->least;
    total->most = total->shares == 0 || value > total->most ? value : total->most;
    total->shares++;
}

void totals_sum_subtract(struct totals_sum *sum, int64_t value)
{
    if (ckd_sub(&sum->total.total, sum->total.total, value)) {
        sum->wraps -= value > 0 ? 1 : -1;
    }
    sum->total.shares--;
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

    struct totals_sum sum;
    if (!tallies_read(t, kind, name, &sum)) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    pthread_mutex_lock(&t->shares.lock);
    const struct share *own = shares_find(&t->shares, kind, name);
    if (own != nullptr && !own->is_deleted) {
        totals_sum_add(&sum, own->value);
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
        return "this process has shares in 1024 counters and gauges already: use fewer names, delete gauges, or give counters a time "
               "to live";
    case HEARSAY_ERR_STORE_FULL:
        return "the store is full, or its disk cannot be written: make room, or raise store_entries_max or store_bytes_max_mib";
    default:
        return hearsay_err_text(err);
    }
}
