#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
# Runs without: iproute2
"""Replaces all members of the example cache one by one, at new addresses, while each takes writes and reads. deploy_test.py CACHE"""

import itertools
import signal
import subprocess
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import NET, Stage

SIZE = 3
stage = Stage()
started: list["Member"] = []
values: dict[str, str] = {}
steps = itertools.count()


class Member:
    def __init__(self) -> None:
        number = len(started) + 1
        self.name = f"cache{number}"
        self.events: set[str] = set()
        command = [sys.argv[1], self.name, f"{NET}.{number}", f"{NET}.{max(1, number - 1)}"]
        self.process = stage.spawn(self.name, command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        started.append(self)

    def next_answer(self) -> str:
        """Returns "" for an event."""
        assert self.process.stdout is not None
        line: str = self.process.stdout.readline().strip()
        assert line and not line.startswith("member-failed"), f"{self.name} says {line!r}"
        if not line.startswith("member-"):
            return line
        self.events.add(line)
        return ""

    def read(self, key: str) -> None:
        print(key, file=self.process.stdin, flush=True)
        while not (answer := self.next_answer()):
            pass
        assert answer.startswith(f"{key}: {values[key]} "), f"{self.name} says {answer!r}, but {key} is {values[key]}"

    def write(self, key: str, value: str) -> None:
        values[key] = value
        print(key, value, file=self.process.stdin)
        self.read(key)

    def wait_for(self, others: list["Member"]) -> None:
        while not all(f"member-join {other.name}" in self.events for other in others):
            assert not (line := self.next_answer()), line


def work(members: list[Member]) -> None:
    for writer, reader in zip(members, members[1:] + members):
        step = next(steps)
        writer.write(f"hot{step % 200}", str(step))
        reader.read(f"hot{step % 200}")
        reader.read(f"cold{step % 500}")


def main() -> None:
    members = [Member() for _ in range(SIZE)]
    for member in members:
        member.wait_for(members)
    for i in range(500):
        members[0].write(f"cold{i}", str(i))
    for _ in range(SIZE):
        new = Member()
        while not all(f"member-join {new.name}" in member.events for member in members):
            work(members)
        new.wait_for(members)
        old, members = members[0], [*members[1:], new]
        old.process.terminate()
        while old.process.poll() is None or not all(f"member-leave {old.name}" in member.events for member in members):
            work(members)
        assert old.process.returncode == 0, f"{old.name} ends with {old.process.returncode}"
    for member, key in itertools.product(members, values):
        member.read(key)
    print(f"{next(steps)} writes and three times as many reads were right")


signal.signal(signal.SIGTERM, signal.default_int_handler)  # a timeout shows where it waits
with stage:
    main()
