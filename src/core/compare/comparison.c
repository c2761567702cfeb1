/* SPDX-License-Identifier: MIT
 *
 * Implements the comparison of <hearsay/compare.h> as a state machine. It stops whenever it needs bytes from the peer or rows from the
 * program, so that it works with any transport and storage. comparison.h describes the dialogue.
 */
#include "core/compare/comparison.h"

#include "core/compare/row_tree.h"
#include "core/wire/compare_message.h"

#define LEVELS 17
#define TURN_NODES 128 /* one message describes at most so many nodes; the largest answer then fits into COMPARE_MESSAGE_MAX */

/* While replies come quickly, a message may grow to describe this many nodes. With far fewer, scattered differences would cost a distant
 * replica many round trips. */
#define WIDE_NODES 2048

/* A wide message leaves the rest of its work for later once it has WIDE_UNMATCHED unmatched rows, or WIDE_BYTES bytes in all. With much
 * higher limits, it could outgrow COMPARE_MESSAGE_MAX. */
#define WIDE_UNMATCHED 32768
#define WIDE_BYTES (COMPARE_MESSAGE_MAX / 2)

#define BACKLOG_BYTES (sizeof(uint64_t) * 64) /* for each level and node of a turn: twice what a correct peer can cause */

/* The comparison pauses when this many differences wait for the program to take them. A lower limit would interrupt it more often, and a
 * higher one would enlarge every comparison's memory. */
#define FOUND_AT_ONCE 1024

enum comparison_phase { COMPARISON_RECEIVES, COMPARISON_ANSWERS, COMPARISON_DESCRIBES, COMPARISON_SENDS, COMPARISON_IS_DONE };

struct hearsay_comparison {
    struct hearsay_allocator memory;
    struct row_tree tree;
    struct walk walk;
    enum comparison_phase phase;
    hearsay_err err; /* the first error ends the comparison */
    bool is_first, is_greeted;
    unsigned width, width_max;     /* the nodes that our next turn may describe, and that any turn may */
    struct buffer backlog[LEVELS]; /* by level: the indexes of nodes that we have to describe */
    uint8_t their_depth;           /* the peer's backlog_depth */

    struct buffer in, out;
    struct reader unanswered; /* the rest of `in` */
    uint64_t in_index, out_index;
    unsigned prints_heard, children_heard, described; /* in this turn */

    struct buffer leaves;                 /* a record for each PRINTS that we last sent: level (1 byte), index (8), count (2), positions */
    struct reader open_leaves;            /* the records that the peer has not answered yet */
    size_t unmatched_sent, found_allowed; /* each FOUND of the peer answers an unmatched row of our last message */
    size_t found_count;
    struct hearsay_difference found[FOUND_AT_ONCE + 2 * WALK_PRINTS_MAX];
};

/* Records the error if the condition fails and there is no earlier one. Returns true while the comparison has no error. */
static bool require(struct hearsay_comparison *c, bool holds, hearsay_err otherwise)
{
    if (!holds && c->err == HEARSAY_OK) {
        c->err = otherwise;
    }
    return c->err == HEARSAY_OK;
}

static void extend(struct hearsay_comparison *c, struct buffer *buffer, const void *data, size_t size)
{
    require(c, buffer_append(buffer, data, size), HEARSAY_ERR_NO_MEMORY);
}

/* ---- the backlog ---- */

/* Returns 0 if the backlog is empty, and otherwise 1 + its deepest level / 4. */
static uint8_t backlog_depth(const struct hearsay_comparison *c)
{
    uint8_t depth = LEVELS;
    while (depth > 0 && c->backlog[depth - 1].size == 0) {
        depth--;
    }
    return depth;
}

static void add_to_backlog(struct hearsay_comparison *c, struct walk_node node)
{
    struct buffer *level = &c->backlog[node.level / 4];
    if (!range_is_empty(row_tree_range(&c->tree, node)) && require(c, level->size < BACKLOG_BYTES * c->width_max, HEARSAY_ERR_MALFORMED)) {
        extend(c, level, &node.index, sizeof node.index);
    }
}

/* ---- writing ---- */

static void begin_reply(struct hearsay_comparison *c)
{
    buffer_clear(&c->out);
    extend(c, &c->out, NULL, COMPARE_MESSAGE_HEAD);
    c->in_index = c->out_index = 0;
    c->found_allowed = c->unmatched_sent;
    c->unmatched_sent = 0;
    c->prints_heard = c->children_heard = c->described = 0;
}

