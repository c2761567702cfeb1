# SPDX-License-Identifier: MIT
"""Carries events from the node's thread to other threads and to asyncio."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import os
import threading
from collections.abc import AsyncIterator, Iterator
from typing import Optional

from .errors import FORKED, Closed
from .events import Event

_EVENTS_KEPT = 65536


class Inbox:
    """A queue of events for `for` and `async for`. Each event goes to one reader. A full queue drops its oldest event."""

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._events: collections.deque[Event] = collections.deque(maxlen=_EVENTS_KEPT)
        self._sleepers: dict[asyncio.Event, asyncio.AbstractEventLoop] = {}
        self._has_ended = False
        self._pid = os.getpid()

    def put(self, event: Event) -> bool:
        """Returns False if another event had to make room."""
        with self._changed:
            has_room = len(self._events) < _EVENTS_KEPT
            self._events.append(event)
            self._wake()
            return has_room

    def end(self) -> None:
        with self._changed:
            self._has_ended = True
            self._wake()

    def _wake(self) -> None:
        self._changed.notify_all()
        while self._sleepers:
            signal, loop = self._sleepers.popitem()
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(signal.set)

    def take(self, timeout: Optional[float] = None) -> Event:
        """Returns the oldest event. Raises TimeoutError, or Closed after the last event."""
        if self._pid != os.getpid():
            raise Closed(FORKED)
        with self._changed:
            if not self._changed.wait_for(lambda: self._events or self._has_ended, timeout):
                raise TimeoutError(f"no event came within {timeout} s")
            if not self._events:
                raise Closed
            return self._events.popleft()

    def __iter__(self) -> Iterator[Event]:
        with contextlib.suppress(Closed):
            while True:
                yield self.take()

    def __aiter__(self) -> AsyncIterator[Event]:
        return self

    async def __anext__(self) -> Event:
        """A task takes an event only while it runs, so cancelling it loses none."""
        if self._pid != os.getpid():
            raise StopAsyncIteration
        while True:
            with self._changed:
                if self._events:
                    return self._events.popleft()
                if self._has_ended:
                    raise StopAsyncIteration
                signal = asyncio.Event()
                self._sleepers[signal] = asyncio.get_running_loop()
            try:
                await signal.wait()
            finally:
                with self._changed:
                    self._sleepers.pop(signal, None)
