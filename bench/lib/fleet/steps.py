# SPDX-License-Identifier: MIT
#
# The steps that both rehearsals take: the commands that ask all members. Each prints its cost, and counts the members that it misses.
import json
import re
import sys
from pathlib import Path
from typing import Any, Callable

from fleet.rehearsed import Rehearsed, name_of, new_key
from rows import row

PROBE_TIMEOUT_MS = 500


def check_turns(cluster: Rehearsed, what: str = "    the asker's longest turn") -> None:
    """An agent that is busy for longer than the probe timeout looks as if it had failed."""
    if (longest_ms := cluster.take_longest_turn_ms()) is not None:
        row(what, "ms", longest_ms, limit=PROBE_TIMEOUT_MS)


def check(cluster: Rehearsed, command: str, count_heard: Callable[[str], int], limit_s: float | None = None) -> None:
    """Runs a command. count_heard gets its output, and returns the number of healthy members that it covers."""
    began, sent, dropped = cluster.now(), cluster.sent_bytes(), cluster.dropped_datagrams()
    cluster.take_longest_turn_ms()
    done = cluster.run(command)

    row(f"  {command.split(' --')[0]}", "s", cluster.now() - began, limit=limit_s)
    row("    sent by each agent meanwhile", "kB", (cluster.sent_bytes() - sent) / cluster.count_healthy() / 1000)
    row("    dropped by full sockets", "datagrams", cluster.dropped_datagrams() - dropped)
    check_turns(cluster)

    heard = count_heard(done.stdout + done.stderr) if done.stdout else 0
    lacking = abs(cluster.count_healthy() - heard)  # a surplus shows that the answers are old
    row("    healthy members that it misses", "", lacking, limit=0)
    if lacking > 0:
        print(done.stderr[-1000:], end="", file=sys.stderr)


def json_in(output: str) -> Any:
    return json.JSONDecoder().raw_decode(output)[0]


def number_in(pattern: str) -> Callable[[str], int]:
    return lambda output: int(match[1]) if (match := re.search(pattern, output)) else 0


def ask_everybody(cluster: Rehearsed, subject: int) -> None:
    def heard_by_status(output: str) -> int:
        return sum(problem["node_count"] for problem in json_in(output)["problems"] if problem["id"] == "handler-failing")

    for _ in range(3):  # the handler fails each time, so every member has a problem to report
        cluster.run("event --coalesce=false deploy").check_returncode()
    for number in cluster.agents:
        cluster.wait_for(f"agent {number} has its problem", lambda: "problem handler-failing" in Path(f"{number}.log").read_text())
    cluster.let_pass(2)

    check(cluster, "status --format json", heard_by_status)
    check(cluster, "reachability --verbose", lambda output: output.count("Ack from"))
    check(cluster, f"why {name_of(subject)} --format json", lambda output: len(json_in(output)["observers"]))
    check(cluster, "spread deploy --format json", lambda output: int(json_in(output)["answered"]))
    check(cluster, "keys list", number_in(r"\[(\d+)/\d+\]"))


def rotate_key(cluster: Rehearsed) -> None:
    key = new_key()
    Path("new.key").write_text(key)
    check(cluster, "keys rotate @new.key", number_in(r"Rotated: (\d+) members"), limit_s=60)

    if key in cluster.run("keys list").stdout:  # the rotation may have stopped early
        cluster.settings["encrypt_key"] = key
