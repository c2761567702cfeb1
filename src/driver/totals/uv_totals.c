/* SPDX-License-Identifier: MIT
 *
 * See uv_totals.h.
 */
#include "driver/totals/uv_totals.h"

#include "core/base/bytes.h"
#include "driver/driver.h"
#include "driver/system.h"

static hearsay_err delete_entry(struct hearsay_uv *uv, struct hearsay_bytes key, uint32_t copies, uint32_t *ticket)
{
    door_tell_clock(&uv->door);
    return door_apply(&uv->door, &(struct input){.kind = INPUT_DELETE, .entry.key = key, .copies = copies}, ticket);
}

/* It is here because the program's deletes concern the shares, and their own do not. */
hearsay_err hearsay_uv_delete(struct hearsay_uv *uv, struct hearsay_bytes key, uint32_t copies, uint32_t *ticket)
{
    hearsay_err err = delete_entry(uv, key, copies, ticket);
    if (err == HEARSAY_OK) {
        totals_on_delete(&uv->totals, key);
    }
    return err;
}

static hearsay_err write_entry(void *uv, const struct totals_write *w, uint32_t *ticket)
{
    return w->value.data == nullptr ? delete_entry(uv, w->key, w->copies, ticket)
                                    : hearsay_uv_put(uv, w->key, w->value, w->ttl_ms, w->copies, ticket);
}

static void set_timer_anew(struct hearsay_uv *uv, void *)
{
    if (!uv->door.is_stopping) {
        uv->door.settle(uv);
    }
}

static bool wake_loop(void *uv)
{
    return hearsay_uv_post(uv, set_timer_anew, nullptr);
}

void uv_totals_open(struct hearsay_uv *uv, const struct hearsay_options *options)
{
    uint64_t life; /* not the option seed, because a program may pass the same at each start */
    if (!system_random(&life, sizeof life)) {
        life = bytes_hash(bytes_of_string(options->name), door_wall_ms() ^ uv_hrtime());
    }
    totals_init(&uv->totals, (struct totals_host){uv, uv->door.node, write_entry, wake_loop}, options, life);
}

struct totals *uv_totals_of(struct hearsay_uv *uv)
{
    door_check_thread(&uv->door, false);
    return &uv->totals;
}

hearsay_err uv_totals_change(struct hearsay_uv *uv, const struct total_change *change)
{
    hearsay_err err = totals_change(&uv->totals, door_now(), change);
    if (uv->totals.writing > 0) {
        hearsay_uv_flush(uv);
    }
    return err;
}

void uv_totals_close(struct hearsay_uv *uv, uint32_t copies)
{
    if (totals_close(&uv->totals, door_now(), copies)) {
        hearsay_uv_flush(uv);
    }
}

hearsay_err hearsay_uv_add(struct hearsay_uv *uv, const char *counter, int64_t amount, uint64_t ttl_ms)
{
    struct total_change change = {.kind = TOTAL_COUNTER, .name = bytes_of_string(counter), .number = amount, .ttl_ms = ttl_ms};
    return shares_change(&uv->totals.shares, &change);
}

hearsay_err hearsay_uv_set_gauge(struct hearsay_uv *uv, const char *gauge, int64_t value)
{
    return hearsay_uv_set_gauge_with_ttl(uv, gauge, value, 0);
}

hearsay_err hearsay_uv_set_gauge_with_ttl(struct hearsay_uv *uv, const char *gauge, int64_t value, uint64_t ttl_ms)
{
    struct total_change change = {.kind = TOTAL_GAUGE, .name = bytes_of_string(gauge), .number = value, .ttl_ms = ttl_ms};
    return shares_change(&uv->totals.shares, &change);
}

hearsay_err hearsay_uv_delete_gauge(struct hearsay_uv *uv, const char *gauge)
{
    struct total_change change = {.kind = TOTAL_GAUGE, .name = bytes_of_string(gauge), .is_delete = true};
    return shares_change(&uv->totals.shares, &change);
}

hearsay_err hearsay_uv_read_counter(struct hearsay_uv *uv, const char *counter, struct hearsay_total *total)
{
    return totals_read(uv_totals_of(uv), TOTAL_COUNTER, bytes_of_string(counter), total);
}

hearsay_err hearsay_uv_read_gauge(struct hearsay_uv *uv, const char *gauge, struct hearsay_total *total)
{
    return totals_read(uv_totals_of(uv), TOTAL_GAUGE, bytes_of_string(gauge), total);
}
