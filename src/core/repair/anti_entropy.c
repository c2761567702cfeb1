/* SPDX-License-Identifier: MIT
 *
 * See anti_entropy.h.
 */
#include "core/repair/anti_entropy.h"

#include "core/membership/recipient.h"
#include "core/spread/rumors.h"
#include "core/streams/list_sync.h"
#include "core/serf/catch_up.h"

#define FACT_PACKETS_MAX 8 /* in answer to one input; the next probe brings the rest */
#define TRIES_AT_ONCE 8    /* then a difference that no repair removes is tried more and more rarely */
#define TRIES_APART_MOST 32

_Static_assert(SKETCH_CELLS == REPAIR_WORDS_MAX, "a message holds a wide sketch, or the facts that it gives");

/* While many join, all differ from all, and lists tell more for less. */
static bool is_repairing(const struct anti_entropy *a, const struct turn *turn)
{
    return features_repair(turn->options) && !rumors_are_of_a_crowd(turn) && !a->membership->members.is_leaving;
}

uint64_t anti_entropy_sum(const struct anti_entropy *a, const struct turn *turn)
{
    return is_repairing(a, turn) ? (a->membership->members.sketch.sum ^ a->streams->serf->sketch.sum) | 1 : 0;
}

static void fold_own(const struct anti_entropy *a, struct sketch *sketch, unsigned width)
{
    *sketch = (struct sketch){0};
    sketch_fold(sketch, &a->membership->members.sketch, width);
    sketch_fold(sketch, &a->streams->serf->sketch, width);
}

/* Bytes for the body of a message. */
static size_t body_space(const struct anti_entropy *a, const struct turn *turn)
{
    size_t space = recipient_space(a->membership, turn);
    space = space > REPAIR_MESSAGE_HEAD + 2 ? space - REPAIR_MESSAGE_HEAD - 2 : 0;
    return space < REPAIR_MESSAGE_BODY_MAX ? space : REPAIR_MESSAGE_BODY_MAX;
}

static void send_words(const struct anti_entropy *a, struct turn *turn, uint32_t slot, enum repair_kind kind,
                       const struct repair_words *words)
{
    uint8_t body[REPAIR_MESSAGE_BODY_MAX];
    struct writer w = writer_of(body, sizeof body);
    repair_words_encode(&w, words);
    recipient_send_repair(a->membership, turn, slot, kind, writer_bytes(&w));
}

static void send_sketch(const struct anti_entropy *a, struct turn *turn, uint32_t slot, unsigned width)
{
    struct repair_words cells = {.count = SKETCH_ROWS * width};
    struct sketch sketch;
    fold_own(a, &sketch, width);
    for (unsigned i = 0; i < cells.count; i++) {
        cells.words[i] = sketch.cells[i / width][i % width];
    }
    turn->counters->sketches++;
    send_words(a, turn, slot, REPAIR_SKETCH, &cells);
}

void anti_entropy_on_sum(struct anti_entropy *a, struct turn *turn, uint32_t slot, uint64_t sum)
{
    uint64_t own = anti_entropy_sum(a, turn);
    if (own == 0 || sum == 0 || own == sum || !members_is_other_living(&a->membership->members, slot, NULL)) {
        return;
    }
    a->repeats = a->difference == (own ^ sum) ? a->repeats + 1 : 0;
    a->difference = own ^ sum;
    if (a->repeats < TRIES_AT_ONCE || (a->repeats & (a->repeats - 1)) == 0 || a->repeats % TRIES_APART_MOST == 0) {
        send_sketch(a, turn, slot, SKETCH_NARROW);
    }
}

/* Facts to look for among many. */
struct fact_set {
    struct repair_words facts;
    uint8_t filter[256];
};

/* Removes the fact if the set has it. */
static bool take_fact(struct fact_set *set, uint64_t fact)
{
    for (unsigned i = 0; (set->filter[fact >> 3 & 255] >> (fact & 7) & 1) != 0 && i < set->facts.count; i++) {
        if (set->facts.words[i] == fact) {
            set->facts.words[i] = set->facts.words[--set->facts.count];
            return true;
        }
    }
    return false;
}

