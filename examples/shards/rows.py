# SPDX-License-Identifier: MIT
"""One node's rows and its layout, in SQLite. A shard is a range of positions, which hearsay repairs as a replicated set."""

from __future__ import annotations

import json
import sqlite3
import threading
from collections.abc import Iterable, Sequence
from typing import NamedTuple, Optional

import hearsay
from layout import SHARD_WIDTH, Layout

SECRET = bytes(16)  # choose your own if strangers can choose keys or values

SCHEMA = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = FULL;
CREATE TABLE IF NOT EXISTS layout (one INTEGER PRIMARY KEY, json TEXT);
CREATE TABLE IF NOT EXISTS rows (position INTEGER, key TEXT, moment INTEGER, value TEXT, PRIMARY KEY (position, key)) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS tombstones ON rows (moment) WHERE value IS NULL;
"""


def position_of(key: str) -> int:
    return hearsay.fingerprint(SECRET, key.encode()) >> 1


def shard_of(key: str) -> int:
    return position_of(key) // SHARD_WIDTH


def range_of(shard: int) -> tuple[int, int]:
    return shard * SHARD_WIDTH, (shard + 1) * SHARD_WIDTH - 1


class Row(NamedTuple):
    key: str
    moment: int = 0  # 0: there is no such row
    value: Optional[str] = None  # None: a tombstone

    def content(self) -> bytes:
        return json.dumps(self).encode()

    def fingerprint(self) -> int:
        return hearsay.fingerprint(SECRET, self.content()) if self.moment else 0

    def rank(self) -> tuple[int, bytes]:
        """The newer row wins. The content breaks a tie, so that all nodes agree."""
        return self.moment, self.content()


class Database:
    def __init__(self, path: str) -> None:
        self.lock = threading.RLock()  # each set calls from its own thread
        self.db = sqlite3.connect(path, check_same_thread=False)
        self.db.executescript(SCHEMA)

    def select(self, where: str, *values: object) -> list[Row]:
        with self.lock:
            return [Row(*row) for row in self.db.execute(f"SELECT key, moment, value FROM rows WHERE {where}", values)]

    def get(self, key: str) -> Row:
        found = self.select("position = ? AND key = ?", position_of(key), key)
        return found[0] if found else Row(key)

    def load_layout(self) -> Layout:
        with self.lock:
            found = self.db.execute("SELECT json FROM layout").fetchone()
        return Layout.load(json.loads(found[0])) if found else Layout()

    def store_layout(self, layout: Layout, erased: Iterable[int]) -> None:
        """One transaction, so that no crash leaves outdated rows under a new layout."""
        with self.lock, self.db:
            self.db.executemany("DELETE FROM rows WHERE position BETWEEN ? AND ?", map(range_of, erased))
            self.db.execute("REPLACE INTO layout VALUES (1, ?)", [json.dumps(layout.dump())])


class ShardTable(hearsay.Table):
    """One shard under one layout."""

    def __init__(self, database: Database, node: hearsay.Node, shard: int) -> None:
        self.database, self.node, self.shard = database, node, shard
        self.watermark = 0
        self.goal = 0

    @property
    def is_handed_over(self) -> bool:
        """The first watermark shows that all holders have this layout. Once it passes that moment, all have the earlier layouts' writes."""
        return 0 < self.goal <= self.watermark

    def list(self, first: int, last: int, limit: int) -> Iterable[tuple[int, int]]:
        rows = self.database.select("position BETWEEN ? AND ? ORDER BY position LIMIT ?", first, last, limit)
        return [(position_of(row.key), row.fingerprint()) for row in rows]

    def read(self, positions: Sequence[int]) -> Iterable[tuple[int, bytes]]:
        return [(position, row.content()) for position in positions for row in self.database.select("position = ?", position)]

    def merge(self, rows: Sequence[tuple[int, bytes]]) -> Iterable[hearsay.Change]:
        return self.write(Row(*json.loads(content)) for _, content in rows)

    def write(self, rows: Iterable[Row]) -> Sequence[hearsay.Change]:
        changes = []
        with self.database.lock, self.database.db as db:
            for row in rows:
                if shard_of(row.key) != self.shard:
                    raise ValueError(f"the key {row.key!r} does not belong to shard {self.shard}")
                old, position = self.database.get(row.key), position_of(row.key)
                was_purged = row.value is None and row.moment <= self.watermark and old.moment == 0
                if row.rank() > old.rank() and not was_purged:
                    db.execute("REPLACE INTO rows VALUES (?, ?, ?, ?)", (position, *row))
                    changes.append(hearsay.Change(position, old.fingerprint(), row.fingerprint(), row.moment))
        return changes

    def settled(self, moment: int) -> Iterable[hearsay.Change]:
        where = "value IS NULL AND moment <= ? AND +position BETWEEN ? AND ?"  # the + makes SQLite use the index of tombstones
        values = (moment, *range_of(self.shard))
        with self.database.lock, self.database.db as db:
            self.watermark = moment
            self.goal = self.goal or self.node.moment()
            purged = self.database.select(where, *values)
            db.execute(f"DELETE FROM rows WHERE {where}", values)
        return [hearsay.Change(position_of(row.key), row.fingerprint(), 0) for row in purged]