static uint64_t compared_root(const struct hearsay_comparison *c)
{
    return sums_around(c->tree.sums, c->tree.range).hash;
}

static void put_greeting(struct hearsay_comparison *c, uint32_t salt)
{
    uint8_t bytes[COMPARE_MESSAGE_GREETING];
    struct writer w = writer_of(bytes, sizeof bytes);
    compare_message_put_greeting(&w, &(struct compare_greeting){salt, c->tree.range.first, c->tree.range.last, compared_root(c)});
    extend(c, &c->out, w.data, w.size);
}

static void put_reply_item(struct hearsay_comparison *c, const struct compare_item *item)
{
    uint8_t bytes[COMPARE_MESSAGE_ITEM_MAX];
    struct writer w = writer_of(bytes, sizeof bytes);
    compare_message_put_item(&w, &c->out_index, item);
    extend(c, &c->out, w.data, w.size);
}

static void put_children(struct hearsay_comparison *c, struct walk_node node, const struct walk_view *own)
{
    struct compare_item item = {.type = COMPARE_CHILDREN, .level = node.level, .index = node.index, .bitmap = own->bitmap};
    memcpy(item.digests, own->digests, sizeof item.digests);
    put_reply_item(c, &item);
}

static void put_prints(struct hearsay_comparison *c, struct walk_node node, const struct walk_view *own)
{
    uint8_t prints[4 * WALK_PRINTS_MAX], leaf[11 + 8 * WALK_PRINTS_MAX];
    leaf[0] = node.level;
    bytes_put_u64(leaf + 1, node.index);
    bytes_put_u16(leaf + 9, (uint16_t)own->count);
    for (size_t i = 0; i < own->count; i++) {
        bytes_put_u32(prints + 4 * i, own->prints[i]);
        bytes_put_u64(leaf + 11 + 8 * i, own->rows[i].position);
    }

    extend(c, &c->leaves, leaf, 11 + 8 * own->count);
    put_reply_item(c, &(struct compare_item){COMPARE_PRINTS, node.level, node.index, .numbers = {prints, 4 * own->count}});
}

/* Answers the peer's prints with the indexes of those that we lack, and the positions of our rows that it lacks. */
static void put_unmatched(struct hearsay_comparison *c, struct walk_node node, struct walk_view *own, struct hearsay_bytes theirs)
{
    uint8_t lacking[WALK_PRINTS_MAX], positions[8 * WALK_PRINTS_MAX];
    struct compare_item item = {COMPARE_UNMATCHED, node.level, node.index, .numbers.data = positions, .lacking.data = lacking};
    walk_match(own, reader_of(theirs));

    for (size_t i = 0; i < theirs.size / 4; i++) {
        if (!walk_has(own, bytes_get_u32(theirs.data + 4 * i))) {
            lacking[item.lacking.size++] = (uint8_t)i;
        }
    }

    for (size_t i = 0; i < own->count; i++) {
        if (!own->is_shared[i]) {
            bytes_put_u64(positions + item.numbers.size, own->rows[i].position);
            item.numbers.size += 8;
        }
    }

    c->unmatched_sent += item.lacking.size + item.numbers.size / 8;
    put_reply_item(c, &item);
}

/* ---- answering ---- */

static void note_difference(struct hearsay_comparison *c, uint64_t position, unsigned type)
{
    if (require(c, range_has(c->tree.range, position), HEARSAY_ERR_MALFORMED)) {
        c->found[c->found_count++] = (struct hearsay_difference){position, (enum hearsay_difference_type)type};
    }
}

static void on_children(struct hearsay_comparison *c, struct walk_node node, const struct compare_item *item)
{
    uint16_t differing;
    if (!walk_compare_children(&c->walk, node, item->bitmap, item->digests, &differing)) {
        return;
    }

    c->children_heard++;
    if (require(c, c->children_heard <= 2 * c->width_max, HEARSAY_ERR_MALFORMED)) {
        for (unsigned i = 16; i-- > 0;) { /* the backlog is a stack, and programs list faster in rising order */
            if ((differing >> i & 1) != 0) {
                add_to_backlog(c, walk_child(node, i));
            }
        }
    }
}

