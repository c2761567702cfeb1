#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The simulator neither hangs nor dies silently: limits_test.py PROGRAM [TEST…]
import json
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Stage, call, play

Json = dict[str, Any]

MICROSECONDS: Json = {"run": 1e-6, "slice": 2e-6}


def sim(limit: str, *words: Any) -> subprocess.CompletedProcess[str]:
    """Runs under a limit of `ulimit`. A limit on CPU time also holds on a busy machine."""
    return call(["sh", "-c", f'ulimit -c 0 && ulimit {limit} && exec "$@"', "sh", sys.argv[1], "sim", *words], timeout=120)


def cluster(stage: Stage, scenario: Json, *flags: str) -> subprocess.CompletedProcess[str]:
    path = stage.work / "scenario.json"
    path.write_text(json.dumps(scenario))
    return sim("-t 10", "cluster", "--warm", "--scenario", path, *flags)


def bequeath_needs_a_mesh(stage: Stage) -> None:
    scenario = {"nodes": 6, "duration": 5, "sites": [{"name": "a"}, {"name": "b"}], "faults": [{"fault": "bequeath", "nodes": 1}]}
    assert cluster(stage, scenario).returncode == 0
    for topology in "nat", "clients", "sites":
        done = cluster(stage, {**scenario, "topology": topology})
        assert done.returncode == 2 and 'bequeath needs the "topology" mesh' in done.stderr, done


def settings_that_would_run_for_hours_are_refused(stage: Stage) -> None:
    bursts = {"burst": 1e-6, "burst_every": 1e-6}
    for fault, key in [({"fault": "slow", **MICROSECONDS}, "slice"), ({"fault": "flap", **MICROSECONDS}, "slice"),
                       ({"fault": "link", **bursts}, "burst_every"), ({"fault": "garbage", "rate": 1e6}, "rate"),
                       ({"fault": "write", "rate": 1e5, "bytes": 1e6}, "rate"), ({"fault": "event", "every": 0.001}, "every"),
                       ({"fault": "join", "nodes": 1, "every": 0.001}, "every")]:
        done = cluster(stage, {"duration": 3600, "faults": [{"fault": "tags"}, fault]})
        assert done.returncode == 2 and done.stdout == "", done
        assert f"fault 2 ({fault['fault']}) would take at least" in done.stderr and f'"{key}"' in done.stderr, done.stderr

    assert 'raise "burst_every"' in cluster(stage, {"duration": 3600, **bursts}).stderr
    assert 'raise its "slice"' in cluster(stage, {"faults": [{"fault": "slow", "slice": 1e-6}]}).stderr


def the_same_settings_run_if_they_are_brief(stage: Stage) -> None:
    slow = {"fault": "slow", **MICROSECONDS}
    for fault in ({**slow, "for": 0.01}, {**slow, "at": 119.99}, {**slow, "at": 500}, {**slow, "for": 0.001, "every": 1, "until": 5},
                  {**slow, "for": 0.001, "every": 60}, {"fault": "garbage", "rate": 1e6, "for": 0.1}):
        done = cluster(stage, {"faults": [fault]})
        assert done.returncode == 0, (fault, done.stderr)
    assert cluster(stage, {"duration": 1e6, "faults": [slow]}, "--nodes", "2", "--duration", "1").returncode == 0


def the_same_settings_run_if_a_later_fault_ends_them(stage: Stage) -> None:
    def exit_code(fault: Json, later: Json) -> int:
        faults = [{"at": 1, "nodes": "2-4", **fault}, {"at": 1.01, "nodes": "2-4", **later}]
        return cluster(stage, {"nodes": 6, "duration": 20000, "faults": faults}).returncode

    slow = {"fault": "slow", **MICROSECONDS}
    for kind in "crash", "switch_off", "leave":
        assert exit_code(slow, {"fault": kind, "nodes": "1-5"}) == 0, kind
    assert exit_code(slow, {"fault": "crash", "at": 1}) == 0
    assert exit_code({**slow, "for": 5, "every": 6}, {"fault": "crash"}) == 0
    assert exit_code({"fault": "write", "rate": 100, "bytes": 1e6}, {"fault": "crash"}) == 0
    for kind in "slow", "flap":
        assert exit_code({"fault": kind, **MICROSECONDS}, {"fault": kind, "run": 99, "slice": 100}) == 0, kind
    assert exit_code({"fault": "link", "burst": 1e-6, "burst_every": 1e-6}, {"fault": "link"}) == 0

    for later in {"for": 1}, {"nodes": "3-5"}, {"nodes": "1-3"}, {"at": 19000}:
        assert exit_code(slow, {"fault": "crash", **later}) == 2, later
    assert exit_code({"fault": "flap", **MICROSECONDS}, {"fault": "crash"}) == 2


def many_writes_do_not_slow_the_report_down(stage: Stage) -> None:
    done = cluster(stage, {"nodes": 2, "duration": 3, "faults": [{"fault": "write", "rate": 1e5, "bytes": 1, "for": 2}]})
    assert done.returncode == 0, done


def it_says_when_memory_runs_out(stage: Stage) -> None:
    """Each limit makes another allocation the first to fail."""
    if b"__asan_init" in Path(sys.argv[1]).read_bytes():
        return  # AddressSanitizer cannot start under such a limit

    writes = stage.work / "writes.json"
    writes.write_text(json.dumps({"options": {"store_durable": 1}, "faults": [{"fault": "write", "rate": 1000, "bytes": 20000}]}))
    for words in (["cluster", "--nodes", "20000", "--warm"], ["cluster", "--nodes", "1900", "--warm", "--scenario", "mass-crash"],
                  ["cluster", "--nodes", "5", "--scenario", writes], ["items", "--nodes", "1500"],
                  ["search", "--seed", "1", "--nodes", "900..900"]):
        for kib in range(40000, 50000, 3300):
            done = sim(f"-v {kib}", *words)
            assert done.returncode == 1 and "out of memory" in done.stderr, (kib, done)


play([bequeath_needs_a_mesh, settings_that_would_run_for_hours_are_refused, the_same_settings_run_if_they_are_brief,
      the_same_settings_run_if_a_later_fault_ends_them, many_writes_do_not_slow_the_report_down, it_says_when_memory_runs_out])
