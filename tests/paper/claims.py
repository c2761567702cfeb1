#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The figures of "Well-known claims" and of the README's mechanisms are those that their commands print: claims.py PROGRAM ROOT.

The commands come from the pages. The simulator is deterministic, so the figures must match to the last digit that a page gives.
"""

from __future__ import annotations

import csv
import functools
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

PROGRAM = Path(sys.argv.pop(1)).resolve()
ROOT = Path(sys.argv.pop(1))
os.environ["PATH"] = f"{PROGRAM.parent}:{os.environ['PATH']}"


def section(page: str, heading: str) -> str:
    return (ROOT / page).read_text(encoding="utf-8").split(f"\n## {heading}\n")[1].split("\n## ")[0]


CLAIMS = section("doc/gossip.md", "Well-known claims")
MECHANISMS = section("README.md", "What it implements")


def row(table: str, words: str) -> tuple[str, str]:
    """Returns the figures and the command of the row whose first cell has these words."""
    rows = [line.split(" | ") for line in table.splitlines() if line.startswith("| ")]
    (cells,) = (cells for cells in rows if words in cells[0])
    return cells[1], cells[2].split("`")[1].replace("build/hearsay", "hearsay")


@functools.cache
def run(script: str) -> str:
    with tempfile.TemporaryDirectory() as folder:
        return subprocess.check_output(["sh", "-ec", script], cwd=folder, text=True)


def report(command: str) -> Any:
    return json.loads(run(f"{command} --format json"))


def rounds(command: str, figure: str = "mean") -> list[float]:
    """Returns the figure for each mode, in the command's order."""
    return [float(line[f"rounds_{figure}"]) for line in csv.DictReader(run(f"{command} --format csv").splitlines())]


class Claims(unittest.TestCase):
    def test_each_claim_has_a_test(self) -> None:
        tests = [name for name in dir(self) if name.startswith("test_claim_")]
        self.assertEqual(CLAIMS.count("\n| ") - 1, len(tests))

    def test_claim_of_thirteen_rounds(self) -> None:
        text, command = row(CLAIMS, "13 rounds")
        push, both = rounds(command)
        most = rounds(command, "p99")[1]
        self.assertIn(f" {both:.1f} rounds on average, and at most {most:.0f} in 99 of 100 runs. Push needs {push:.1f}.", text)

    def test_claim_of_fanout(self) -> None:
        text, command = row(CLAIMS, "With fan-out 3")
        push, pull, both = rounds(command)
        self.assertIn(f"Push needs {push:.1f}, pull {pull:.1f}, and push-pull {both:.1f}.", text)

    def test_claim_of_fastest_mode(self) -> None:
        _, command = row(CLAIMS, "the fastest")
        push, pull, both = rounds(command)
        self.assertLess(both, pull)
        self.assertLess(pull, push)

    def test_claim_of_constant_load(self) -> None:
        text, command = row(CLAIMS, "The load")
        for variant in (command, command.replace("--nodes 1000", "--nodes 100")):
            self.assertIn(f"sends {report(variant)['packets_per_node_second']:.1f} packets", text)

    def test_claim_of_detection_time(self) -> None:
        text, command = row(CLAIMS, "SWIM detects")
        few, _, many = (float(line.split()[-3]) for line in run(command).splitlines() if line.startswith("  first detection"))
        self.assertIn(f" {few:.1f} periods among 10 nodes, and {many:.1f} among 128", text)

    def test_claim_of_repair(self) -> None:
        text, command = row(CLAIMS, "Merkle")
        repairs = report(command)["repairs"]
        self.assertIn(f"gets {repairs['found'] / repairs['count']:g} keys, with less than 1 kB", text)
        self.assertLess(repairs["bytes"] / repairs["count"], 1000)

    def test_claim_of_seven_seconds(self) -> None:
        text, other_mode = row(CLAIMS, "about 7 s")
        _, pull, _ = rounds(row(CLAIMS, "With fan-out 3")[1])
        self.assertIn(f"synchronous rounds: {pull:.1f} s", text)

        script, with_defaults = re.findall(r"```sh\n(.*?)\n```", CLAIMS, re.DOTALL)
        scripts = (script, script.replace("store_mode=push", other_mode))
        push, both = (report(variant)["write_reach"]["100"]["mean_s"] for variant in scripts)
        self.assertIn(f"takes {push:.1f} s with push, and {both:.1f} s with push-pull", text)

        scenario = script.splitlines()[0]
        eager_ms = 1000 * report(f"{scenario}; {with_defaults}")["write_reach"]["100"]["mean_s"]
        self.assertIn(f"to all nodes in {eager_ms:.0f} ms", CLAIMS)


class Mechanisms(unittest.TestCase):
    """The other rows run real processes: tests/demo/topics.sh and tests/kubernetes/run.sh check them."""

    def test_modes(self) -> None:
        text, command = row(MECHANISMS, "push-pull")
        push, pull, both = rounds(command)
        self.assertIn(f"need {push:.1f}, {pull:.1f} and {both:.1f} rounds", text)

    def test_convergence(self) -> None:
        text, command = row(MECHANISMS, "convergence")
        few, many = rounds(command)
        self.assertIn(f"100 nodes need {few:.1f} rounds, and 10,000 need {many:.1f}", text)


if __name__ == "__main__":
    unittest.main()