static void on_prints(struct hearsay_comparison *c, struct walk_node node, const struct compare_item *item)
{
    if (c->width_max == WIDE_NODES && c->unmatched_sent >= WIDE_UNMATCHED) {
        add_to_backlog(c, node);
        return;
    }

    struct walk_view own;
    enum walk_form form = walk_list(&c->walk, node, &own);
    if (form == WALK_WAITS) {
        return;
    }

    c->prints_heard++;
    if (!require(c, c->prints_heard <= c->width_max, HEARSAY_ERR_MALFORMED)) {
        return;
    }

    if (form == WALK_CHILDREN) {
        put_children(c, node, &own);
    } else {
        put_unmatched(c, node, &own, item->numbers);
    }
}

/* Returns the positions of the rows whose prints we sent for this node. The peer answers in the order of the prints. */
static struct hearsay_bytes take_leaf(struct hearsay_comparison *c, struct walk_node node)
{
    struct reader *r = &c->open_leaves;
    while (require(c, reader_left(r) > 0, HEARSAY_ERR_MALFORMED)) {
        uint8_t level = reader_u8(r);
        uint64_t index = reader_u64(r);
        struct hearsay_bytes positions = reader_take(r, 8 * (size_t)reader_u16(r));
        if (level == node.level && index == node.index) {
            return positions;
        }
    }
    return bytes_of(NULL, 0);
}

/* Merges the unmatched positions of both sides, which are in rising order. */
static void on_unmatched(struct hearsay_comparison *c, struct walk_node node, const struct compare_item *item)
{
    struct hearsay_bytes leaf = take_leaf(c, node), ours = item->lacking, theirs = item->numbers;
    for (size_t i = 0; i < ours.size; i++) {
        require(c, ours.data[i] < leaf.size / 8, HEARSAY_ERR_MALFORMED);
    }

    for (size_t i = 0, j = 0; c->err == HEARSAY_OK && (i < ours.size || j < theirs.size);) {
        uint64_t here = i < ours.size ? bytes_get_u64(leaf.data + 8 * (size_t)ours.data[i]) : UINT64_MAX;
        uint64_t there = j < theirs.size ? bytes_get_u64(theirs.data + j) : UINT64_MAX;
        bool is_here = i < ours.size && here <= there, is_there = j < theirs.size && there <= here;
        struct compare_item found = {.type = COMPARE_FOUND, .position = is_here ? here : there};

        /* The message names the difference as the peer sees it, so "here" and "there" change sides. */
        found.difference = (uint8_t)(is_there * HEARSAY_ONLY_HERE | is_here * HEARSAY_ONLY_THERE);
        put_reply_item(c, &found);
        note_difference(c, found.position, is_here * HEARSAY_ONLY_HERE | is_there * HEARSAY_ONLY_THERE);

        if (is_here) {
            i++;
        }
        if (is_there) {
            j += 8;
        }
    }
}

static void on_compare_item(struct hearsay_comparison *c, const struct compare_item *item)
{
    if (item->type == COMPARE_FOUND) {
        require(c, c->found_allowed-- > 0, HEARSAY_ERR_MALFORMED);
        note_difference(c, item->position, item->difference);
        return;
    }

    struct walk_node node = {item->level, item->index};
    if (!require(c, !range_is_empty(row_tree_range(&c->tree, node)), HEARSAY_ERR_MALFORMED)) {
        return;
    }

    if (item->type == COMPARE_CHILDREN) {
        on_children(c, node, item);
    } else if (item->type == COMPARE_PRINTS) {
        on_prints(c, node, item);
    } else {
        on_unmatched(c, node, item);
    }
}

static bool waits_for_rows(const struct hearsay_comparison *c)
{
    return c->tree.scan.limit != 0;
}

/* An item that needs a listing stays unanswered, and is read again afterwards. */
static void answer_next_item(struct hearsay_comparison *c)
{
    struct reader rest = c->unanswered;
    uint64_t index = c->in_index;
    struct compare_item item;
    if (reader_left(&rest) == 0) {
        buffer_clear(&c->leaves);
        c->phase = COMPARISON_DESCRIBES;
    } else if (require(c, compare_message_get_item(&rest, &index, &item), HEARSAY_ERR_MALFORMED)) {
        on_compare_item(c, &item);
    }

    if (!waits_for_rows(c)) {
        c->unanswered = rest;
        c->in_index = index;
    }
}

