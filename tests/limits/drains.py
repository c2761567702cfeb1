#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Known limitations of `hearsay service drain`.
#
#     tests/limits/drains.py build/hearsay [TEST]
import sys

sys.path.insert(1, f"{sys.path[0]}/../deploy")
from shop import Gated, drain, healthy, reasons, start_hosts
from stage import play_side_by_side, throughout, within


def a_drain_that_has_lost_its_connection_cannot_step_back(stage):
    """Its agent stalls during the delay, and the other host drops out too. The command is not run, but the instance should be back.

    drains_forget of src/agent/services/drains.c marks it as interrupted, and DRAIN_CANCEL takes that for the mark of an earlier drain."""
    n1, n2 = start_hosts(stage, 2, "--set", "suspicion_mult=1000")
    running = Gated(n1, "--delay", "1h", "--wait", "0")
    within("it is out", lambda: reasons(n1))

    n1.freeze()
    throughout(13, "the drain goes on, beyond its wait for an answer", lambda: running.process.poll() is None)
    n2.run("service maint", "shop")
    n1.thaw()
    assert running.wait() == 1 and not running.has_begun() and reasons(n1) == {"shop": "drain was interrupted"}

    n1.run("service maint", "shop", "--off")
    assert healthy(n1) == ["n1"]


def the_second_of_two_instances_that_register_by_themselves_is_not_verified(stage):
    """drains_keep_place keeps one place for a host, since a release may well have fewer instances. Their own checks still apply."""
    [n1] = start_hosts(stage, 1)
    n1.register({"name": "shop", "id": "slow"})

    assert drain(n1, run=f"{sys.argv[1]} service deregister --rpc-addr {n1.ip} slow").returncode == 0
    n1.register({"name": "shop", "id": "slow"})
    assert healthy(n1) == ["n1", "n1"]


def dead_instances_do_not_expire_after_a_failed_drain(stage):
    """A broken release may crash again and again, and register with a new id each time. Each of those stays out (drains_adopt), and
    registry_tidy.c removes no instance in maintenance. So they fail the next drain, until somebody deregisters them."""
    [n1] = start_hosts(stage, 1)
    assert drain(n1, run="false").returncode == 1

    n1.register({"name": "shop", "id": "crashed", "checks": [{"ttl": "1s", "deregister_critical_service_after": "1s"}]})
    throughout(4, "it stays", lambda: "crashed" in n1.run("service list", "shop"), 1)
    assert "crashed does not serve" in drain(n1, "--timeout", "1s").stderr

    n1.run("service deregister", "crashed")
    n1.run("service maint", "crashed", "--off")
    assert drain(n1).returncode == 0


play_side_by_side([a_drain_that_has_lost_its_connection_cannot_step_back, dead_instances_do_not_expire_after_a_failed_drain,
                   the_second_of_two_instances_that_register_by_themselves_is_not_verified])
