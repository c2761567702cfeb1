#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What deletion markers cost: after a delete of a million old keys, and with a queue while hosts come and go. If BENCH_RELEASE names the
# program of another release, that does the same work at the same time.
# deletes.py PROGRAM deletes [FLAGS]
import itertools
import json
import os
import subprocess
import sys
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any, Callable

sys.path.insert(1, f"{sys.path[0]}/../lib")
from harness import NET, spawn, wait_for, work
from rows import IS_QUICK, PROGRAM, missed, row

OLD_KEYS = 100_000 if IS_QUICK else 1_000_000
JOBS_PER_SECOND, HOSTS, SECONDS_PER_HOST = 2000, 2 if IS_QUICK else 6, 20
RELEASE = os.environ.get("BENCH_RELEASE")
LIMITS = {"for good: memory": 60, "for good: disk": 75, "deleted: longest answer": 100, "purged: longest answer": 100}

Figures = dict[tuple[str, str], float]  # by what was measured, and its unit
numbers = itertools.count(1)


class Agent:
    def __init__(self, program: str, *flags: str) -> None:
        self.program, self.ip = program, f"{NET}.{next(numbers)}"
        self.start(*flags)

    def start(self, *flags: str) -> None:
        began = time.monotonic()
        self.process = spawn(self.program, *f"agent --node {self.ip} --bind {self.ip} --rpc-addr {self.ip} --http-addr {self.ip}".split(),
                             "--store", "--data-dir", work / self.ip, "--set", "tombstone_grace_ms=1000", *flags)
        wait_for("the agent is ready", self.is_ready)
        self.ready_after_s, self.ready_after_cpu_s = time.monotonic() - began, time.clock_gettime(~self.process.pid << 3 | 2)

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()

    def is_ready(self) -> bool:
        with suppress(OSError, HTTPException), closing(HTTPConnection(self.ip, 7380, timeout=60)) as client:
            client.request("GET", "/readyz")
            return client.getresponse().status == 200
        return False

    def kv(self, command: str, *more: object) -> bytes:
        return subprocess.check_output([self.program, "kv", command, "--rpc-addr", self.ip, *map(str, more)])

    def has_tombstones(self) -> bool:
        return bool(json.loads(self.kv("status", "--format", "json"))["store"]["tombstones"])

    def has_idle_disk(self) -> bool:
        log = work / self.ip / "store.db-wal"
        written = log.stat().st_mtime_ns
        time.sleep(3)
        return log.stat().st_mtime_ns == written

    def keep_only(self, keys: range) -> None:
        """Writes these keys, and deletes all others."""
        path = work / f"{self.ip}.backup"
        with path.open("w") as file:
            file.write(json.dumps({"backup": 1, "at": time.strftime("%FT%TZ", time.gmtime())}) + "\n")
            file.writelines(f'{{"key":"key/{key:020}","value":"dmFsdWU="}}\n' for key in keys)
            file.write(json.dumps({"entries": len(keys)}) + "\n")
        self.kv("restore", "--exact", "--timeout", "5m", path)

    def loop_cpu_ms(self) -> float:
        return int(Path(f"/proc/{self.process.pid}/schedstat").read_text().split()[0]) / 1e6

    def longest_answer_ms(self, action: Callable[[], Any]) -> float:
        """The most CPU time that the event loop spent before it answered a request. Unlike the wait, that holds on a busy machine."""
        longest = 0.0
        with ThreadPoolExecutor() as pool, closing(HTTPConnection(self.ip, 7380, timeout=60)) as client:
            acting = pool.submit(action)
            while not acting.done():
                before = self.loop_cpu_ms()
                client.request("GET", "/readyz")
                client.getresponse().read()
                longest = max(longest, self.loop_cpu_ms() - before)
                time.sleep(0.02)

        acting.result()
        return longest

    def size(self, when: str) -> Figures:
        pages = int(Path(f"/proc/{self.process.pid}/statm").read_text().split()[1])
        return {(f"{when}: memory", "MiB"): pages * os.sysconf("SC_PAGESIZE") / 2**20,
                (f"{when}: disk", "MiB"): sum(file.stat().st_size for file in (work / self.ip).glob("store.db*")) / 2**20}

    def newcomer(self) -> "Agent":
        return Agent(self.program, "--join", self.ip)

    def readiness(self, when: str) -> Figures:
        return {(f"{when}: a new agent is ready", "s"): self.ready_after_s, (f"{when}: its work until then", "s CPU"): self.ready_after_cpu_s}


def await_purge(agent: Agent) -> None:
    wait_for("the tombstones are purged", lambda: not agent.has_tombstones(), 1)


def old_keys(program: str) -> Figures:
    first = Agent(program)
    first.keep_only(range(OLD_KEYS))
    first.stop()
    first.start()  # a restart makes all keys old

    # An agent that has never met another one keeps its tombstones.
    figures = {("deleted: longest answer", "ms CPU"): first.longest_answer_ms(lambda: first.keep_only(range(0)))}
    wait_for("the markers are on the disk", first.has_idle_disk)
    figures |= first.size("deleted")
    second = first.newcomer()
    figures |= second.readiness("deleted")

    figures["purged: longest answer", "ms CPU"] = first.longest_answer_ms(lambda: await_purge(first))
    first.stop()
    first.start()  # a running agent gives freed memory back only gradually
    third = first.newcomer()
    figures |= first.size("purged") | third.readiness("purged")

    # In place of three days, one more purge passes with a short forget_after_ms. A new agent then copies only the lasting markers.
    for agent in first, second, third:
        agent.stop()
    forgetful = "--set", "forget_after_ms=1000"
    first.start(*forgetful)
    first.kv("delete", "one more")
    await_purge(first)
    last = Agent(program, "--join", first.ip, *forgetful)
    figures |= last.readiness("for good")

    first.stop()
    last.stop()
    last.start()
    figures |= last.size("for good")
    last.stop()
    return figures


def queue(program: str) -> Figures:
    """Each job lives for a second. The hosts that have stopped hold back the purge, so all tombstones stay."""
    def work_on_jobs() -> None:
        for second in range(HOSTS * SECONDS_PER_HOST):
            next_at = time.monotonic() + 1
            first.keep_only(range(second * JOBS_PER_SECOND, (second + 1) * JOBS_PER_SECOND))
            if second % SECONDS_PER_HOST == 0:
                hosts.append(first.newcomer())
            elif second % SECONDS_PER_HOST == SECONDS_PER_HOST // 2:
                hosts[-1].stop()
            time.sleep(max(0, next_at - time.monotonic()))

    first = Agent(program)
    hosts: list[Agent] = []
    figures = {("queue: longest answer", "ms CPU"): first.longest_answer_ms(work_on_jobs)}
    figures |= first.size("queue")

    last = first.newcomer()
    first.stop()
    last.stop()
    return figures | last.readiness("queue")


def show(measuring: list[Future[Figures]]) -> None:
    ours, *others = (future.result() for future in measuring)
    for (what, unit), figure in ours.items():
        if others:
            row(what, unit, figure, "the other release", others[0][what, unit], limit=LIMITS.get(what))
        else:
            row(what, unit, figure, limit=LIMITS.get(what))


with ThreadPoolExecutor(4) as runs:
    programs = [PROGRAM, RELEASE] if RELEASE else [PROGRAM]
    for scenario in [[runs.submit(measure, program) for program in programs] for measure in (queue, old_keys)]:
        show(scenario)
sys.exit(len(missed) > 0)
