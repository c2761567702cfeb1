/* SPDX-License-Identifier: MIT
 *
 * See sync_points.h.
 */
#include "core/store/deletes/sync_points.h"

#include "core/store/merkle/merkle.h"

#define REST_US 5000000u
#define SURPLUS_AT_ONCE 16384

void sync_points_deinit(struct sync_points *m, const struct hearsay_allocator *memory)
{
    memory_free(memory, m->list);
    memory_free(memory, m->surplus);
    *m = (struct sync_points){.list = NULL};
}

void sync_points_on_birth(struct sync_points *m, uint64_t self, uint32_t epoch, uint64_t wall_ms)
{
    m->birth = (struct hearsay_meeting){self, epoch, wall_ms};
    m->has_birth = true;
}

void sync_points_on_served(struct sync_points *m, uint64_t self, uint32_t epoch, uint64_t wall_ms)
{
    sync_points_on_birth(m, self, epoch, wall_ms);
    m->is_birth_due = true;
}

bool sync_points_are_due(const struct sync_points *m, const struct tombstones *t, uint64_t host_now)
{
    return m->failed_until <= host_now && (m->failed_until != 0 || t->has_purged || t->is_disk_ahead || m->surplus_count > 0 ||
                                           m->is_birth_due || (t->has_news && m->rest_until <= host_now));
}

static uint64_t seen_ms(const struct hlc *h, const struct turn *turn, const struct tombstones_row *row)
{
    uint64_t wall = hlc_wall_ms(h, turn->host_now), away = (turn->host_now - row->alive_at) / 1000;
    return wall > away ? wall - away : 0;
}

/* Room for so many, or for some. */
static void reserve(struct sync_points *m, struct turn *turn, uint32_t count)
{
    struct hearsay_meeting *list = count <= m->capacity ? NULL : memory_resize(turn->memory, m->list, count * sizeof *list);
    if (list != NULL) {
        m->list = list;
        m->capacity = count;
    }
}

void sync_points_start(struct sync_points *m, struct tombstones *t, const struct hlc *h, struct turn *turn, uint64_t forgotten_hlc,
                       uint64_t displaced_hlc, struct hearsay_persist *persist)
{
    bool are_due = t->is_disk_ahead || sync_points_are_due(m, t, turn->host_now);
    uint32_t forgotten = forgotten_hlc == 0 ? 0 : merkle_epoch_of(forgotten_hlc - 1) + 1;
    uint64_t displaced = hlc_ms(displaced_hlc) + 1;
    bool has_forgotten = forgotten > m->forgotten_kept || (forgotten != 0 && displaced > m->displaced_kept);
    uint32_t surplus = m->surplus_count < SURPLUS_AT_ONCE ? m->surplus_count : SURPLUS_AT_ONCE;
    m->count = 0;
    if (are_due || m->has_birth || has_forgotten) {
        reserve(m, turn, t->count + 2 + surplus);
    }
    m->is_birth_due = false;
    m->tells_birth = m->has_birth && m->capacity > 0;
    if (m->tells_birth) {
        m->list[m->count++] = m->birth;
        m->has_birth = false;
    }
    if (has_forgotten && m->count < m->capacity) {
        m->forgotten_kept = forgotten > m->forgotten_kept ? forgotten : m->forgotten_kept;
        m->displaced_kept = displaced;
        m->list[m->count++] = (struct hearsay_meeting){SYNC_POINTS_FORGOTTEN, m->forgotten_kept, displaced};
    }
    for (m->surplus_out = 0; m->surplus_out < surplus; m->surplus_out++) { /* without memory the next start finds them again */
        uint64_t member = m->surplus[m->surplus_out];
        if (m->count < m->capacity && tombstones_row(t, member) == NULL) {
            m->list[m->count++] = (struct hearsay_meeting){.member = member};
        }
    }
    if (are_due) {
        uint32_t i = 0;
        for (; i < t->count && m->count < m->capacity; i++) {
            const struct tombstones_row *row = &t->rows[i];
            if (row->met != row->kept) {
                m->list[m->count++] = (struct hearsay_meeting){row->member, row->met, seen_ms(h, turn, row)};
            }
        }
        tombstones_on_saving_rows(t, i);
    }
    m->has_purged = tombstones_on_saving_line(t);
    persist->purge_hlc = t->purge_hlc;
    persist->meetings = m->list;
    persist->meeting_count = m->count;
}

void sync_points_end(struct sync_points *m, struct tombstones *t, uint64_t host_now, bool is_ok)
{
    if (!is_ok) {
        tombstones_on_unsaved(t, m->count > 0, m->has_purged);
        m->forgotten_kept = 0;
    } else if (m->surplus_out > 0) {
        m->surplus_count -= m->surplus_out;
        memmove(m->surplus, m->surplus + m->surplus_out, m->surplus_count * sizeof *m->surplus);
    }
    m->has_birth = m->has_birth || (m->tells_birth && !is_ok);
    m->rest_until = m->count > 0 ? host_now + REST_US : m->rest_until;
    m->failed_until = is_ok ? 0 : host_now + REST_US;
    m->count = 0;
}

void sync_points_on_lost_disk(struct sync_points *m, uint64_t host_now)
{
    m->failed_until = host_now + 1;
}

static void add_surplus(struct sync_points *m, const struct turn *turn, uint64_t member)
{
    if (m->surplus_count == m->surplus_capacity) {
        uint64_t *surplus = memory_resize(turn->memory, m->surplus, ((size_t)m->surplus_capacity * 2 + 64) * sizeof *surplus);
        if (surplus == NULL) {
            return;
        }
        m->surplus = surplus;
        m->surplus_capacity = m->surplus_capacity * 2 + 64;
    }
    m->surplus[m->surplus_count++] = member;
}

hearsay_err sync_points_load(struct sync_points *m, struct tombstones *t, const struct hlc *h, const struct turn *turn,
                             const struct hearsay_meeting *meeting)
{
    uint64_t wall = hlc_wall_ms(h, turn->host_now), away = wall > meeting->seen_ms ? wall - meeting->seen_ms : 0;
    if (meeting->epoch == 0) {
        return HEARSAY_OK;
    }
    if (t->count >= TOMBSTONES_ROWS_MAX - TOMBSTONES_ROWS_SPARE ||
        (away >= turn->options->forget_after_ms && ++m->long_gone > TOMBSTONES_FORGOTTEN_MAX)) {
        add_surplus(m, turn, meeting->member);
        return HEARSAY_OK;
    }
    return tombstones_recall(t, meeting->member, meeting->epoch, turn->host_now - away * 1000) ? HEARSAY_OK : HEARSAY_ERR_NO_MEMORY;
}
