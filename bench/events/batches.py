#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What does `hearsay query --batch` add to each batch among 100 real agents? Their handler does nothing, and the time includes its shell
# and the checks before the first batch. The floor is a loop that runs such a shell as often.
# batches.py PROGRAM batches [FLAGS]
import statistics
import subprocess
import sys
import time

sys.path.insert(1, f"{sys.path[0]}/../lib")
from harness import NET, spawn, wait_for
from rows import IS_QUICK, PROGRAM, missed, row

AGENTS = 100
REPEATS = 1 if IS_QUICK else 5
GOAL_MS = 50


def count_alive(number: int) -> int:
    return subprocess.run([PROGRAM, "members", "--rpc-addr", f"{NET}.{number}"], capture_output=True, text=True).stdout.count("alive")


def start_cluster() -> None:
    for number in range(1, AGENTS + 1):
        address = f"{NET}.{number}"
        spawn(PROGRAM, "agent", "--node", f"n{number}", "--bind", address, "--rpc-addr", address, "--retry-join", f"{NET}.1",
              "--event-handler", "query:deploy=true")
        wait_for(f"n{number} answers", lambda: count_alive(number) > 0)

    for number in range(1, AGENTS + 1):
        wait_for(f"n{number} knows all", lambda: count_alive(number) == AGENTS)


def time_ms(*words: str) -> float:
    began = time.monotonic()
    subprocess.run(words, stdout=subprocess.DEVNULL, check=True)
    return (time.monotonic() - began) * 1000


def main() -> None:
    start_cluster()
    floor_ms = statistics.median(time_ms("sh", "-c", f"for i in $(seq {AGENTS}); do sh -c true; done") for _ in range(REPEATS))

    for size in 1, 10:
        command = PROGRAM, "query", "--rpc-addr", f"{NET}.1", "--batch", str(size), "deploy"
        ours_ms, batches = statistics.median(time_ms(*command) for _ in range(REPEATS)), AGENTS // size
        row(f"one batch of {size} among {AGENTS} agents", "ms", ours_ms / batches, "floor", floor_ms / batches, limit=GOAL_MS)


main()
sys.exit(len(missed) > 0)
