/* SPDX-License-Identifier: MIT
 *
 * RPC requests of counters and gauges. The variant of each is its enum total_kind.
 */
#include "agent/ops/totals.h"
#include "agent/rpc/requests.h"

static void answer_total(struct session *session, uint64_t seq, const struct total_answer *answer)
{
    const struct hearsay_total *t = &answer->total;
    const char *gap = answer->has_overflowed ? hearsay_totals_error(HEARSAY_ERR_RANGE) : answer->gap;
    session_answer(session, seq,
                   FIELDS(field_int("Total", t->total), field_uint("Shares", t->shares), field_int("Least", t->least),
                          field_int("Most", t->most), field_str_if_any("Incomplete", gap),
                          FIELD_IF(ops_gap_is_brief(session->agent), field_bool("Brief", true)), field_uint("Damaged", t->damaged),
                          FIELD_IF(t->damaged > 0, field_bin("DamagedKey", t->damaged_key))));
}

void total_requests_get(struct session *session, uint64_t seq, struct hearsay_bytes name)
{
    struct total_answer answer;
    if (!session_refuses(session, seq, ops_read_total(session->agent, session->variant, name, &answer))) {
        answer_total(session, seq, &answer);
    }
}

static void change_total(struct session *session, uint64_t seq, const struct total_change *change)
{
    struct total_answer answer;
    if (!session_refuses(session, seq, ops_change_total(session->agent, change, &answer))) {
        answer_total(session, seq, &answer);
    }
}

void total_requests_delete(struct session *session, uint64_t seq, struct hearsay_bytes name)
{
    change_total(session, seq, &(struct total_change){.kind = session->variant, .name = name, .is_delete = true});
}

bool total_requests_change(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct total_change change = {.kind = session->variant};
    if (!BODY_READ(body, INTO("Name", &change.name), INTO("Value", &change.number), INTO("TTL", &change.ttl_ms))) {
        return false;
    }

    change_total(session, seq, &change);
    return true;
}