static void add_positions(const struct history *h, struct recipient_batch *batch, struct fact_set *set)
{
    for (uint32_t i = 0; i < h->count && set->facts.count > 0; i++) {
        uint8_t body[REPAIR_POSITION_BYTES], bytes[REPAIR_MESSAGE_HEAD + sizeof body];
        struct writer position = writer_of(body, sizeof body), w = writer_of(bytes, sizeof bytes);
        if (h->senders[i]->fact != 0 && take_fact(set, h->senders[i]->fact) && batch->turn->answers < FACT_PACKETS_MAX) {
            history_put_position(h, batch->turn, h->senders[i], &position);
            repair_message_encode(&w, REPAIR_POSITIONS, writer_bytes(&position));
            recipient_add(batch, writer_bytes(&w));
            batch->turn->counters->facts_sent++;
        }
    }
}

/* Sends those facts that we have, and removes them from the set. */
static void send_facts(const struct anti_entropy *a, struct turn *turn, uint32_t to, struct fact_set *set)
{
    const struct members *m = &a->membership->members;
    uint8_t head[REPAIR_MESSAGE_HEAD], bytes[MESSAGE_BYTES_MAX];
    struct writer w = writer_of(head, sizeof head);
    repair_message_encode(&w, REPAIR_FACTS, bytes_of(NULL, 0));
    struct recipient_batch batch = {.membership = a->membership, .turn = turn, .slot = to, .head = writer_bytes(&w)};
    for (unsigned i = 0; i < set->facts.count; i++) {
        set->filter[set->facts.words[i] >> 3 & 255] |= (uint8_t)(1 << (set->facts.words[i] & 7));
    }
    add_positions(&a->streams->serf->histories[HISTORY_EVENTS], &batch, set);
    add_positions(&a->streams->serf->histories[HISTORY_NOTICES], &batch, set);
    for (uint32_t slot = 0; slot < m->used && set->facts.count > 0; slot++) {
        members_fetch_next(m, slot);
        if (members_is_living(m, slot) && take_fact(set, members_fact(members_at(m, slot))) && turn->answers < FACT_PACKETS_MAX) {
            recipient_add(&batch,
                          message_bytes(&(struct message){.type = MESSAGE_ALIVE, .alive = claims_alive_of(a->membership, slot)}, bytes));
            turn->counters->facts_sent++;
        }
    }
    recipient_flush(&batch);
}

static void on_sketch(struct anti_entropy *a, struct turn *turn, uint32_t slot, const struct repair_words *cells, unsigned width)
{
    struct sketch sketch;
    struct fact_set set = {.facts.count = 0};
    fold_own(a, &sketch, width);
    for (unsigned i = 0; i < SKETCH_ROWS * width; i++) {
        sketch.cells[i / width][i % width] ^= cells->words[i];
    }
    if (!sketch_peel(&sketch, width, set.facts.words, &set.facts.count)) {
        if (width == SKETCH_NARROW && body_space(a, turn) == REPAIR_MESSAGE_BODY_MAX) {
            send_sketch(a, turn, slot, SKETCH_WIDE);
            return;
        }
        list_sync_with(a->streams, turn, slot);
    }
    send_facts(a, turn, slot, &set);
    unsigned most = (unsigned)(body_space(a, turn) / sizeof(uint64_t));
    set.facts.count = set.facts.count < most ? set.facts.count : most;
    if (set.facts.count > 0) {
        send_words(a, turn, slot, REPAIR_WANT, &set.facts);
    }
}

void anti_entropy_on_message(struct anti_entropy *a, struct turn *turn, uint32_t slot, const struct repair_message *message)
{
    struct repair_words words;
    repair_words_decode(message->body, &words);
    unsigned width = words.count / SKETCH_ROWS;
    if (!features_repair(turn->options) || !members_is_other_living(&a->membership->members, slot, NULL)) {
        return;
    }
    abilities_note(&a->membership->members, slot, HEARSAY_CAN_REPAIR);
    if (message->kind == REPAIR_SKETCH && (width == SKETCH_NARROW || width == SKETCH_WIDE)) {
        on_sketch(a, turn, slot, &words, width);
    } else if (message->kind == REPAIR_WANT) {
        send_facts(a, turn, slot, &(struct fact_set){.facts = words});
    } else if (message->kind >= REPAIR_POSITIONS && message->kind <= REPAIR_RESENT && turn->options->personality == HEARSAY_SERF) {
        catch_up_on_message(a->streams->serf, a->membership, turn, slot, message);
    } else if (message->kind != REPAIR_FACTS) {
        turn->counters->drop_malformed++;
    }
}
