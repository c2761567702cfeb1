/* SPDX-License-Identifier: MIT
 *
 * 1,000 simulated devices behind NAT (100 with --quick) and three hubs, all with a key and the store. Links take 15 ms one way. Traffic
 * includes the headers of IP and TCP, and an ack for each write. The settings for a metered link always run with 100 devices.
 */
#include "report.h"

#include "sim/hub_loss.h"
#include "sim/scenario_setup.h"
#include "sim/world/warm.h"

#include <math.h>

#define SECOND UINT64_C(1000000)
#define HUBS 3
#define EVENTS 5

static uint32_t hearers;

struct rates {
    double device, hub; /* bytes a second: the mean of the devices, and the busiest hub */
};

static void on_event(void *context, struct seat *seat, const struct hearsay_event *event)
{
    (void)context, (void)seat;
    hearers += event->type == HEARSAY_USER_EVENT;
}

static void run_for(struct cluster *c, uint64_t us)
{
    world_run(c->world, c->world->now + us);
}

static struct cluster *gather(uint32_t devices, bool is_metered)
{
    struct cluster_options options = {.world = world_options_quiet(1), .on_event = on_event};
    options.world.link = (struct link){.latency_us = 15000, .jitter_us = 3000};
    options.world.segment_bytes = 65536;
    options.world.topology = (struct topology){TOPOLOGY_NAT, HUBS};
    scenario_setup_defaults(&options.node);
    options.node.store = 1;
    if (is_metered) {
        options.node.probe_interval_ms = 5000;
        options.node.probe_timeout_ms = 3000;
        options.node.store_interval_ms = 15000;
    }

    struct cluster *c = cluster_create(&options);
    if (!warm_start(c, HUBS + devices)) {
        report_failure("the members do not know each other");
    }
    run_for(c, (is_metered ? 120 : 30) * SECOND);
    return c;
}

static struct rates measure_rest(struct cluster *c, unsigned seconds)
{
    for (uint32_t i = 0; i < c->count; i++) {
        c->seats[i]->host->traffic = (struct host_traffic){0};
    }
    run_for(c, seconds * SECOND);

    struct rates rates = {0};
    for (uint32_t i = 0; i < c->count; i++) {
        double rate = (double)c->seats[i]->host->traffic.wire_bytes_out / seconds;
        rates.hub = i < HUBS ? fmax(rates.hub, rate) : rates.hub;
        rates.device += i < HUBS ? 0 : rate / (c->count - HUBS);
    }
    return rates;
}

static double slowest_event_ms(struct cluster *c)
{
    unsigned slowest = 0;
    for (uint32_t i = 0; i < EVENTS; i++) {
        struct host *from = c->seats[i * c->count / EVENTS]->host;
        hearers = 0;
        if (hearsay_send_event(from->node, host_now(from), "deploy", NULL, 0, false) != HEARSAY_OK) {
            report_failure("an event is refused");
        }
        host_drain(from);

        for (unsigned ms = 1; hearers < c->count && ms <= 5000; ms++) {
            run_for(c, 1000);
            slowest = ms > slowest ? ms : slowest;
        }
        run_for(c, 2 * SECOND);
    }
    return slowest;
}

static void lose_hub(struct cluster *c, double usual_rate)
{
    static struct link narrow;
    narrow = c->world->options.link;
    narrow.bytes_per_second = (uint32_t)(10 * usual_rate);
    for (uint32_t i = 0; i < HUBS; i++) {
        c->seats[i]->host->link = &narrow;
        c->seats[i]->host->link_way = WAY_OUT;
    }

    struct hub_loss loss;
    hub_loss_begin(&loss, c->seats[0]->host);
    cluster_crash(c->seats[0], true);
    hub_loss_finish(&loss, 40 * SECOND);

    report_limit("a hub loses power: false verdicts", "", (double)loss.verdicts, 0);
    report_value("  false suspicions in all lists", "", (double)loss.suspicions);
    report_limit("  lost reliable messages", "", loss.sent - fmin(loss.arrived, loss.confirmed), 0);
    report_limit("  members that do not know it after 40 s", "", c->count - 1.0 - loss.noticed, 0);
    report_value("  the last one knows it after", "s", (double)(loss.noticed_at - c->seats[0]->down_at) / SECOND);
}

int main(int argc, char **argv)
{
    struct report_flags flags = report_begin("hubs", argc, argv);

    struct cluster *c = gather(flags.is_quick ? 100 : 1000, false);
    struct rates rates = measure_rest(c, 20);
    report_limit("an idle device sends", "B/s", rates.device, 2000);
    report_limit("the busiest hub sends", "kB/s", rates.hub / 1000, 1200);
    report_limit("the slowest of five events reaches all", "ms", slowest_event_ms(c), 500);
    lose_hub(c, rates.hub);
    cluster_destroy(c);

    c = gather(100, true);
    rates = measure_rest(c, 180);
    report_value("metered: an idle device sends", "B/s", rates.device);
    report_value("metered: the busiest hub sends", "kB/s", rates.hub / 1000);
    report_value("metered: the slowest event reaches all", "ms", slowest_event_ms(c));
    cluster_destroy(c);
    return report_end();
}
