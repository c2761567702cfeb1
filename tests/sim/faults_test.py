#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Faults and caps of a scenario hold together: faults_test.py PROGRAM [TEST…]
import json
import sys
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Stage, call, play

Json = dict[str, Any]

N1: Json = {"nodes": "1-1"}
SHORT: Json = {"at": 2, "for": 1}
LATE_EVENT: Json = {"at": 5, "fault": "event", "nodes": "3-3"}


def run(stage: Stage, *faults: Json, **scenario: Any) -> Json:
    path = stage.work / "scenario.json"
    path.write_text(json.dumps({"nodes": 6, "duration": 7, "warm": True, "faults": faults, **scenario}))
    done = call([sys.argv[1], "sim", "cluster", "--scenario", path, "--format", "json"])
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def is_prompt(stage: Stage, *faults: Json) -> bool:
    """Does an event at 5 s reach all six nodes at once?"""
    event = run(stage, *faults, LATE_EVENT)["events"][0]
    return event["seen"] == 6 and event["all_s"] < 0.1


# ---- faults ----

def a_short_fault_does_not_end_a_lasting_one(stage: Stage) -> None:
    slow, flap = {"fault": "slow", "run": 0.001, "slice": 100}, {"fault": "flap", "run": 0.001, "slice": 100}
    kinds = [{"fault": kind} for kind in ("crash", "switch_off", "leave", "freeze", "block", "isolate", "cut", "partition")]
    kinds += [slow, flap, {"fault": "link", "latency": 0.2}]
    lasting_for = {"at": 1, "for": 30}

    for short in kinds:
        assert is_prompt(stage, {**short, **N1, "at": 0.5, "for": 0.5}), short
        for lasting in kinds:
            assert not is_prompt(stage, {**lasting, **N1, **lasting_for}, {**short, **N1, **SHORT}), (lasting, short)
            assert not is_prompt(stage, {**lasting, **N1, "at": 2.5}, {**short, **N1, **SHORT}), (short, lasting)


def a_node_is_well_when_its_last_fault_has_ended(stage: Stage) -> None:
    for kind in "crash", "switch_off", "freeze", "block", "cut", "partition":
        assert is_prompt(stage, {"fault": kind, **N1, "at": 0.2, "for": 0.6}, {"fault": kind, **N1, "at": 0.4, "for": 0.2}), kind


def a_lasting_fault_of_all_nodes_outlives_a_short_one(stage: Stage) -> None:
    assert not is_prompt(stage, {"fault": "link", "latency": 0.2}, {"fault": "link", "loss": 0.1, **SHORT})


def a_lasting_drift_outlives_a_short_one(stage: Stage) -> None:
    fast, short = {"fault": "skew", "drift": 9}, {"fault": "skew", "drift": 1, **SHORT}
    alone, both = (run(stage, *faults, duration=20)["packets_per_node_second"] for faults in ([fast], [fast, short]))
    assert both > 0.8 * alone, (alone, both)


def a_lasting_dns_fault_outlives_a_short_one(stage: Stage) -> None:
    faults = [{"fault": "switch_off", **N1}, {"fault": "partial_dns", **N1}, {"fault": "partial_dns", "nodes": "2-2", **SHORT}]
    assert run(stage, *faults, {"at": 4, "fault": "join", "nodes": 1}, duration=30)["converged_s"] == -1


def a_crash_does_not_switch_a_host_on(stage: Stage) -> None:
    off = {"fault": "switch_off", **N1}
    assert run(stage, off, {"fault": "crash", **N1, "at": 0.1})["digest"] == run(stage, off)["digest"]


def a_move_starts_a_node_that_was_down(stage: Stage) -> None:
    faults = [{"fault": "crash", **N1}, {"fault": "move", **N1, "at": 1}, {"fault": "crash", **N1, **SHORT}]
    assert run(stage, *faults, LATE_EVENT)["events"][0]["hearers"] == 6


def a_later_link_replaces_an_earlier_one_in_its_direction(stage: Stage) -> None:
    far = {"fault": "link", **N1, "latency": 0.2}
    assert is_prompt(stage, far, {"fault": "link", **N1, "at": 1}, {"fault": "link", **N1, "loss": 0.1, **SHORT})
    assert not is_prompt(stage, far, {"fault": "link", **N1, "at": 1, "way": "out"})


def partitions_intersect(stage: Stage) -> None:
    event = run(stage, {"fault": "partition", "nodes": "1-2"}, {"fault": "partition", "nodes": "1-4", "at": 1}, LATE_EVENT)["events"][0]
    assert event["seen"] == 2, event


def repeated_garbage_keeps_its_rate(stage: Stage) -> None:
    once, repeated = (run(stage, {"fault": "garbage", "rate": 200, **more})["packets_per_node_second"] for more in ({}, {"every": 1}))
    assert repeated < 1.1 * once, (once, repeated)


# ---- caps ----

def a_slow_line_limits_all_senders_together(stage: Stage) -> None:
    """In 20 s, the line carries at most 160 of the 300 values."""
    slow = {"fault": "link", "nodes": "6-6", "bytes_per_second": 8000}
    writes = {"fault": "write", "nodes": "1-5", "rate": 20, "bytes": 1000, "for": 15}
    sites = {"sites": [{"name": "a", "nodes": 5}, {"name": "b"}], "between": [{"bytes_per_second": 1e6}]}

    def arrived(*faults: Json, **scenario: Any) -> int:
        return run(stage, writes, *faults, duration=20, **scenario)["write_reach"]["100"]["writes"]

    for count in (arrived(slow), arrived({**slow, "way": "in"}), arrived(slow, bytes_per_second=1e6), arrived(slow, **sites),
                  arrived(slow, {"fault": "link", "nodes": "1-5", "latency": 0.01})):
        assert 0 < count <= 160, count
    assert arrived({**slow, "way": "out"}) == 300


def a_receivers_link_does_not_lift_the_senders_cap(stage: Stage) -> None:
    """Five copies of 40 kB take 10 s."""
    others = [{"fault": "cut", "nodes": "2-6", "others": "2-6"}, {"fault": "link", "nodes": "2-6", "bytes_per_second": 1e6}]
    reach = run(stage, *others, {"fault": "write", **N1, "at": 2, "bytes": 40000}, duration=60, bytes_per_second=20000)["write_reach"]["100"]
    assert reach["writes"] == 1 and reach["max_s"] >= 10, reach


play([a_short_fault_does_not_end_a_lasting_one, a_node_is_well_when_its_last_fault_has_ended,
      a_lasting_fault_of_all_nodes_outlives_a_short_one, a_lasting_drift_outlives_a_short_one, a_lasting_dns_fault_outlives_a_short_one,
      a_crash_does_not_switch_a_host_on, a_move_starts_a_node_that_was_down, a_later_link_replaces_an_earlier_one_in_its_direction,
      partitions_intersect, repeated_garbage_keeps_its_rate, a_slow_line_limits_all_senders_together,
      a_receivers_link_does_not_lift_the_senders_cap])
