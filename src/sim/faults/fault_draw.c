/* SPDX-License-Identifier: MIT
 *
 * See faults.h: faults drawn from a seed, and faults in words.
 */
#include "sim/faults/faults.h"

#include <stdio.h>

#define DRAWN_NETWORK_FAULTS 2 /* at most so many in a search */

const char *const fault_names[FAULT_KINDS] = {
    [FAULT_CRASH] = "crash",
    [FAULT_SWITCH_OFF] = "switch_off",
    [FAULT_LEAVE] = "leave",
    [FAULT_JOIN] = "join",
    [FAULT_FREEZE] = "freeze",
    [FAULT_BLOCK] = "block",
    [FAULT_SLOW] = "slow",
    [FAULT_SKEW] = "skew",
    [FAULT_CUT] = "cut",
    [FAULT_CUT_ONE_WAY] = "cut_one_way",
    [FAULT_PARTITION] = "partition",
    [FAULT_LINK] = "link",
    [FAULT_GARBAGE] = "garbage",
    [FAULT_EVENT] = "event",
    [FAULT_TAGS] = "tags",
    [FAULT_ISOLATE] = "isolate",
    [FAULT_FLAP] = "flap",
    [FAULT_REJECT] = "reject",
    [FAULT_REFUSE] = "refuse",
    [FAULT_IGNORE] = "ignore",
    [FAULT_MOVE] = "move",
    [FAULT_INHERIT] = "inherit",
    [FAULT_PARTIAL_DNS] = "partial_dns",
    [FAULT_BEQUEATH] = "bequeath",
    [FAULT_DROP_UDP] = "drop_udp",
    [FAULT_WRITE] = "write",
};

static uint64_t between(struct rng *rng, uint64_t least, uint64_t most)
{
    return least + rng_below(rng, most - least + 1);
}

static void draw_link(struct rng *rng, struct link *link)
{
    switch (rng_below(rng, 6)) {
    case 0: link->loss = rng_unit(rng) * 0.3; break;
    case 1: link->duplication = rng_unit(rng) * 0.3; break;
    case 2:
        link->reordering = rng_unit(rng) * 0.3;
        link->reorder_us = (uint32_t)between(rng, 1000, 300000);
        break;
    case 3:
        link->jitter_us = (uint32_t)between(rng, 1000, 100000);
        link->has_long_tail = true;
        break;
    case 4:
        link->burst_every_us = (uint32_t)between(rng, 500000, 5000000);
        link->burst_us = (uint32_t)between(rng, 10000, 300000);
        link->burst_loss = 0.5 + rng_unit(rng) / 2;
        break;
    default: link->bytes_per_second = (uint32_t)between(rng, 2000, 50000); break;
    }
}

static void draw_kind(struct rng *rng, struct fault *fault)
{
    switch (fault->kind) {
    case FAULT_CRASH:
    case FAULT_SWITCH_OFF:
    case FAULT_LEAVE:
        fault->spacing_us = rng_below(rng, 2) == 0 ? 0 : between(rng, 0, 3000000);
        break;
    case FAULT_JOIN:
        fault->spacing_us = between(rng, 0, 1000000);
        fault->who = (struct crowd){.count = (uint32_t)between(rng, 1, 8)};
        break;
    case FAULT_FREEZE:
    case FAULT_BLOCK:
        fault->every_us = fault->for_us + between(rng, 1000000, 20000000);
        break;
    case FAULT_SLOW:
        fault->slice_us = (uint32_t)between(rng, 500000, 8000000);
        fault->run_us = (uint32_t)between(rng, fault->slice_us / 50, fault->slice_us / 3);
        break;
    case FAULT_SKEW:
        fault->ahead_us = rng_below(rng, 2) == 0 ? 0 : between(rng, 0, 20000000);
        fault->drift_ppm = (int32_t)between(rng, 0, 100000) - 50000;
        break;
    case FAULT_CUT:
    case FAULT_CUT_ONE_WAY:
        if (rng_below(rng, 2) == 0) {
            fault->whom.share = 0.05 + rng_unit(rng) / 2;
            fault->whom.salt = rng_next(rng);
        }
        break;
    case FAULT_PARTITION: fault->who.share = 0.05 + rng_unit(rng) / 2; break;
    case FAULT_LINK:
        draw_link(rng, &fault->link);
        if (rng_below(rng, 2) == 0) {
            fault->who = (struct crowd){0};
        }
        break;
    case FAULT_EVENT:
    case FAULT_TAGS:
        fault->every_us = between(rng, 500000, 10000000);
        fault->for_us = 0;
        break;
    default: break;
    }
}