static void describe_next_node(struct hearsay_comparison *c)
{
    uint8_t depth = backlog_depth(c);
    bool is_full = c->described >= (c->out.size < WIDE_BYTES ? c->width : TURN_NODES);
    if (depth == 0 || depth < c->their_depth || is_full) {
        c->phase = COMPARISON_SENDS;
        return;
    }

    struct buffer *level = &c->backlog[depth - 1];
    struct walk_node node = {.level = (uint8_t)(4 * (depth - 1))};
    struct walk_view own;
    memcpy(&node.index, level->data + level->size - sizeof node.index, sizeof node.index);

    enum walk_form form = walk_describe(&c->walk, node, &own);
    if (form == WALK_WAITS) {
        return;
    }

    if (form == WALK_CHILDREN) {
        put_children(c, node, &own);
    } else {
        put_prints(c, node, &own);
    }
    level->size -= sizeof node.index;
    c->described++;
}

/* ---- turns ---- */

/* Reads the start of the peer's first message: its salt, range and root. The second side answers with the inverted salt. */
static void on_greeting(struct hearsay_comparison *c)
{
    struct compare_greeting theirs;
    c->is_greeted = require(c, compare_message_get_greeting(&c->unanswered, &theirs), HEARSAY_ERR_MALFORMED);
    c->tree.range = range_common(c->tree.range, (struct hearsay_range){theirs.first, theirs.last});

    if (c->is_first) {
        require(c, theirs.salt == (uint32_t)~c->walk.salt, HEARSAY_ERR_MALFORMED); /* fails if both sides believe that they are the first */
        return;
    }

    put_greeting(c, ~theirs.salt);
    c->walk.salt = theirs.salt;
    if (theirs.root != compared_root(c)) {
        add_to_backlog(c, row_tree_top(&c->tree));
    }
}

static bool is_final(const struct hearsay_comparison *c, const struct buffer *message)
{
    return message->size == COMPARE_MESSAGE_HEAD && c->their_depth == 0 && backlog_depth(c) == 0;
}

static void begin_our_turn(struct hearsay_comparison *c)
{
    c->their_depth = c->in.data[4];
    c->unanswered = reader_of(bytes_of(c->in.data + COMPARE_MESSAGE_HEAD, c->in.size - COMPARE_MESSAGE_HEAD));
    c->open_leaves = reader_of(buffer_bytes(&c->leaves));
    c->phase = is_final(c, &c->in) ? COMPARISON_IS_DONE : COMPARISON_ANSWERS;

    require(c, c->their_depth <= LEVELS, HEARSAY_ERR_MALFORMED);
    begin_reply(c);
    if (!c->is_greeted) {
        on_greeting(c);
    }
}

static struct hearsay_bytes end_our_turn(struct hearsay_comparison *c)
{
    bytes_put_u32(c->out.data, (uint32_t)c->out.size);
    c->out.data[4] = backlog_depth(c);
    c->phase = is_final(c, &c->out) ? COMPARISON_IS_DONE : COMPARISON_RECEIVES;
    buffer_clear(&c->in);
    return buffer_bytes(&c->out);
}

static size_t expected_size(const struct hearsay_comparison *c)
{
    return c->in.size < COMPARE_MESSAGE_HEAD ? COMPARE_MESSAGE_HEAD : bytes_get_u32(c->in.data);
}

hearsay_err hearsay_comparison_receive(struct hearsay_comparison *c, const void *data, size_t size)
{
    if (data == NULL && size > 0) {
        return HEARSAY_ERR_NULL;
    }
    if (size == 0 || !require(c, c->phase == COMPARISON_RECEIVES && size <= COMPARE_MESSAGE_MAX - c->in.size, HEARSAY_ERR_MALFORMED)) {
        return c->err;
    }

    extend(c, &c->in, data, size);
    size_t expected = expected_size(c);
    if (require(c, c->in.size <= expected && expected <= COMPARE_MESSAGE_MAX, HEARSAY_ERR_MALFORMED) && c->in.size == expected) {
        begin_our_turn(c);
    }
    return c->err;
}

hearsay_err hearsay_comparison_list(struct hearsay_comparison *c, const struct hearsay_row *rows, size_t count)
{
    return scan_take(&c->tree.scan, rows, count);
}

