/* SPDX-License-Identifier: MIT
 *
 * See callers.h. The node tells only one refusal of a host in a minute, so a call counts for as long as refusals follow each other.
 */
#include "agent/peers/callers.h"

#include "agent/base/fields.h"
#include "core/base/bytes.h"

#include <hearsay/problems.h>

#define SERIES_MS 100000 /* as long as the problem lasts */

static struct refused_host {
    struct hearsay_address address; /* size 0 = free */
    uint64_t refused_at;
    bool has_called;
} hosts[HEARSAY_PROBLEMS_OF_A_KIND];

static bool is_current(const struct agent *agent, const struct refused_host *host)
{
    return host->address.size > 0 && agent_ago_ms(agent, host->refused_at) < SERIES_MS;
}

static bool is_gossip_address(const struct agent *agent, const struct hearsay_address *address)
{
    const char *name = hearsay_name_at(agent->node, address); /* also for another port of its host */
    struct hearsay_member m;
    return name != NULL && hearsay_find_member(agent->node, name, &m) && m.address.port == address->port;
}

static void on_refusal(void *part, const struct hearsay_event *event)
{
    const struct agent *agent = part;
    struct refused_host *place = hosts;
    for (struct refused_host *host = hosts; host < hosts + HEARSAY_PROBLEMS_OF_A_KIND; host++) {
        if (is_current(agent, host) && address_same_host(&host->address, &event->other_address)) {
            place = host;
            break;
        }
        if (host->refused_at < place->refused_at) {
            place = host;
        }
    }

    bool has_called = is_current(agent, place) && address_same_host(&place->address, &event->other_address) && place->has_called;
    bool is_call = !is_gossip_address(agent, &event->other_address);
    *place = (struct refused_host){event->other_address, hearsay_uv_now(agent->uv), has_called || is_call};
}

void callers_open(struct agent *agent)
{
    agent_listen(agent, EVENT(HEARSAY_REFUSED), on_refusal, agent);
}

void callers_list_passive(const struct agent *agent, struct text *items)
{
    for (const struct refused_host *host = hosts; host < hosts + HEARSAY_PROBLEMS_OF_A_KIND; host++) {
        if (is_current(agent, host) && !host->has_called) {
            json_item_str(items, ADDRESS_TEXT(&host->address));
        }
    }
}

void callers_list_leavers(const struct agent *agent, struct text *items)
{
    struct hearsay_member m;
    size_t room = HEARSAY_PROBLEMS_OF_A_KIND;
    for (const struct refused_host *host = hosts; host < hosts + HEARSAY_PROBLEMS_OF_A_KIND; host++) {
        if (!is_current(agent, host)) {
            continue;
        }

        for (size_t position = 0; room > 0 && hearsay_next_member(agent->node, &position, &m);) {
            if (m.status == HEARSAY_LEFT && address_same_host(&m.address, &host->address)) {
                json_item(items, FIELDS(field_str("name", m.name), field_str("address", ADDRESS_TEXT(&m.address)),
                                        field_uint("age_ms", agent_ago_ms(agent, m.status_since_us))));
                room--;
            }
        }
    }
}
