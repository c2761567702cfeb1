#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
# Runs without: iproute2
"""Three processes of examples/table.c get writes and deletes, and are killed. In the end each table has exactly what was committed."""

from __future__ import annotations

import argparse
import contextlib
import os
import pathlib
import random
import signal
import sqlite3
import subprocess
import sys
import time
from functools import partial
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Member, Stage, perform, skip, within

ROOT = pathlib.Path(__file__).resolve().parents[2]
parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build")
parser.add_argument("--rows", type=int, default=3000)
parser.add_argument("--kills", type=int, default=3)
parser.add_argument("--python", action="store_true", help="the third process is examples/table.py")
flags = parser.parse_args()
if sqlite3.sqlite_version_info < (3, 35):
    skip("the example needs SQLite 3.35")
BUILD = flags.build.resolve()
ADDRESSES = [f"127.{65 + os.getpid() % 150}.73.{number + 1}" for number in range(3)]
until = partial(within, seconds=120 + flags.rows / 1000, pause_s=0.1 + flags.rows / 1e6)


class Replica(Member):
    def __init__(self, stage: Stage, number: int) -> None:
        self.stage, self.number, self.name = stage, number, f"n{number}"
        self.start()

    def start(self) -> None:
        is_python = flags.python and self.number == 2
        program = [sys.executable, "-B", f"{ROOT}/examples/table.py"] if is_python else [f"{BUILD}/examples/table"]
        env = {"PYTHONPATH": f"{ROOT}/bindings/python", "HEARSAY_LIBRARY": f"{BUILD}/src/driver/libhearsay.so"}
        self.process = self.stage.spawn(self.name, [*program, self.name, ADDRESSES[self.number], *ADDRESSES], env, stdin=subprocess.PIPE)

    def select(self, sql: str) -> list[Any]:
        assert self.process.poll() is None, f"n{self.number} has ended"
        if os.path.exists(f"n{self.number}.db-wal"):
            with contextlib.suppress(sqlite3.OperationalError), contextlib.closing(sqlite3.connect(f"n{self.number}.db")) as db:
                return db.execute(sql).fetchall()
        return []

    def has(self, key: str) -> bool:
        return bool(self.select(f"SELECT 1 FROM items WHERE key = '{key}'"))

    def write(self, rows: dict[str, str | None]) -> None:
        """Returns when the last row, which must be a new one, is committed."""
        assert self.process.stdin is not None
        self.process.stdin.write("".join(f"{key}\n" if value is None else f"{key} {value}\n" for key, value in rows.items()).encode())
        self.process.stdin.flush()
        until("a write is committed", lambda: self.has(next(reversed(rows))))


def run(stage: Stage) -> None:
    os.chdir(stage.work)
    replicas = [Replica(stage, number) for number in range(3)]
    chance = random.Random(1)
    truth: dict[str, str | None] = {f"key-{i}": f"value {i}" for i in range(flags.rows)}
    replicas[0].write(truth)
    for kill in range(flags.kills):
        writer, reader, victim = (replicas[(kill + i) % 3] for i in range(3))
        victim.stop(signal.SIGKILL)
        changes = {f"key-{chance.randrange(flags.rows)}": chance.choice([None, "", f"it's ü {kill}"]) for _ in range(1000)}
        changes[f"round-{kill}"] = "done"
        writer.write(changes)
        truth.update(changes)
        until("a write spreads", lambda: reader.has(f"round-{kill}"))
        victim.start()
    begun = time.monotonic()
    wanted = {key: value for key, value in truth.items() if value is not None}
    for replica in replicas:
        until("the tombstones go", lambda: replica.select("SELECT count(*), count(value) FROM items") == [(len(wanted), len(wanted))])
        until("the table is right", lambda: dict(replica.select("SELECT key, value FROM items")) == wanted)
    print(f"three tables have the right {len(wanted)} rows, {time.monotonic() - begun:.0f} s after the last of {flags.kills} kills")
    for replica in replicas:
        replica.process.terminate()
    assert [replica.process.wait(60) for replica in replicas] == [0, 0, 0]


for example in ("table.c", "table.py"):
    assert (ROOT / "examples" / example).read_bytes().count(b"\n") < 200, f"{example} has grown too long"
perform(run, Stage(), *sys.argv)
