#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The simulator refuses an expensive fault if several later ones end it together. end_of of src/sim/scenarios/scenario_cost.c looks only
# for one fault that takes all of its nodes, so it seems to last until the run ends. The remedy is to give it a "for".
#
#     tests/limits/simulator.py build/hearsay [TEST]
# Runs without: iproute2
import json
import subprocess
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Stage, call, play

SLOW = {"at": 10, "fault": "slow", "nodes": "1-20", "run": 0.000005, "slice": 0.00001}
CRASHES = [{"at": 10.1, "fault": "crash", "nodes": nodes} for nodes in ("1-10", "11-20")]


def simulate(stage: Stage, *faults: object) -> "subprocess.CompletedProcess[str]":
    scenario = stage.work / "scenario.json"
    scenario.write_text(json.dumps({"faults": faults}))
    return call([sys.argv[1], "sim", "cluster", "--nodes", "25", "--duration", "1h", "--scenario", scenario])


def a_fault_is_refused_although_two_crashes_end_it(stage: Stage) -> None:
    refused = simulate(stage, SLOW, *CRASHES)
    assert refused.returncode != 0 and "fault 1 (slow) would take at least 15 minutes" in refused.stderr, refused

    done = simulate(stage, {**SLOW, "for": 1}, *CRASHES)
    assert done.returncode == 0, done.stderr


play([a_fault_is_refused_although_two_crashes_end_it])
