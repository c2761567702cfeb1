# SPDX-License-Identifier: MIT
"""Counters and gauges of the whole cluster. include/hearsay/totals_uv.h has the logic."""

from __future__ import annotations

import ctypes
import functools
import logging
import reprlib
import struct
import time
from typing import TYPE_CHECKING, NamedTuple, Optional

from .arguments import as_int, as_ticks, encode_text
from .errors import FORKED, Closed, Error, Overflow, WrongValue
from .log import log_in_background
from .native import library
from .steps import Steps, run
from .store import Completeness

if TYPE_CHECKING:
    from .node import Node

_FIGURES = struct.Struct("7q")  # the reply to the call "total"
_ERR_NAME, _ERR_LEFT, _ERR_RANGE = 3, 10, 28
_ERRORS: dict[int, type[Error]] = {_ERR_NAME: WrongValue, _ERR_LEFT: Closed, _ERR_RANGE: Overflow}
_STATES = list(Completeness)  # calling an enum is slow
_BRIEF = reprlib.Repr()  # for names in errors
_BRIEF.maxstring = 60


class Total(NamedTuple):
    total: int
    least: int
    most: int
    shares: int
    damaged: int  # entries that were skipped, because their values are no numbers
    completeness: Completeness

    @property
    def is_complete(self) -> bool:
        return self.completeness == Completeness.COMPLETE

    @property
    def mean(self) -> float:
        return self.total / self.shares if self.shares else 0.0


@functools.lru_cache(maxsize=1024)
def _warn_once(key: bytes) -> None:
    log_in_background(logging.WARNING, f"totals skip {key.decode(errors='replace')!r}, whose value is no number; correct or delete it")


class _Shared:
    _is_gauge: bool

    def __init__(self, node: Node, name: str) -> None:
        self._node, self.name, self._name = node, name, encode_text("name", name)

    def _error(self, err: int) -> Error:
        return _ERRORS.get(err, Error)(f"{_BRIEF.repr(self.name)}: {library.hearsay_totals_error(err).decode()}")

    def _handle(self) -> ctypes.c_void_p:
        channel = self._node._channel
        if (handle := channel._handle) is None:
            raise Closed(FORKED) if channel.is_forked else Closed()
        return handle

    def _change(self, what: str, number: int, ttl: Optional[float]) -> None:
        if type(number) is not int:
            number = as_int(what, number)
        if not -(2**63) <= number < 2**63:
            raise self._error(_ERR_RANGE)

        ttl_ms = 0 if ttl is None else as_ticks("ttl", ttl, 1000)
        if err := library.hearsay_thread_count(self._handle(), self._is_gauge, self._name, number, ttl_ms):
            raise self._error(err)

    def read(self) -> Total:
        """All figures, of the shares that are here. It does not wait for the store, but says whether that is complete."""
        replies, _ = self._node._channel.read("total", [self._name], [self._is_gauge])
        err, total, least, most, shares, damaged, state = _FIGURES.unpack(replies[0])
        if err:
            raise self._error(err)
        if damaged:
            _warn_once(replies[1])
        return Total(total, least, most, shares, damaged, _STATES[state])

    def _await_shares(self) -> Steps[Total]:
        store, began = self._node.store, time.monotonic()
        yield from store._hold()
        while (found := self.read()).completeness > Completeness.BEHIND:
            yield from store._pause(began)
        return found

    def _read_ready(self) -> Total:
        found = self.read()
        return found if found.is_complete else run(self._await_shares())

    @property
    def total(self) -> int:
        """If the store is not ready, it waits up to 5 s and then raises Incomplete, as a read of a key does."""
        return self._read_ready().total


class Counter(_Shared):
    """`node.counter(name)`: a number to which all members add. What a process has added stays when it ends."""

    _is_gauge = False

    def add(self, amount: Optional[int] = 1, *, ttl: Optional[float] = None) -> None:
        """Never waits. With a ttl, this process's share expires so many seconds after its last change. Without one, it keeps its ttl."""
        self._change("amount", 1 if amount is None else amount, ttl)


class Gauge(_Shared):
    """`node.gauge(name)`: a number of each member, which counts while that member is alive."""

    _is_gauge = True

    def set(self, value: int, *, ttl: Optional[float] = None) -> None:
        """Never waits. With a ttl, the value expires after so many seconds, unless it is set again."""
        self._change("value", value, ttl)

    def delete(self) -> None:
        """Removes this member's value, if it has one. Never waits."""
        if err := library.hearsay_thread_delete_gauge(self._handle(), self._name):
            raise self._error(err)

    @property
    def mean(self) -> float:
        """It waits as `total` does."""
        return self._read_ready().mean