struct row_scan *comparison_scan(struct hearsay_comparison *c)
{
    return &c->tree.scan;
}

bool comparison_is_stale(const struct hearsay_comparison *c, struct hearsay_range *range)
{
    *range = c->tree.scan.range;
    return row_tree_is_stale(&c->tree);
}

bool comparison_is_done(const struct hearsay_comparison *c)
{
    return c->phase == COMPARISON_IS_DONE;
}

void comparison_allow_wide_turns(struct hearsay_comparison *c)
{
    c->width_max = WIDE_NODES;
}

void comparison_adapt_width(struct hearsay_comparison *c, bool was_quick)
{
    if (was_quick && c->described == c->width && c->width < c->width_max) {
        c->width *= 2;
    } else if (!was_quick && c->width > TURN_NODES) {
        c->width /= 2;
    }
}

static bool can_work(const struct hearsay_comparison *c)
{
    bool is_our_turn = c->phase == COMPARISON_ANSWERS || c->phase == COMPARISON_DESCRIBES;
    return is_our_turn && c->err == HEARSAY_OK && !waits_for_rows(c) && c->found_count < FOUND_AT_ONCE;
}

hearsay_err hearsay_comparison_next(struct hearsay_comparison *c, struct hearsay_step *step)
{
    if (step == NULL) {
        return HEARSAY_ERR_NULL;
    }

    while (can_work(c)) {
        if (c->phase == COMPARISON_ANSWERS) {
            answer_next_item(c);
        } else {
            describe_next_node(c);
        }
    }
    if (c->err != HEARSAY_OK) {
        return c->err;
    }

    if (waits_for_rows(c)) {
        *step = (struct hearsay_step){.type = HEARSAY_STEP_LIST, .range = c->tree.scan.page, .count = c->tree.scan.limit};
    } else if (c->found_count > 0) {
        *step = (struct hearsay_step){.type = HEARSAY_STEP_FOUND, .differences = c->found, .count = c->found_count};
        c->found_count = 0;
    } else if (c->phase == COMPARISON_SENDS) {
        *step = (struct hearsay_step){.type = HEARSAY_STEP_SEND, .bytes = end_our_turn(c)};
    } else if (c->phase == COMPARISON_RECEIVES) {
        *step = (struct hearsay_step){.type = HEARSAY_STEP_RECEIVE, .count = expected_size(c) - c->in.size};
    } else {
        *step = (struct hearsay_step){.type = HEARSAY_STEP_DONE};
    }
    return HEARSAY_OK;
}

/* ---- creating and destroying ---- */

hearsay_err hearsay_comparison_create(const struct hearsay_sums *sums, struct hearsay_range range, bool is_first, uint32_t salt,
                                      struct hearsay_comparison **comparison)
{
    if (sums == NULL || comparison == NULL) {
        return HEARSAY_ERR_NULL;
    }
    if (range_is_empty(range)) {
        return HEARSAY_ERR_RANGE;
    }

    struct hearsay_comparison *c = memory_zeros(&sums->memory, sizeof *c);
    if (c == NULL) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    c->memory = sums->memory;
    c->tree.sums = sums;
    c->tree.range = range_common(range, sums->range);
    c->walk = row_tree_walk(&c->tree, salt);
    c->is_first = is_first;
    c->width = c->width_max = TURN_NODES;

    for (size_t i = 0; i < LEVELS; i++) {
        buffer_init(&c->backlog[i], &c->memory);
    }
    buffer_init(&c->in, &c->memory);
    buffer_init(&c->out, &c->memory);
    buffer_init(&c->leaves, &c->memory);

    if (is_first) {
        begin_reply(c);
        put_greeting(c, salt);
        c->phase = COMPARISON_SENDS;
    }
    *comparison = c;
    return HEARSAY_OK;
}

void hearsay_comparison_destroy(struct hearsay_comparison *c)
{
    if (c == NULL) {
        return;
    }

    for (size_t i = 0; i < LEVELS; i++) {
        buffer_deinit(&c->backlog[i]);
    }
    buffer_deinit(&c->in);
    buffer_deinit(&c->out);
    buffer_deinit(&c->leaves);

    struct hearsay_allocator memory = c->memory;
    memory_free(&memory, c);
}
