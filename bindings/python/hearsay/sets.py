# SPDX-License-Identifier: MIT
"""Keeps your own rows equal on all members that hold them. doc/repair.md is the guide."""

from __future__ import annotations

import abc
import contextlib
import ctypes as c
import itertools
import logging
import math
import queue
import threading
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from . import native_repair as native
from .errors import Closed, Error
from .native import Bytes, bytes_of, library
from .native_repair import LAST_POSITION, check, range_of, unsigned
from .node import Node

_LIST, _READ, _MERGE = range(3)


class Change(NamedTuple):
    """The fingerprints of a row before and after (0 means no row), and the moment at which its author wrote it (0 means long ago)."""

    position: int
    before: int
    after: int
    moment: int = 0


class SetStats(NamedTuple):
    """See struct hearsay_set_stats in include/hearsay/sets.h."""

    rows: int
    root: int
    settled: int
    peers: int
    peers_equal: int
    comparisons: int
    comparisons_broken: int
    differences: int
    rows_in: int
    rows_out: int
    bytes_out: int
    buckets_corrected: int
    requests_failed: int
    is_ready: bool


class Table(abc.ABC):
    """Your rows. A set calls one method at a time, on a thread of its own. It logs an exception and tries again later."""

    @abc.abstractmethod
    def list(self, first: int, last: int, limit: int) -> Iterable[tuple[int, int]]:
        """Position and fingerprint of the rows from first to last, in rising order. Only the first `limit` are needed."""

    @abc.abstractmethod
    def read(self, positions: Sequence[int]) -> Iterable[tuple[int, bytes]]:
        """Position and content of all rows at these positions."""

    @abc.abstractmethod
    def merge(self, rows: Sequence[tuple[int, bytes]]) -> Iterable[Change]:
        """Merges the rows of a peer into yours, durably. Returns what has changed."""

    def settled(self, moment: int) -> Iterable[Change]:
        """Forgets the tombstones up to this moment. Returns what has changed. It needs the option replicas."""
        return ()


def _milliseconds(name: str, seconds: float, bits: int) -> int:
    if not seconds >= 0:
        raise ValueError(f"{name} is {seconds}; use 0 or more seconds")
    return (1 << bits) - 1 if seconds == math.inf else unsigned(f"{name} in milliseconds", max(1, round(seconds * 1000)), bits)


class ReplicatedSet:
    """The rows of a table from position first to last, kept equal with the sets of this name. Any thread may use it. Times are seconds."""

    def __init__(
        self,
        node: Node,
        name: str,
        table: Table,
        *,
        first: int = 0,
        last: int = LAST_POSITION,
        replicas: int = 0,
        expected_rows: int = 0,
        saved: bytes = b"",
        interval: float = 1,
        delay: float = 1,
        rescan: float = 7 * 24 * 3600,
    ) -> None:
        if "\0" in name:
            raise ValueError("the name of the set contains NUL; leave it out")
        self._node, self._name, self._table = node, name, table
        self._saved = b""
        self._lock = threading.Lock()  # the library frees the set only after _on_closed has had it
        self._set = c.c_void_p()
        self._requests: queue.SimpleQueue[native.Request | None] = queue.SimpleQueue()
        ask = native.ON_REQUEST(lambda _set, request, _user: self._requests.put(request.contents))
        forgets = getattr(type(table), "settled", Table.settled) is not Table.settled
        self._callbacks = native.Callbacks(ask, ask, ask, ask if forgets else native.ON_REQUEST(0), native.ON_CLOSED(self._on_closed))
        options = native.Options(name.encode(), range_of(first, last), bytes_of(saved), unsigned("expected_rows", expected_rows))
        options.rescan_ms = _milliseconds("rescan", rescan, 64)
        options.interval_ms = _milliseconds("interval", interval, 32)
        options.delay_ms = _milliseconds("delay", delay, 32)
        options.replicas = unsigned("replicas", replicas, 32)
        node.check(lambda uv: library.hearsay_uv_set_open(uv, c.byref(options), c.byref(self._callbacks), c.byref(self._set)))
        self._thread = threading.Thread(target=self._serve, name=f"hearsay set {name}", daemon=True)
        self._thread.start()

    def _on_closed(self, saved: Bytes, _user: int) -> None:
        with self._lock:
            self._saved = saved.copy()
            self._set.value = None
        self._requests.put(None)

    def _call(self, function: Any, *arguments: object) -> int:
        with self._lock:
            if not self._set:
                raise Error(f"the set {self._name!r} is closed")
            return int(function(self._set, *arguments))

    # ---- on the set's thread ----

    def _serve(self) -> None:
        while (request := self._requests.get()) is not None:
            is_ok = True
            try:
                self._answer(request)
            except BaseException:  # the node cannot stop while a request has no answer
                logging.getLogger("hearsay").exception("the table of the set %r failed", self._name)
                is_ok = False
            library.hearsay_uv_set_done(self._set, is_ok)

    def _answer(self, request: native.Request) -> None:
        changes: Iterable[Change] = ()
        if request.type == _LIST:
            for row in itertools.islice(self._table.list(request.range.first, request.range.last, request.count), request.count):
                check(library.hearsay_uv_set_add(self._set, c.byref(native.listed_row(*row))))
        elif request.type == _READ:
            rows = sorted((unsigned("position", p), bytes(memoryview(data))) for p, data in self._table.read(request.positions[: request.count]))
            check(max((library.hearsay_uv_set_add(self._set, c.byref(native.Row(p, 0, bytes_of(data)))) for p, data in rows), default=0))
        elif request.type == _MERGE:
            changes = self._table.merge([(row.position, row.content.copy()) for row in request.rows[: request.count]])
        else:
            changes = self._table.settled(request.moment)
        for change in changes or ():
            self.change(*change)

    # ---- from every thread ----

    def moment(self) -> int:
        """A moment for a new write. Each is newer than the last."""
        return self._call(library.hearsay_uv_set_moment)

    def change(self, position: int, before: int, after: int, moment: int = 0) -> None:
        """Reports a write of your own, after its commit. See Change."""
        check(self._call(library.hearsay_uv_set_change, *map(unsigned, Change._fields, (position, before, after, moment))))

    def rescan(self, first: int = 0, last: int = LAST_POSITION) -> None:
        """Lists these positions again, after changes that were not reported."""
        check(self._call(library.hearsay_uv_set_rescan, range_of(first, last)))

    def stats(self) -> SetStats:
        stats = native.Stats()
        self._node.check(lambda _uv: self._call(library.hearsay_uv_set_stats, c.byref(stats)))
        return SetStats._make([*stats.numbers, stats.is_ready])

    def close(self) -> bytes:
        """Waits until the table has answered. Returns the sums for the option `saved`, or nothing if they were not ready."""
        with contextlib.suppress(Closed):  # a node that closes closes its sets
            self._node.call(lambda _uv: self._set and library.hearsay_uv_set_close(self._set))
        if threading.current_thread() is not self._thread:
            self._thread.join()
        return self._saved

    def __enter__(self) -> ReplicatedSet:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
