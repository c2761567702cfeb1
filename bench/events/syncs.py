#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What does it cost that an agent syncs its record of a handler's run? One agent with a data directory runs a short script for each event.
# It is compared with an agent without that directory, or with the program in BESIDE=FILE, which then has one too.
# syncs.py PROGRAM syncs [FLAGS]. TMPDIR chooses the disk.
import os
import socket
import statistics
import sys
import time

sys.path[1:1] = [f"{sys.path[0]}/../lib", f"{sys.path[0]}/../../tests/lib"]
from clients import pack
from harness import enter_own_network, soon, spawn, wait_for, work
from rows import IS_QUICK, PROGRAM, missed, row

EVENTS, ROUNDS = (200, 3) if IS_QUICK else (1000, 5)
BESIDE = os.environ.get("BESIDE")


class Agent:
    def __init__(self, address: str, program: str, has_disk: bool) -> None:
        self.address, self.runs = address, work / f"{address}.runs"
        self.runs.touch()
        flags = ["--data-dir", work / address] if has_disk else []
        spawn(program, "agent", "--bind", address, "--rpc-addr", address, "--event-handler", f"user=echo >>{self.runs}", *flags)
        wait_for(f"{program} answers", self.is_listening)

    def is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((self.address, 7373)) == 0

    def ms_until_handled(self, count: int) -> float:
        goal, began = self.runs.stat().st_size + count, time.monotonic()
        with socket.create_connection((self.address, 7373)) as rpc:
            rpc.sendall(pack(Command="handshake", Seq=0) + pack(Version=1) + (pack(Command="event", Seq=1) + pack(Name="run")) * count)
            assert soon(lambda: self.runs.stat().st_size >= goal, 0.0002), "events were lost"
        return (time.monotonic() - began) * 1000


def compare(what: str, agents: list[Agent], count: int, rounds: int, most: float | None) -> None:
    times = [[agent.ms_until_handled(count) for agent in agents] for _ in range(rounds)]
    ours, theirs = (float(statistics.median(column)) for column in zip(*times))
    row(what, "ms", ours, "BESIDE" if BESIDE else "no disk", theirs, most=most)


enter_own_network()
pair = [Agent("127.0.0.1", PROGRAM, True), Agent("127.0.0.2", BESIDE or PROGRAM, BESIDE is not None)]
compare("one event reaches its handler", pair, 1, 20 * ROUNDS, None)
compare(f"a burst of {EVENTS} events is handled", pair, EVENTS, ROUNDS, 3)
sys.exit(len(missed) > 0)
