# SPDX-License-Identifier: MIT
"""The map that the members share. A write is seen here at once, and elsewhere within a second or so; the last writer of a key wins."""

from __future__ import annotations

import ctypes as c
from collections.abc import Iterator, MutableMapping
from typing import TYPE_CHECKING, Any, Callable, Optional

from .errors import Error
from .events import EventType
from .native import Entry, bytes_of, library

if TYPE_CHECKING:
    from .node import Node

_PAGE = 1000  # keys taken in one turn of the loop


class Store(MutableMapping[str, bytes]):
    def __init__(self, node: Node) -> None:
        self._node = node

    def _write(self, function: Callable[[int, c.c_uint32], Any]) -> None:
        done = self._node.request(function, EventType.PUT_DONE).take()
        if not done.is_ok:
            raise Error(f"{done.text} (confirmed copies: {done.copies})")

    def put(self, key: str, value: bytes, *, ttl: Optional[float] = None, copies: int = 1) -> None:
        """Writes a value that vanishes after ttl seconds. Returns when `copies` nodes have it, and raises Error if fewer confirm it."""
        name = key.encode("utf-8", "surrogateescape")
        milliseconds = 0 if ttl is None else max(1, int(ttl * 1000))
        if not isinstance(value, (bytes, bytearray, memoryview)):
            raise TypeError(f"a value is bytes, not {type(value).__name__}")
        data = bytes(value)
        self._write(lambda uv, ticket: library.hearsay_uv_put(uv, bytes_of(name), bytes_of(data), milliseconds, copies, ticket))

    def __setitem__(self, key: str, value: bytes) -> None:
        self.put(key, value)

    def _get(self, key: str) -> Optional[bytes]:
        name = key.encode("utf-8", "surrogateescape")

        def look(uv: int) -> Optional[bytes]:
            entry = Entry()
            return entry.value.copy() if library.hearsay_get(library.hearsay_uv_node(uv), bytes_of(name), c.byref(entry)) else None

        return self._node.call(look)

    def __getitem__(self, key: str) -> bytes:
        value = self._get(key)
        if value is None:
            raise KeyError(key)
        return value

    def __contains__(self, key: object) -> bool:
        return isinstance(key, str) and self._get(key) is not None

    def __delitem__(self, key: str) -> None:
        if key not in self:
            raise KeyError(key)
        self.delete(key)

    def delete(self, key: str, *, copies: int = 1) -> None:
        """Deletes a key, whether it exists or not. It waits for copies as put does."""
        name = key.encode("utf-8", "surrogateescape")
        self._write(lambda uv, ticket: library.hearsay_uv_delete(uv, bytes_of(name), copies, ticket))

    def keys_from(self, prefix: str) -> Iterator[str]:
        """The keys that begin with prefix, in their order."""
        start = prefix.encode("utf-8", "surrogateescape")
        last = b""

        def page(uv: int) -> list[bytes]:
            found: list[bytes] = []
            after, entry = bytes_of(last), Entry()
            while len(found) < _PAGE and library.hearsay_next_entry(library.hearsay_uv_node(uv), bytes_of(start), c.byref(after), c.byref(entry)):
                if not entry.is_tombstone:
                    found.append(entry.key.copy())
            return found

        while True:
            keys = self._node.call(page)
            for key in keys:
                yield key.decode("utf-8", "surrogateescape")
            if len(keys) < _PAGE:
                return
            last = keys[-1]

    def __iter__(self) -> Iterator[str]:
        return self.keys_from("")

    def __len__(self) -> int:
        return sum(1 for _ in self)


