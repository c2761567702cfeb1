# SPDX-License-Identifier: MIT
"""Messages to one member. doc/reference/library.md has the guarantees and limits."""

from __future__ import annotations

import contextlib
import threading
import time
from typing import TYPE_CHECKING, Optional

from . import native
from .arguments import as_bytes, as_flag, as_span
from .errors import Busy, Closed, Error
from .events import Event, EventType
from .inbox import Result
from .steps import Steps

if TYPE_CHECKING:
    from .node import Node

_MESSAGE_COST = 512  # as in include/hearsay/bindings.h
_REPORT_BYTES = 1 << 18
_REPORT_S = 0.02  # a slow reader reports each message, so that its senders keep waiting


class Delivery:
    """What became of a message. `arrived` is None while it is under way, and False if its fate is unknown; `reason` then says why."""

    def __init__(self) -> None:
        self.arrived: Optional[bool] = None
        self.reason: Optional[str] = None
        self._end: Result[None] = Result()

    def _finish(self, arrived: bool, reason: Optional[str]) -> None:
        self.arrived, self.reason = arrived, reason
        self._end.set(None)

    def wait(self, timeout: Optional[float] = None) -> bool:
        """Returns `arrived`, or raises TimeoutError."""
        self._end.wait(as_span("timeout", timeout))
        if self.arrived is None:
            raise TimeoutError(f"the message is still under way after {timeout} s")
        return self.arrived


class Messages:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._deliveries: dict[int, Delivery] = {}  # only the channel's reader uses it
        self._taken = 0
        self._report_at = 0.0
        self._lock = threading.RLock()

    def send(self, member: str, payload: bytes, reliable: Optional[bool]) -> Steps[Delivery]:
        texts = [native.name_of(member, "member"), as_bytes("payload", payload)]
        delivery, channel = Delivery(), self._node._channel
        delivery._end = Result(channel.check_wait)
        reliable = as_flag("reliable", reliable, True)
        if not reliable:
            yield channel.post("send_best_effort", texts)
            delivery._finish(False, "nobody confirms a best-effort message")
        while reliable:
            room = self._node._signal(EventType.MESSAGE_DONE)
            with contextlib.suppress(Busy):
                yield channel.post("send_reliable", texts, on_reply=lambda reply: self._deliveries.setdefault(reply.number, delivery))
                break
            yield room
        return delivery

    def on_done(self, event: Event) -> None:
        if event.ticket in self._deliveries:
            self._deliveries.pop(event.ticket)._finish(event.is_ok, event.text)

    def on_end(self) -> None:
        while self._deliveries:
            self._deliveries.popitem()[1]._finish(False, str(Closed()))

    def on_taken(self, event: Event) -> None:
        """The program has taken this event, so the senders may go on."""
        if not event.is_reliable_message:
            return
        with self._lock, contextlib.suppress(Error):  # the node may be closed
            self._taken += len(event.payload) + _MESSAGE_COST
            now = time.monotonic()
            if self._taken >= _REPORT_BYTES or now >= self._report_at:
                taken, self._taken, self._report_at = self._taken, 0, now + _REPORT_S
                self._node._channel.post("messages_taken", numbers=[taken])
