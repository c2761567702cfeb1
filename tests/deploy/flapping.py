#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A check that keeps failing and recovering is worth a look, but the restarts of a deploy are not.
from shop import Gated, healthy, start_hosts
from stage import play, within


def fall(agent, times):
    for _ in range(times):
        agent.run("service fail", "shop")
        agent.run("service pass", "shop")


def five_falls_outside_maintenance_are_a_note_on_every_host(stage):
    n1, n2 = start_hosts(stage, 2, service={"name": "shop", "checks": [{"ttl": "1h", "initial": "passing"}]})

    n2.run("service maint", "shop")
    fall(n2, 5)
    n2.run("service maint", "shop", "--off")

    running = Gated(n2).await_command()
    fall(n2, 5)
    running.open_gate()
    within("the drain ends", lambda: n2.run("service pass", "shop") == "" and running.process.poll() == 0)

    fall(n2, 4)
    assert "flapping_checks" not in n2.get("/v1/problems")

    fall(n2, 1)
    within("both are healthy", lambda: len(healthy(n1)) == 2)
    line = "Worth a look: check-flapping for shop."
    within("status shows it", lambda: n1.call("status").stdout.startswith(line))
    status = " ".join(n1.run("status").split())
    assert "The check 'ttl' has taken shop out of rotation" in status and "failure_threshold" in status, status
    assert line in n1.run("doctor")

    n2.run("service deregister", "shop")
    within("it ends with the service", lambda: n1.call("status").stdout.startswith("No problems."))


play([five_falls_outside_maintenance_are_a_note_on_every_host])
