# SPDX-License-Identifier: MIT
"""Finds the rows in which two copies of your data differ, over any connection. doc/repair.md is the guide."""

from __future__ import annotations

import ctypes as c
import enum
import itertools
import secrets
import threading
import weakref
from collections.abc import Iterable, Iterator
from typing import Callable

from .arguments import as_bytes, as_flag, or_default
from .errors import Error
from .native import Bytes, bytes_of, library
from .native_repair import LAST_POSITION, Row, Step, check, listed_row, range_of, unsigned

_SEND, _RECEIVE, _LIST, _FOUND, _DONE = range(5)


class Difference(enum.IntEnum):
    ONLY_HERE = 1
    ONLY_THERE = 2
    UNEQUAL = 3


def fingerprint(secret: bytes, *fields: bytes) -> int:
    """A keyed hash of 64 bits, for positions and fingerprints. It is never 0, and equals hearsay_hash in C."""
    secret, parts = as_bytes("secret", secret), [as_bytes("each field", field) for field in fields]
    if len(secret) != 16:
        raise ValueError(f"the secret has {len(secret)} bytes; use 16")
    result = c.c_uint64()
    check(library.hearsay_hash(secret, (Bytes * len(parts))(*map(bytes_of, parts)), len(parts), c.byref(result)))
    return result.value


class Sums:
    """Sums of the rows at the positions from first to last, or those that save() returned. Any thread may use them."""

    def __init__(self, first: int | None = 0, last: int | None = LAST_POSITION, *, expected_rows: int | None = 0, saved: bytes | None = None) -> None:
        self._lock = threading.Lock()
        self._sums = c.c_void_p()
        if saved is None:
            rows = unsigned("expected_rows", or_default(expected_rows, 0))
            check(library.hearsay_sums_create(range_of(first, last), rows, None, c.byref(self._sums)))
        else:
            saved = as_bytes("saved", saved)
            check(library.hearsay_sums_load(saved, len(saved), None, c.byref(self._sums)))
        weakref.finalize(self, library.hearsay_sums_destroy, self._sums).atexit = False

    def change(self, position: int, before: int, after: int) -> None:
        """Reports the fingerprints of a row before and after a change; 0 means no row."""
        with self._lock:
            check(library.hearsay_sums_change(self._sums, unsigned("position", position), unsigned("before", before), unsigned("after", after)))

    @property
    def root(self) -> int:
        with self._lock:
            return int(library.hearsay_sums_root(self._sums))

    @property
    def rows(self) -> int:
        with self._lock:
            return int(library.hearsay_sums_rows(self._sums))

    def save(self) -> bytes:
        size = c.c_size_t()
        with self._lock:
            check(library.hearsay_sums_save(self._sums, None, 0, c.byref(size)))
            data = c.create_string_buffer(size.value)
            check(library.hearsay_sums_save(self._sums, data, size, c.byref(size)))
        return data.raw

    def compare(
        self,
        list_rows: Callable[[int, int, int], Iterable[tuple[int, int]]],
        send: Callable[[bytes], object],
        receive: Callable[[int], bytes],
        *,
        is_first: bool,
        first: int | None = 0,
        last: int | None = LAST_POSITION,
    ) -> Iterator[tuple[int, Difference]]:
        """Yields the positions that differ. Both sides iterate to the end, and exactly one is the first.

        list_rows is as Table.list. send and receive are as sendall and recv of a socket.
        """
        is_first = as_flag("is_first", is_first, None)
        comparison, step = c.c_void_p(), Step()
        with self._lock:
            check(library.hearsay_comparison_create(self._sums, range_of(first, last), is_first, secrets.randbits(32), c.byref(comparison)))
        try:
            while step.type != _DONE:
                with self._lock:
                    check(library.hearsay_comparison_next(comparison, c.byref(step)))
                if step.type == _SEND:
                    send(step.bytes.copy())
                elif step.type == _RECEIVE:
                    self._receive(comparison, receive(step.count))
                elif step.type == _LIST:
                    rows = [listed_row(*row) for row in itertools.islice(list_rows(step.range.first, step.range.last, step.count), step.count)]
                    check(library.hearsay_comparison_list(comparison, (Row * len(rows))(*rows), len(rows)))
                elif step.type == _FOUND:
                    yield from ((found.position, Difference(found.type)) for found in step.differences[: step.count])
        finally:
            library.hearsay_comparison_destroy(comparison)

    def _receive(self, comparison: c.c_void_p, data: bytes) -> None:
        if not data:
            raise Error("the connection ended before the comparison did; compare again")

        data = as_bytes("the result of receive", data)
        with self._lock:
            check(library.hearsay_comparison_receive(comparison, data, len(data)))
