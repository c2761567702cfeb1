# SPDX-License-Identifier: MIT
"""Tells the sender of a user event when another member has it, so that the sender's crash can no longer lose it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Optional

from .arguments import as_span
from .events import EventType
from .steps import Steps, run

if TYPE_CHECKING:
    from .node import Node


class Receipt:
    """What send_event returns. An event without a sequence number has the number 0, and is never confirmed."""

    def __init__(self, node: Node, life: int, number: int) -> None:
        self._node, self.life, self.number = node, life, number

    @property
    def is_confirmed(self) -> bool:
        return 0 < self.number <= self._node._confirmed.get(self.life, 0)

    def wait(self, timeout: Optional[float] = None) -> bool:
        """Returns is_confirmed: as soon as it is true, after the timeout, or when the node closes."""
        try:
            return run(self._wait(), as_span("timeout", timeout))
        except TimeoutError:
            return self.is_confirmed

    def _wait(self) -> Steps[bool]:
        while True:
            signal = self._node._signal(EventType.EVENTS_CONFIRMED)  # first, so that no confirmation comes unnoticed
            if self.is_confirmed or self.number == 0 or self._node.closed:
                return self.is_confirmed
            yield signal
