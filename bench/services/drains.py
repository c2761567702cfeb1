#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What a drain with the default flags costs. drains.py PROGRAM drains [FLAGS]
# If HEARSAY_LAST names the program of the last release, that does the same work, and a drain may cost twice as much as there.
import json
import os
import resource
import socket
import statistics
import subprocess
import sys
import threading
import time
import urllib.request
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Callable

sys.path.insert(1, f"{sys.path[0]}/../lib")
from harness import NET, spawn, stack, wait_for, work
from rows import IS_QUICK, PROGRAM, missed, row

INSTANCES, HOSTS, ROUNDS = (1000, 50, 1) if IS_QUICK else (3000, 200, 3)
LAST = os.environ.get("HEARSAY_LAST")
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))

# One query asks all hosts. Their answers have no goal, since their number follows from that of the hosts which must serve.
FIGURES = [("time", "s", 2), ("CPU of its host", "ms CPU", 2), ("CPU of all hosts", "ms CPU", 2), ("sent", "datagrams", 2),
           ("received", "datagrams", None)]


class Cluster(ExitStack):
    """The first host is the one that is drained."""

    def __init__(self, program: str) -> None:
        super().__init__()
        self.program, self.folder = program, work / str(time.monotonic_ns())
        self.folder.mkdir()
        self.pids: list[int] = []

    def call(self, number: int, command: str, *words: str, text: str = "") -> "subprocess.CompletedProcess[str]":
        line = [self.program, *command.split(), "--rpc-addr", f"{NET}.{number}:7373", *words]
        return subprocess.run(line, input=text, capture_output=True, text=True)

    def add_host(self, services: list[dict[str, Any]]) -> None:
        number = len(self.pids) + 1
        address = f"{NET}.{number}"
        flags = f"--node n{number} --bind {address} --rpc-addr {address}:7373 --store --retry-join {NET}.1 --set suspicion_mult=100"
        metrics = ["--http-addr", f"{address}:7380"] if number == 1 else []
        self.pids.append(spawn(self.program, "agent", *flags.split(), *metrics, "--data-dir", self.folder / str(number), owner=self).pid)

        wait_for(f"n{number} answers", lambda: self.call(number, "info").returncode == 0)
        self.call(number, "service register", "--file", "-", text=json.dumps(services)).check_returncode()

    def await_healthy(self, count: int) -> None:
        def are_healthy(number: int) -> bool:
            listed = json.loads(self.call(number, "service list", "shop", "--format", "json").stdout or "{}")
            return "complete" not in listed and sum(instance["healthy"] for instance in listed.get("services", [])) == count

        for number in 1, len(self.pids):
            wait_for("all instances are healthy", lambda: are_healthy(number), 1)

    def counters(self) -> list[float]:
        """In the order of FIGURES. The children that have ended are the commands."""
        with DIRECT.open(f"http://{NET}.1:7380/metrics") as answer:
            metrics = dict(line.split() for line in answer.read().decode().splitlines() if line.startswith("hearsay_packets_"))
        packets = [float(metrics[f"hearsay_packets_{way}_total"]) for way in ("out", "in")]

        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        command_ms, agents_ms = 1000 * (usage.ru_utime + usage.ru_stime), [cpu_ms(pid) for pid in self.pids]
        return [time.monotonic(), command_ms + agents_ms[0], command_ms + sum(agents_ms), *packets]

    def measure_drain(self, count: int) -> list[float]:
        self.await_healthy(count)
        time.sleep(10)  # the gossip about earlier changes ebbs away

        before = self.counters()
        done = self.call(1, "service drain", "shop", "--", "true")
        if done.returncode != 0:
            sys.exit(done.stderr)
        return [end - start for start, end in zip(before, self.counters())]


def cpu_ms(pid: int) -> float:
    return sum(int(file.read_text().split()[0]) for file in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e6


def listen() -> None:
    server = stack.enter_context(socket.create_server((f"{NET}.1", 8000), backlog=4096))

    def hang_up_on_all() -> None:
        while True:
            server.accept()[0].close()

    threading.Thread(target=hang_up_on_all, daemon=True).start()


def many_instances(checks: list[dict[str, str]]) -> Callable[[Cluster], int]:
    def build(cluster: Cluster) -> int:
        cluster.add_host([{"name": "shop", "id": f"i{number}", "port": 8000, "checks": checks} for number in range(INSTANCES)])
        cluster.add_host([{"name": "shop"}])
        return INSTANCES + 1

    return build


def many_hosts(cluster: Cluster) -> int:
    for _ in range(HOSTS):
        cluster.add_host([{"name": "shop"}])
    return HOSTS


def measure(program: str, build: Callable[[Cluster], int]) -> list[float]:
    with Cluster(program) as cluster:
        count = build(cluster)
        rounds = [cluster.measure_drain(count) for _ in range(ROUNDS)]
    return [statistics.median(column) for column in zip(*rounds)]


def compare(what: str, build: Callable[[Cluster], int]) -> None:
    ours = measure(PROGRAM, build)
    theirs = measure(LAST, build) if LAST else None

    for at, (figure, unit, most) in enumerate(FIGURES):
        if theirs:
            row(f"{what}: {figure}", unit, ours[at], "last release", theirs[at], most=most)
        else:
            row(f"{what}: {figure}", unit, ours[at])


listen()
compare(f"{INSTANCES:,} instances", many_instances([{"tcp": f"{NET}.1:8000"}]))
compare(f"{INSTANCES:,} without checks", many_instances([]))
compare(f"{HOSTS} hosts", many_hosts)
sys.exit(1 if missed else 0)
