/* SPDX-License-Identifier: MIT
 *
 * What is due in a crowd, in the order of time. In the heap, the numbers below the crowd's size stand for the ticks of the members, and
 * the others for slots with jobs.
 */
#include "crowd.h"

#include "sim/world/heap.h"

static struct heap heap;
static struct job **slots;
static uint32_t *free_slots;
static uint32_t slot_count, free_count;

static uint32_t take_slot(void)
{
    if (free_count == 0) {
        uint32_t count = 2 * slot_count + 1024;
        slots = must(reallocarray(slots, count, sizeof(struct job *)));
        free_slots = must(reallocarray(free_slots, count, sizeof *free_slots));
        while (slot_count < count) {
            free_slots[free_count++] = slot_count++;
        }
    }
    return free_slots[--free_count];
}

void agenda_add(uint64_t delay_us, const struct job *job, struct hearsay_bytes bytes)
{
    struct job *copy = must(malloc(sizeof *copy + bytes.size));
    *copy = *job;
    copy->size = bytes.size;
    bytes_copy(copy->bytes, bytes.data, bytes.size);

    uint32_t slot = take_slot();
    slots[slot] = copy;
    heap_set(&heap, crowd.size + slot, crowd.now + delay_us);
}

void agenda_set_tick(uint32_t member, uint64_t at)
{
    heap_set(&heap, member, at);
}

uint64_t agenda_next_at(void)
{
    return heap_next(&heap);
}

static void tick(const struct job *job)
{
    hearsay_tick(crowd.members[job->member].node, crowd.now);
}

static void run(const struct job *job)
{
    if (!crowd.members[job->member].is_down) {
        job->run(job);
        stand_in_drain(job->member);
    }
}

void agenda_run_next(void)
{
    crowd.now = heap_next(&heap) > crowd.now ? heap_next(&heap) : crowd.now;
    uint32_t number = heap_take(&heap);
    if (number < crowd.size) {
        run(&(struct job){.run = tick, .member = number});
        return;
    }

    struct job *job = slots[number - crowd.size];
    free_slots[free_count++] = number - crowd.size;
    run(job);
    free(job);
}