/* What networks and firewalls do besides. They come after the other faults, from a generator of their own: so the others of a seed stay
 * what they were before these existed. */
static void draw_network_fault(struct rng *rng, struct fault *fault, uint64_t span_us, const struct link *usual)
{
    *fault = (struct fault){.kind = (enum fault_kind)(FAULT_ISOLATE + rng_below(rng, FAULT_MOVE - FAULT_ISOLATE + 1)), .link = *usual};
    if (fault->kind == FAULT_MOVE) {
        fault->kind = FAULT_LINK;
        fault->link.loss = 0.3 + rng_unit(rng) * 0.6;
    }
    fault->way = (enum way)rng_below(rng, WAY_IN + 1);
    fault->at_us = rng_below(rng, span_us * 3 / 4);
    fault->for_us = between(rng, 200000, span_us / 4);
    fault->who.share = 0.01 + rng_unit(rng) * rng_unit(rng) * 0.3;
    fault->who.salt = rng_next(rng) | 1;
    if (rng_below(rng, 2) == 0) {
        fault->whom.share = 0.05 + rng_unit(rng) / 2;
        fault->whom.salt = rng_next(rng);
    }
    if (fault->kind == FAULT_FLAP) {
        fault->slice_us = (uint32_t)between(rng, 500000, 40000000);
        fault->run_us = (uint32_t)between(rng, fault->slice_us / 10, fault->slice_us * 9 / 10);
    }
    if (fault->kind == FAULT_ISOLATE && rng_below(rng, 2) == 0) {
        fault->every_us = fault->for_us + between(rng, 1000000, 20000000);
    }
    fault->until_us = fault->at_us + rng_below(rng, span_us - fault->at_us);
}

/* Every fault draws from a generator of its own: whether one is left out changes no other. One draw a statement: C does not say which
 * of two in an expression comes first. */
size_t faults_draw(struct rng *rng, struct fault *list, size_t most, uint64_t span_us, const struct link *usual)
{
    size_t count = 1 + rng_below(rng, most);
    for (size_t i = 0; i < count; i++) {
        struct rng own;
        rng_init(&own, rng_next(rng));
        struct fault *fault = &list[i];
        do {
            *fault = (struct fault){.kind = (enum fault_kind)rng_below(&own, FAULT_ISOLATE), .link = *usual};
        } while (fault->kind == FAULT_GARBAGE); /* asked for by scenarios: with it, counters of impossible things say nothing */
        fault->at_us = rng_below(&own, span_us * 3 / 4);
        fault->for_us = between(&own, 200000, span_us / 4);
        fault->who.share = 0.02 + rng_unit(&own) * rng_unit(&own) * 0.5;
        fault->who.salt = rng_next(&own) | 1;
        fault->keeps_disk = rng_below(&own, 2) == 0;
        draw_kind(&own, fault);
        fault->until_us = fault->at_us + rng_below(&own, span_us - fault->at_us);
    }
    struct rng network;
    rng_init(&network, rng_next(rng));
    for (uint64_t more = rng_below(&network, DRAWN_NETWORK_FAULTS + 1); more > 0 && count < most; more--) {
        draw_network_fault(&network, &list[count++], span_us, usual);
    }
    return count;
}

