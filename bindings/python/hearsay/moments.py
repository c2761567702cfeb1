# SPDX-License-Identifier: MIT
"""The timestamps of one node's writes: milliseconds since 1970 in the upper 48 bits, and a counter."""

from __future__ import annotations

import threading
import time
from typing import Callable

_COUNTER_BITS = 16


class Moments:
    """The library keeps this clock only for open sets. A node that coordinates writes may have none."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._last = 0
        self.of_sets: dict[int, Callable[[], int]] = {}  # each gives the library's next moment, or 0 once its set is closed

    def take(self, least: int) -> int:
        with self._lock:
            self._last = max(self._last + 1, least)
            return self._last

    def next(self) -> int:
        heard = next(filter(None, (moment() for moment in self.of_sets.copy().values())), 0)
        return self.take(max(heard, time.time_ns() // 1000000 << _COUNTER_BITS))
