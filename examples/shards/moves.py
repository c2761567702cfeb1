# SPDX-License-Identifier: MIT
"""The operator, who alone decides on layouts. It keeps the newest in a file, and writes that before it tells a node."""

from __future__ import annotations

import fcntl
import json
import os
import pathlib
import time
from typing import Callable

from layout import REPLICAS, Layout, Message, Names, Refused, listed

PATIENCE_S = 10  # for a node that is still starting, or busy


def read_layout(path: pathlib.Path) -> Layout:
    try:
        return Layout.load(json.loads(path.read_bytes())) if path.exists() else Layout()
    except (ValueError, KeyError, TypeError):
        raise Refused(f"{path} holds no layout; restore it from the table `layout` in a node's database") from None


class Operator:
    def __init__(self, path: pathlib.Path, ask: Callable[[Message], Message]) -> None:
        self.path, self.ask = path, ask
        self.lock = open(f"{path}.lock", "w")
        try:
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Refused(f"another command uses {path}; wait for it, or interrupt it") from None
        self.layout = read_layout(path)

    def decide(self, layout: Layout) -> None:
        with open(f"{self.path}.new", "w") as file:
            json.dump(layout.dump(), file)
            file.flush()
            os.fsync(file.fileno())
        os.replace(file.name, self.path)
        folder = os.open(self.path.parent, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)
        self.layout = layout

    def survey(self) -> Message:
        """Gives the layout to all nodes that answer, and returns their reports by name."""
        self.ask({"do": "take", "layout": self.layout.dump()})
        reports: Message = self.ask({"do": "survey"})["reports"]
        for name, report in reports.items():
            if "layout" in report and report["layout"]["number"] > self.layout.number:
                raise Refused(f"{name} has a newer layout than {self.path}; use the file of the last change")
        return reports

    def introduce(self, name: str) -> Layout:
        """Gives the present layout to a node that will get shards. Only so can it tell that it has not lost its database. Returns its layout."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            try:
                return Layout.load(self.ask({"do": "take", "node": name, "layout": self.layout.dump()})["layout"])
            except Refused as error:
                if time.monotonic() > deadline:
                    raise Refused(f"{error}; start it, and let it join") from None
            time.sleep(0.5)

    def create(self, names: Names) -> None:
        first = Layout(1, names, names)
        if len(names) < REPLICAS:
            raise Refused(f"each shard needs {REPLICAS} nodes; name at least so many")
        if self.layout.number > 0:
            raise Refused(f"{self.path} has a layout already; use add, remove or replace")

        for name in sorted(names):
            if self.introduce(name) not in (Layout(), first):
                raise Refused(f"{name} belongs to a store already; use the file of its last change")
        for name in sorted(names):
            self.ask({"do": "create", "node": name, "layout": first.dump()})
        self.decide(first)
        print(f"layout 1: {listed(names)}")

    def move(self, add: Names = frozenset(), remove: Names = frozenset(), lost: Names = frozenset()) -> None:
        if self.layout.number == 0:
            raise Refused(f"{self.path} has no layout; run `create`, or use the file of the last change")
        if unknown := (remove | lost) - self.layout.old - self.layout.new:
            raise Refused(f"{listed(unknown)} is not in the layout, which has {listed(self.layout.members)}")

        self.survey()  # it refuses an outdated file, which would make a wiped member look like a newcomer
        for name in sorted(add - self.layout.members):
            self.introduce(name)

        self.decide(self.layout.changed(add, remove, lost))
        if self.layout.old != self.layout.new:
            self.wait_for_handover()
            self.decide(self.layout.finished())
        self.survey()
        print(f"layout {self.layout.number}: {listed(self.layout.new)}")

    def wait_for_handover(self) -> None:
        """One holder's report is enough for a shard, since its watermark speaks for all."""
        layout, shown = self.layout, ""
        left = set(layout.moving)
        while left:
            reports = self.survey()
            current = {name for name, report in reports.items() if report.get("layout") == layout.dump()}
            left -= {shard for name in current for shard in reports[name]["handed_over"]}

            line = f"layout {layout.number}: {len(layout.moving) - len(left)} of {len(layout.moving)} shards moved"
            holders = {name for shard in left for name in layout.holders(shard)}
            if absent := sorted(holders - current):
                reasons = (reports.get(name, {}).get("error", f"{name} has another layout") for name in absent)
                line += f"; waiting for {listed(absent)}: {'; '.join(reasons)}"
            elif left:
                line += f"; waiting for repair among {listed(holders)}"
            if line != shown:
                print(shown := line, flush=True)
            time.sleep(0.5)
