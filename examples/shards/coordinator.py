# SPDX-License-Identifier: MIT
"""A node as the coordinator of a client's request. It reads and writes at a quorum of the holders, and spreads the layout."""

from __future__ import annotations

import asyncio
import contextlib
import random
from typing import Optional

import hearsay
from layout import Layout, Message, Refused
from peers import Peers
from replica import Replica
from rows import Row, shard_of


class Coordinator:
    def __init__(self, replica: Replica, peers: Peers) -> None:
        self.replica, self.peers = replica, peers

    # ---- layouts ----

    async def share_layout(self, name: str, *, count: bool = False) -> Message:
        """Whoever has the older layout takes the newer. Returns that node's report."""
        report = await self.peers.ask(name, {"do": "take", "layout": self.replica.layout.dump(), "count": count})
        if "layout" in report:
            with contextlib.suppress(Refused):  # a survey shows that
                self.replica.take(Layout.load(report["layout"]))
        return report

    def living(self) -> list[str]:
        return [member.name for member in self.replica.node.members() if member.status == hearsay.Status.ALIVE]

    async def spread_layout(self) -> None:
        while True:
            await self.share_layout(random.choice(self.living() or [self.replica.node.name]))
            await asyncio.sleep(1)

    async def survey(self, *, count: bool) -> Message:
        names = sorted({*self.replica.layout.members, *self.living()})
        reports = await asyncio.gather(*(self.share_layout(name, count=count) for name in names))
        return dict(zip(names, reports))

    # ---- rows ----

    async def ask_holder(self, name: str, request: Message) -> tuple[str, Message]:
        reply = await self.peers.ask(name, request)
        if "layout" in reply:
            reply = await self.share_layout(name)
            if "error" not in reply:
                reply = await self.peers.ask(name, request)
        return name, reply

    async def ask_quorum(self, layout: Layout, action: str, row: Row) -> Row:
        """Returns the newest row of a quorum. The slower holders still get the request."""
        shard = shard_of(row.key)
        request = {"do": action, "number": layout.number, "row": row}

        # New owners get a write only after an old owner has taken it. Otherwise a failed write could outlive a later tombstone.
        first = layout.keepers(shard) if action == "write" else layout.holders(shard)
        later = layout.holders(shard) - first
        pending = {self.peers.start(self.ask_holder(name, request)) for name in first}

        rows: dict[str, Row] = {}
        errors = []
        while pending and not layout.is_quorum(shard, rows):
            done, pending = await asyncio.wait(pending, return_when=asyncio.FIRST_COMPLETED)
            for name, reply in (task.result() for task in done):
                if "row" in reply:
                    rows[name] = Row(*reply["row"])
                else:
                    errors.append(reply.get("error", f"{name} has another layout"))
            if rows:
                pending |= {self.peers.start(self.ask_holder(name, request)) for name in later}
                later = frozenset()

        if not layout.is_quorum(shard, rows):
            raise Refused(f"no quorum for shard {shard}: {'; '.join(sorted(errors))}")
        return max(rows.values(), key=Row.rank)

    async def ask_holders(self, action: str, row: Row) -> Row:
        while True:
            layout = self.replica.layout
            if layout.number == 0:
                raise Refused(f"{self.replica.node.name} has no layout; run `create`, or ask another node")
            try:
                return await self.ask_quorum(layout, action, row)
            except Refused:
                if self.replica.layout == layout:
                    raise

    async def get(self, key: str) -> Optional[str]:
        return (await self.ask_holders("read", Row(key))).value

    async def put(self, key: str, value: Optional[str]) -> None:
        """None deletes. It reads first, so that the write beats each acknowledged one whatever the clocks say."""
        last = await self.ask_holders("read", Row(key))
        await self.ask_holders("write", Row(key, max(self.replica.node.moment(), last.moment + 1), value))
