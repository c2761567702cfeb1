/* SPDX-License-Identifier: MIT
 *
 * Prints the most heap that one of ten members uses, and the deepest stack. They join, run for two minutes, and one of them fails.
 * processors_test.sh compares the figures with doc/reference/library.md.
 */
#include <hearsay/hearsay.h>

#include <stdio.h>
#include <stdlib.h>

#define NODES 10
#define STREAMS 1024
#define STEP_US 10000
#define PAINTED_BYTES 131072
#define PAINT 0xa5

struct end {
    size_t node;
    uint32_t stream;
};

static struct cluster {
    struct hearsay_node *nodes[NODES]; /* NULL = failed */
    size_t heap[NODES], most_heap;
    struct end ends[2 * STREAMS]; /* in pairs */
    size_t end_count;
    uint64_t now;
} cluster;

static void require(bool condition)
{
    if (!condition) {
        abort();
    }
}

static void *resize(void *context, void *old, size_t size)
{
    size_t *heap = context;
    union header {
        size_t size;
        max_align_t alignment;
    } *block = old;
    if (block != NULL) {
        block--;
        *heap -= block->size;
    }
    if (size == 0) {
        free(block);
        return NULL;
    }
    block = realloc(block, sizeof *block + size);
    require(block != NULL);
    block->size = size;
    *heap += size;
    cluster.most_heap = *heap > cluster.most_heap ? *heap : cluster.most_heap;
    return block + 1;
}

static struct hearsay_address address_of(size_t node)
{
    return (struct hearsay_address){.bytes = {10, 0, 0, (uint8_t)(node + 1)}, .port = 7946, .size = 4};
}

static struct end receiver_of(size_t from, const struct hearsay_output *output)
{
    if (output->type == HEARSAY_SEND_PACKET || output->type == HEARSAY_OPEN_STREAM) {
        return (struct end){.node = output->address.bytes[3] - 1u};
    }
    for (size_t i = cluster.end_count; i-- > 0;) {
        if (cluster.ends[i].node == from && cluster.ends[i].stream == output->stream) {
            return cluster.ends[i ^ 1];
        }
    }
    return (struct end){.node = NODES - 1}; /* only streams to the failed node never connect */
}

static void deliver(size_t from, const struct hearsay_output *output)
{
    struct hearsay_address source = address_of(from);
    struct end to = receiver_of(from, output);
    struct hearsay_node *node = cluster.nodes[to.node];
    if (node == NULL) {
        return;
    }
    switch (output->type) {
    case HEARSAY_SEND_PACKET:
        hearsay_receive_packet(node, cluster.now, &source, output->bytes.data, output->bytes.size);
        break;
    case HEARSAY_OPEN_STREAM:
        require(cluster.end_count / 2 < STREAMS);
        cluster.ends[cluster.end_count++] = (struct end){from, output->stream};
        cluster.ends[cluster.end_count++] = (struct end){to.node, hearsay_stream_accepted(node, cluster.now, &source)};
        hearsay_stream_connected(cluster.nodes[from], cluster.now, output->stream);
        break;
    case HEARSAY_SEND_STREAM:
        hearsay_receive_stream(node, cluster.now, to.stream, output->bytes.data, output->bytes.size);
        break;
    case HEARSAY_CLOSE_STREAM:
        hearsay_stream_closed(node, cluster.now, to.stream, HEARSAY_CLOSE_END);
        break;
    default:
        break;
    }
}

static void run_for(uint64_t seconds)
{
    for (uint64_t end = cluster.now + seconds * 1000000; cluster.now < end; cluster.now += STEP_US) {
        for (size_t i = 0; i < NODES && cluster.nodes[i] != NULL; i++) {
            hearsay_tick(cluster.nodes[i], cluster.now);
            for (struct hearsay_output output; hearsay_next_output(cluster.nodes[i], &output);) {
                deliver(i, &output);
            }
        }
    }
}

static __attribute__((noinline)) void run_cluster(uint32_t compression)
{
    static struct hearsay_options options;
    struct hearsay_member last;
    cluster = (struct cluster){.now = 1};
    for (size_t i = 0; i < NODES; i++) {
        const char name[] = {'n', (char)('0' + i), '\0'};
        uint32_t ticket;
        hearsay_options_lan(&options);
        options.name = name;
        options.advertise = address_of(i);
        options.seed = i + 1;
        options.compression = compression;
        options.allocator = (struct hearsay_allocator){&cluster.heap[i], resize};
        cluster.nodes[i] = hearsay_create(&options, cluster.now, NULL);
        require(cluster.nodes[i] != NULL);
        struct hearsay_target seed = {.address = address_of(0)};
        require(i == 0 || hearsay_join(cluster.nodes[i], cluster.now, &seed, 1, false, &ticket) == HEARSAY_OK);
        run_for(1);
    }
    run_for(60);
    require(hearsay_find_member(cluster.nodes[1], "n9", &last) && last.status == HEARSAY_ALIVE);
    hearsay_destroy(cluster.nodes[NODES - 1]);
    cluster.nodes[NODES - 1] = NULL;
    run_for(60);
    require(hearsay_find_member(cluster.nodes[1], "n9", &last) && last.status == HEARSAY_FAILED);
    for (size_t i = 0; i < NODES - 1; i++) {
        hearsay_destroy(cluster.nodes[i]);
    }
}

/* Paints the stack below the caller. Returns how much of the previous paint was gone. */
static __attribute__((noinline)) size_t paint_stack(void)
{
    volatile uint8_t area[PAINTED_BYTES];
    size_t untouched = 0;
    while (untouched < PAINTED_BYTES && area[untouched] == PAINT) {
        untouched++;
    }
    for (size_t i = 0; i < PAINTED_BYTES; i++) {
        area[i] = PAINT;
    }
    return PAINTED_BYTES - untouched;
}

int main(void)
{
    for (uint32_t compression = 0; compression <= 1; compression++) {
        (void)paint_stack();
        run_cluster(compression);
        size_t stack = paint_stack();
        printf("heap|%zu\nstack%s|%zu\n", cluster.most_heap, compression ? "" : " without compression", stack);
    }
    return 0;
}
