# SPDX-License-Identifier: MIT
"""Keeps a table of an SQLite database equal on three nodes, as table.c does. Both programs can share a cluster.

Each line of the input is a write: "KEY VALUE" sets a row, and "KEY" deletes it. The newest write wins. The database is NAME.db.

    python3 table.py NAME ADDRESS[:PORT] [PEER...]
"""

from __future__ import annotations

import contextlib
import os
import signal
import sqlite3
import sys
import threading
from collections.abc import Iterable, Sequence

import hearsay

SECRET = bytes(16)  # choose your own if strangers can choose keys or values

# A row without a value is a tombstone. A row travels as its line. The triggers collect what hearsay has to hear after a commit.
SCHEMA = """
PRAGMA journal_mode = WAL; PRAGMA temp_store = MEMORY; PRAGMA cache_size = -65536; PRAGMA wal_autocheckpoint = 20000;
CREATE TABLE IF NOT EXISTS items (position INTEGER, key TEXT, moment INTEGER, value TEXT,
  line TEXT AS (moment || ' ' || key || coalesce(' ' || value, '')), PRIMARY KEY (position, key)) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS tombstones ON items (moment) WHERE value IS NULL;
CREATE TEMP TABLE log (position, old, new, moment);
CREATE TEMP TRIGGER i AFTER INSERT ON items BEGIN INSERT INTO log VALUES (new.position, NULL, new.line, new.moment); END;
CREATE TEMP TRIGGER u AFTER UPDATE ON items BEGIN INSERT INTO log VALUES (new.position, old.line, new.line, new.moment); END;
CREATE TEMP TRIGGER d AFTER DELETE ON items BEGIN INSERT INTO log VALUES (old.position, old.line, NULL, 0); END;
"""
INSERT = "INSERT INTO items SELECT ?1, CAST(?2 AS TEXT), ?4, CAST(?3 AS TEXT)"
WRITE = f"{INSERT} WHERE true ON CONFLICT DO UPDATE SET moment = max(?4, moment + 1), value = excluded.value"
MERGE = f"""{INSERT} WHERE ?3 NOTNULL OR ?4 > ?5 OR ?1 IN (SELECT position FROM items)
  ON CONFLICT DO UPDATE SET moment = ?4, value = excluded.value WHERE (?4, excluded.line) > (moment, line)"""


def hash63(text: bytes | None) -> int:
    """63 bits, because SQLite's integers have a sign."""
    return 0 if text is None else hearsay.fingerprint(SECRET, text) >> 1


def parse(text: bytes) -> tuple[int, bytes, bytes | None]:
    key, blank, value = text.partition(b" ")
    return hash63(key), key, value if blank else None


class Items(hearsay.Table):
    def __init__(self, path: str) -> None:
        self.lock = threading.Lock()
        self.settled_at = 0
        self.db = sqlite3.connect(path, timeout=60, check_same_thread=False)
        self.db.text_factory = bytes
        self.db.executescript(SCHEMA)

    def commit(self, sql: str, rows: Iterable[Sequence[object]]) -> Sequence[hearsay.Change]:
        with self.lock, self.db:
            self.db.executemany(sql, rows)
            log = self.db.execute("DELETE FROM log RETURNING *")
            return [hearsay.Change(position, hash63(old), hash63(new), moment) for position, old, new, moment in log]

    def list(self, first: int, last: int, limit: int) -> Iterable[tuple[int, int]]:
        sql = "SELECT position, line FROM items WHERE position BETWEEN ? AND ? ORDER BY position LIMIT ?"
        with self.lock:
            return [(position, hash63(line)) for position, line in self.db.execute(sql, (first, last, limit))]

    def read(self, positions: Sequence[int]) -> Iterable[tuple[int, bytes]]:
        with self.lock:
            return [row for p in positions for row in self.db.execute("SELECT position, line FROM items WHERE position = ?", (p,))]

    def merge(self, rows: Sequence[tuple[int, bytes]]) -> Iterable[hearsay.Change]:
        lines = (line.split(b" ", 1) for _, line in rows)
        return self.commit(MERGE, ((*parse(text), int(moment), self.settled_at) for moment, text in lines))

    def settled(self, moment: int) -> Iterable[hearsay.Change]:
        self.settled_at = moment
        return self.commit("DELETE FROM items WHERE value IS NULL AND moment <= ?", [(moment,)])


def main(name: str, address: str, *peers: str) -> None:
    items = Items(f"{name}.db")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with hearsay.Node(name, bind=address, seeds=peers) as node, contextlib.suppress(KeyboardInterrupt):
        replica = hearsay.ReplicatedSet(node, "items", items, last=2**63 - 1, replicas=3)
        rest = b""
        while more := os.read(0, 1000000):  # lines that arrive together share a transaction
            *lines, rest = (rest + more).split(b"\n")
            for change in items.commit(WRITE, ((*parse(line), replica.moment()) for line in lines)):
                replica.change(*change)
        threading.Event().wait()


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit("usage: python3 table.py NAME ADDRESS[:PORT] [PEER...]")
    main(*sys.argv[1:])
