#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Runs the simulator, and writes its figures into the rows of each measured table of doc/tuning.md.
# sizing.py PROGRAM
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import mean, median
from typing import Any

PAGE = Path(__file__).parent.parent / "doc/tuning.md"
NODES, RATES = (3, 20, 100, 1000), (0, 1, 10, 100)
USES = {"lan": "almost everything (default)", "wan": "links on which every byte counts, or to match Serf agents that use it",
        "local": "tests on one machine: a TCP exchange gets only 1 s"}
OUTAGE = {"sites": [{"name": "a"}, {"name": "b"}, {"name": "c"}], "between": [{"latency": 0.08, "loss": 0.002}],
          "faults": [{"at": 30, "fault": "switch_off", "nodes": 1}]}

def hearsay(words: str) -> str:
    return subprocess.check_output([sys.argv[1], *words.split()], text=True)

def cluster(flags: str, scenario: dict[str, Any], config: dict[str, Any]) -> Any:
    with tempfile.TemporaryDirectory() as work:
        Path(work, "scenario.json").write_text(json.dumps(scenario))
        Path(work, "config.json").write_text(json.dumps(config))
        return json.loads(hearsay(f"sim cluster {flags} --scenario {work}/scenario.json --config-file {work}/config.json --format json"))

def sent(report: Any) -> str:
    """By one node, once it has settled."""
    first, last = report["samples"][16], report["samples"][-1]
    return f"{(last['wire_bytes'] - first['wire_bytes']) / (last['at_s'] - first['at_s']) / report['nodes']:.0f} B/s"

def size_row(nodes: int) -> list[str]:
    answers = [json.loads(hearsay(f"sim advise --nodes {nodes} --within 2s --rate {rate} --encrypted --format json")) for rate in RATES]
    defaults = [next(way for way in answer["ways"] if way["defaults"]) for answer in answers]
    traffic = [f"{way['total_bytes_per_s'] / 1000:.1f} kB/s" + " †" * way["scaled"] for way in defaults]
    return [f"{nodes:,}", *traffic]

def profile_row(profile: str, scenario: dict[str, Any]) -> list[str]:
    cells = []
    for world in {"faults": scenario["faults"]}, scenario:
        reports = [cluster(f"--warm --nodes 150 --duration 150 --seed {seed}", world, {"profile": profile}) for seed in range(1, 6)]
        if any(report["false_positives"] > 0 or report["deaths"][0]["seen"] < 149 for report in reports):
            sys.exit(f"sizing: with the profile {profile}, a verdict is wrong or missing")
        times = [report["deaths"][0]["last_s"] for report in reports]
        cells.append(f"{median(times):.1f} s (max {max(times):.1f})")
    return [f"`{profile}`", *cells, sent(reports[0]), USES[profile]]

def detection_time(nodes: int, failures: int, config: dict[str, Any]) -> str:
    scenario = {"faults": [{"at": 60, "fault": "switch_off", "nodes": failures}]}
    reports = [cluster(f"--nodes {nodes} --seed {seed}", scenario, config) for seed in range(1, 21)]
    times = [max(death["last_s"] for death in report["deaths"]) for report in reports]
    return f"{mean(times):.1f} s (max {max(times):.1f})"

def detection_rows() -> list[list[str]]:
    return [[f"{nodes} nodes", detection_time(nodes, 1, {}), detection_time(nodes, 2, {}) if nodes > 2 else ""]
            for nodes in (2, 3, 5, 10, 20, 100)]

def runs_with_verdict(nodes: int, scenario: dict[str, Any], config: dict[str, Any]) -> str:
    reports = [cluster(f"--nodes {nodes} --seed {seed}", scenario, config) for seed in range(1, 11)]
    return f"{sum(report['verdicts'] > 0 for report in reports)} of 10"

def faster_rows() -> list[list[str]]:
    faster, sizes = {"probe_interval_ms": 500, "probe_timeout_ms": 250}, (5, 20)
    loss, cut = {"loss": 0.2, "faults": []}, {"faults": [{"at": 60, "fault": "isolate", "nodes": 1, "for": 3}]}
    return [["mean detection time", *(detection_time(nodes, 1, faster) for nodes in sizes)],
            ["runs in which 20 % packet loss counts as a failure", *(runs_with_verdict(nodes, loss, faster) for nodes in sizes)],
            ["runs in which an outage of 3 s counts as a failure", *(runs_with_verdict(nodes, cut, faster) for nodes in sizes)],
            ["the same outage with the default settings", *(runs_with_verdict(nodes, cut, {}) for nodes in sizes)]]

def find(page: str, pattern: str) -> "re.Match[str]":
    return re.search(pattern, page) or sys.exit(f"sizing: the manual lacks {pattern}")

def replace(page: str, pattern: str, text: str) -> str:
    begin, end = find(page, pattern).span(1)
    return page[:begin] + text + page[end:]

def with_table(page: str, heading: str, rows: list[list[str]]) -> str:
    return replace(page, rf"\n\| {heading} \|.*\n.*\n((?:\|.*\n)*)", "".join(f"| {' | '.join(row)} |\n" for row in rows))

def main() -> None:
    page = PAGE.read_text()
    page = with_table(page, "nodes", [size_row(nodes) for nodes in NODES])
    page = with_table(page, "cluster size", detection_rows())
    page = with_table(page, "with these settings", faster_rows())
    PAGE.write_text(with_table(page, "profile", [profile_row(profile, OUTAGE) for profile in USES]))

main()
