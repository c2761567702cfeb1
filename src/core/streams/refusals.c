/* SPDX-License-Identifier: MIT
 *
 * Words the reports of refused traffic and limits their rate, so that an operator sees a wrong key without a flood in the log.
 */
#include "core/streams/refusals.h"

#include "core/turn/outbox.h"

/* Refused traffic from one host is reported at most this often. With much less, one misconfigured host would flood the log; with much more,
 * the log would not show that the fault lasts. */
#define REFUSALS_PAUSE_US 60000000u

/* Refusals of one host count as one series unless they are this far apart. With much less, an agent that keeps retrying with a wrong key
 * would look like separate mistakes, and its problem would end too early. */
#define REFUSALS_SERIES_GAP_US 100000000u

static void extend_refusal_series(struct refusals *r, const struct hearsay_address *host, uint64_t now)
{
    struct refusal_series *entry = r->series;
    for (unsigned i = 1; i < REFUSALS_MAX && !address_same_host(&entry->host, host); i++) {
        if (address_same_host(&r->series[i].host, host) || r->series[i].last_us < entry->last_us) {
            entry = &r->series[i];
        }
    }

    bool goes_on = address_same_host(&entry->host, host) && now - entry->last_us < REFUSALS_SERIES_GAP_US;
    *entry = (struct refusal_series){*host, goes_on ? entry->first_us : now, now};
}

void refusals_note_text(struct refusals *r, struct turn *turn, const struct hearsay_address *from, enum envelope_fault fault,
                        const char *text)
{
    bool is_about_settings = envelope_blames_settings(fault);
    if (is_about_settings) {
        extend_refusal_series(r, from, turn->host_now);
    }

    unsigned free_index = REFUSALS_MAX;
    for (unsigned i = 0; i < REFUSALS_MAX; i++) {
        bool is_fresh = r->told[i].at != 0 && turn->now - r->told[i].at < REFUSALS_PAUSE_US;
        if (!is_fresh) {
            free_index = i;
        } else if (address_same_host(&r->told[i].from, from) && (r->told[i].is_about_settings || !is_about_settings)) {
            return;
        }
    }
    if (free_index == REFUSALS_MAX) {
        return;
    }

    r->told[free_index].from = *from;
    r->told[free_index].at = turn->now;
    r->told[free_index].is_about_settings = is_about_settings;

    struct hearsay_event event = {.type = HEARSAY_REFUSED, .other_address = *from, .text = text, .errors = fault};
    outbox_notify(turn->outbox, &event);
}

void refusals_note(struct refusals *r, struct turn *turn, const struct hearsay_address *from, enum envelope_fault fault)
{
    bool has_keys = turn->envelope->key_count > 0;
    switch (fault) {
    case ENVELOPE_OK:
    case ENVELOPE_NO_MEMORY:
        return;
    case ENVELOPE_LABEL:
        refusals_note_text(r, turn, from, fault, "its label differs from ours or is missing");
        return;
    case ENVELOPE_PLAINTEXT:
        refusals_note_text(r, turn, from, fault, "it is not encrypted, but this node has a key");
        return;
    case ENVELOPE_CIPHER:
        refusals_note_text(r, turn, from, fault,
                           has_keys ? "none of our keys can decrypt it: it was encrypted with another key, or is not gossip"
                                    : "it is encrypted, but this node has no key");
        return;
    case ENVELOPE_TOO_LARGE:
        refusals_note_text(r, turn, from, fault, "it has more than 20 MiB: the sender needs a smaller state or message, or no compression");
        return;
    default:
        refusals_note_text(r, turn, from, fault, "it cannot be decoded: an incompatible version, or not gossip");
    }
}
