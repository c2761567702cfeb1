/* SPDX-License-Identifier: MIT
 *
 * The struct layouts of 0.1.0, the first release. Its programs do not pass their layouts, so the library must know them. Nothing here ever
 * changes. A struct that contains no others needs no copy here: RELEASED_SIZE measures today's struct up to the last field that 0.1.0 had.
 */
#ifndef HEARSAY_ABI_RELEASED_H
#define HEARSAY_ABI_RELEASED_H

#include <hearsay/hearsay.h>

#define RELEASED_EVENT_TYPES 25
#define RELEASED_REASONS 17
#define RELEASED_NUMBERS 75

/* The counts of the second release, 0.2.0, whose programs pass their layouts in most calls. */
#define RELEASED_2_EVENT_TYPES 29
#define RELEASED_2_REASONS 20
#define RELEASED_2_NUMBERS 82

#define RELEASED_SIZE(type, last) (offsetof(type, last) + sizeof(((type *)0)->last))

struct released_member {
    const char *name;
    struct hearsay_address address;
    struct hearsay_bytes meta;
    uint8_t versions[6];
    enum hearsay_status status;
    uint32_t incarnation;
    uint64_t status_ltime, status_since_us;
    uint32_t abilities;
    bool is_self;
};

struct released_cause {
    enum hearsay_reason reason;
    const char *accuser;
    uint32_t incarnation;
    struct {
        enum hearsay_path direct, indirect, stream;
        uint8_t relays_asked, nacks, acks;
        uint32_t waited_ms;
    } probe;
    uint8_t confirmations, confirmations_wanted;
    uint32_t timer_min_ms, timer_max_ms, timer_ran_ms;
    uint8_t own_health;
    uint32_t own_pause_ms;
};

struct released_event {
    enum hearsay_event_type type;
    struct released_member member;
    struct released_cause cause;
    struct hearsay_address other_address;
    const char *name;
    struct hearsay_bytes payload;
    uint64_t ltime;
    bool coalesce;
    uint32_t ticket;
    bool contacted, is_last;
    const char *text, *from;
    uint64_t query, until_us, messages;
    uint32_t members, acks, answers, errors;
    bool is_ok;
    uint64_t found, moved, bytes, change;
    uint32_t copies;
    uint64_t hlc, origin;
};

struct released_persist {
    uint64_t batch;
    const struct hearsay_entry *entries;
    size_t count;
    const struct hearsay_meeting *meetings;
    size_t meeting_count;
    uint64_t hlc_mark, purge_hlc;
};

struct released_output {
    enum hearsay_output_type type;
    struct hearsay_address address;
    struct hearsay_bytes bytes;
    uint32_t stream;
    struct released_event event;
    struct released_persist persist;
};

struct released_record {
    uint64_t at_us;
    enum hearsay_event_type type;
    const char *name;
    struct released_cause cause;
};

struct released_options {
    size_t size;
    const char *name;
    struct hearsay_address advertise;
    struct hearsay_bytes meta;
    const struct hearsay_tag *tags;
    size_t tag_count;
    const char *label;
    struct hearsay_key keys[16];
    size_t key_count;
    uint64_t key_sealed;
    enum hearsay_personality personality;
    uint8_t delegate_versions[3];
    uint64_t seed;
    struct hearsay_cipher cipher;
    struct hearsay_matcher matcher;
    struct hearsay_allocator allocator;
    struct hearsay_pool *pool;
    uint8_t store_secret[16];
    uint64_t store_hlc_mark, store_purge_hlc, clock, event_clock, query_clock;
    uint32_t probe_interval_ms; /* the first of the numbers */
    uint32_t other_numbers[RELEASED_NUMBERS - 1];
};

/* Notes that a program of the first release fills in its options. From now on, hearsay_number_count leaves out the options that its
 * struct lacks. */
void released_fill_options(void);

static inline const struct hearsay_layout *released_options_layout(void)
{
    static const struct hearsay_layout layout = {
        sizeof(struct released_options), 0, 0, 2, {HEARSAY_OPTIONS_PARTS(struct released_options, , RELEASED_NUMBERS)}};
    return &layout;
}

static inline const struct hearsay_layout *released_event_layout(void)
{
    static const struct hearsay_layout layout = HEARSAY_EVENT_LAYOUT(struct released_event, RELEASED_EVENT_TYPES, RELEASED_REASONS);
    return &layout;
}

static inline const struct hearsay_layout *released_output_layout(void)
{
    static const struct hearsay_layout layout = HEARSAY_OUTPUT_LAYOUT(struct released_output, RELEASED_EVENT_TYPES, RELEASED_REASONS);
    return &layout;
}

static inline const struct hearsay_layout *released_record_layout(void)
{
    static const struct hearsay_layout layout = HEARSAY_RECORD_LAYOUT(struct released_record, RELEASED_EVENT_TYPES, RELEASED_REASONS);
    return &layout;
}

#endif