bool faults_draw_move(uint64_t seed, uint64_t span_us, const struct link *usual, struct fault *fault)
{
    struct rng rng;
    rng_init(&rng, seed ^ 0x6d6f7665u);
    if (rng_below(&rng, 2) == 0) {
        return false;
    }
    *fault = (struct fault){.kind = rng_below(&rng, 2) == 0 ? FAULT_MOVE : FAULT_INHERIT, .link = *usual};
    fault->at_us = rng_below(&rng, span_us * 3 / 4);
    fault->who.count = (uint32_t)between(&rng, 2, 5);
    fault->who.salt = rng_next(&rng) | 1;
    return true;
}

bool faults_draw_partial_dns(uint64_t seed, uint64_t span_us, const struct link *usual, struct fault *fault)
{
    struct rng rng;
    rng_init(&rng, seed ^ 0x646e73u);
    if (rng_below(&rng, 3) != 0) {
        return false;
    }
    *fault = (struct fault){.kind = FAULT_PARTIAL_DNS, .link = *usual};
    fault->at_us = rng_below(&rng, span_us / 2);
    fault->for_us = between(&rng, span_us / 8, span_us / 2);
    fault->who.count = (uint32_t)between(&rng, 1, 4);
    fault->who.salt = rng_next(&rng) | 1;
    return true;
}

bool faults_draw_bequeath(uint64_t seed, uint64_t span_us, const struct link *usual, struct fault *fault)
{
    struct rng rng;
    rng_init(&rng, seed ^ 0x68656972u);
    if (rng_below(&rng, 3) != 0) {
        return false;
    }
    *fault = (struct fault){.kind = FAULT_BEQUEATH, .link = *usual};
    fault->at_us = rng_below(&rng, span_us * 3 / 4);
    fault->for_us = between(&rng, 200000, span_us / 4);
    fault->who.count = (uint32_t)between(&rng, 1, 3);
    fault->who.salt = rng_next(&rng) | 1;
    return true;
}

bool faults_draw_path(uint64_t seed, uint64_t span_us, const struct link *usual, struct fault *fault)
{
    struct rng rng;
    rng_init(&rng, seed ^ 0x70617468u);
    if (rng_below(&rng, 2) == 0) {
        return false;
    }
    *fault = (struct fault){.kind = rng_below(&rng, 2) == 0 ? FAULT_LINK : FAULT_DROP_UDP, .link = *usual};
    fault->link.latency_us = (uint32_t)between(&rng, 100000, 1000000);
    fault->way = (enum way)rng_below(&rng, WAY_IN + 1);
    fault->at_us = rng_below(&rng, span_us * 3 / 4);
    fault->for_us = between(&rng, 200000, span_us / 3);
    if (rng_below(&rng, 3) != 0) { /* else everybody */
        fault->who.share = 0.01 + rng_unit(&rng) * 0.3;
        fault->who.salt = rng_next(&rng) | 1;
    }
    return true;
}

static int crowd_text(const struct crowd *crowd, char *text, size_t size)
{
    if (crowd->first > 0) {
        return snprintf(text, size, "n%u-n%u", crowd->first, crowd->first + crowd->count - 1);
    }
    if (crowd->share > 0) {
        return snprintf(text, size, "%.0f %%", crowd->share * 100);
    }
    return crowd->count > 0 ? snprintf(text, size, "%u", crowd->count) : snprintf(text, size, "all");
}

void fault_text(const struct fault *fault, char *text, size_t size)
{
    static const char *const ways[] = {[WAY_BOTH] = "", [WAY_OUT] = ", only what they send", [WAY_IN] = ", only what they are sent"};
    char who[32], again[64] = "", lasts[32] = "";
    (void)crowd_text(&fault->who, who, sizeof who);
    if (fault->for_us > 0) {
        (void)snprintf(lasts, sizeof lasts, " for %.1f s", (double)fault->for_us / 1e6);
    }
    if (fault->every_us > 0) {
        (void)snprintf(again, sizeof again, fault->until_us < UINT64_MAX / 4 ? ", every %.1f s until %.1f s" : ", every %.1f s",
                       (double)fault->every_us / 1e6, (double)fault->until_us / 1e6);
    }
    (void)snprintf(text, size, "%s of %s at %.1f s%s%s%s", fault_names[fault->kind], who, (double)fault->at_us / 1e6, lasts, again,
                   ways[fault->way]);
}
