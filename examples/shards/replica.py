# SPDX-License-Identifier: MIT
"""A node as the holder of shards. It takes layouts, and serves a read or a write only under the layout that the request names."""

from __future__ import annotations

import time
from typing import NamedTuple

import hearsay
from layout import SHARDS, Layout, Message, Refused
from rows import Database, Row, ShardTable, range_of, shard_of

DELAY_S = 2  # a write must arrive within this time, so the nodes' clocks must be closer than that
DELAY_MOMENTS = DELAY_S * 1000 << 16
DRIFT_MOMENTS = 10000 << 16  # store_drift_max_ms: no peer moves our moments further ahead of the clock


class Shard(NamedTuple):
    table: ShardTable
    repair: hearsay.ReplicatedSet


class Replica:
    """Only one thread calls it, so no request sees half a change of the layout."""

    def __init__(self, node: hearsay.Node, database: Database) -> None:
        self.node, self.database = node, database
        self.layout = database.load_layout()
        self.shards: dict[int, Shard] = {}
        self.open({})

    def open(self, saved: dict[int, bytes]) -> None:
        """The set's name has the layout's number. So only the holders of this layout repair together, and `replicas` counts exactly them."""
        for shard in range(SHARDS):
            holders = self.layout.holders(shard)
            if self.node.name in holders:
                table = ShardTable(self.database, self.node, shard)
                first, last = range_of(shard)
                repair = hearsay.ReplicatedSet(
                    self.node,
                    f"rows/{self.layout.number}",
                    table,
                    first=first,
                    last=last,
                    replicas=len(holders),
                    saved=saved.get(shard, b""),
                    expected_rows=100000,
                    delay=DELAY_S,
                )
                self.shards[shard] = Shard(table, repair)

    def close(self) -> dict[int, bytes]:
        shards, self.shards = self.shards, {}
        return {number: shard.repair.close() for number, shard in shards.items()}

    def take(self, layout: Layout, *, is_first: bool = False) -> None:
        if layout.number == self.layout.number and layout != self.layout:
            raise Refused(f"{self.node.name} has another layout {layout.number}; only one operator may decide")
        if layout.number <= self.layout.number:
            return
        if self.layout.number == 0 and self.node.name in layout.members and not is_first:
            raise Refused(f"{self.node.name} has lost its database; replace it")

        saved = self.close()
        erased = [shard for shard in range(SHARDS) if self.node.name not in layout.keepers(shard)]
        try:
            self.database.store_layout(layout, erased)
            self.layout = layout
        finally:
            self.open({shard: sums for shard, sums in saved.items() if shard not in erased})

    def now(self) -> int:
        """Moments never fall, so they stay in the future after a clock was set back. All writes would look late beside them."""
        moment, clock = self.node.moment(), time.time_ns() // 1000000 << 16
        return moment if moment <= clock + DRIFT_MOMENTS else clock

    def write(self, shard: Shard, row: Row) -> None:
        """A write that comes late may be older than a tombstone that is purged already."""
        with self.database.lock:
            if row.moment <= max(self.now() - DELAY_MOMENTS, shard.table.watermark):
                raise Refused(f"the write reached {self.node.name} too late; check the load and the clocks")
            for change in shard.table.write([row]):
                shard.repair.change(*change)

    def handle(self, request: Message) -> Message:
        if request["do"] in ("create", "take"):
            self.take(Layout.load(request["layout"]), is_first=request["do"] == "create")
            handed_over = [number for number, shard in self.shards.items() if shard.table.is_handed_over]
            rows = sum(shard.repair.stats().rows for shard in self.shards.values()) if request.get("count") else 0
            return {"layout": self.layout.dump(), "shards": len(self.shards), "rows": rows, "handed_over": handed_over}

        if request["number"] != self.layout.number:
            return {"layout": self.layout.dump()}
        row = Row(*request["row"])
        if request["do"] == "write":
            self.write(self.shards[shard_of(row.key)], row)
        return {"row": self.database.get(row.key)}
