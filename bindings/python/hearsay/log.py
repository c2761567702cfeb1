# SPDX-License-Identifier: MIT
"""A log handler may call the node, and holds its lock while it waits for the reply. So no thread that the reply depends on may log."""

from __future__ import annotations

import collections
import contextlib
import logging
import threading
from collections.abc import Iterator
from typing import Optional


def log_in_background(level: int, text: str, *values: object, cause: Optional[BaseException] = None) -> None:
    """Logs on a new thread, which may wait for a handler and for the node. Python waits for it before it exits."""

    def log() -> None:
        try:
            logging.getLogger("hearsay").log(level, text, *values, exc_info=cause)
        except Exception as error:  # Python prints this, so the message is not lost
            raise RuntimeError(f"a log filter or handler has failed on this message: {text % values}") from error

    with contextlib.suppress(RuntimeError):  # Python may start no more threads while it shuts down
        threading.Thread(target=log, name=threading.current_thread().name, daemon=False).start()


class LeaveWarnings:
    """The program may end as soon as close() returns, so a thread that waits in close() logs these itself."""

    def __init__(self) -> None:
        self._texts: collections.deque[str] = collections.deque()
        self._closers: list[None] = []  # a counter that needs no lock

    def _take_all(self) -> Iterator[str]:
        with contextlib.suppress(IndexError):
            while True:
                yield self._texts.popleft()

    def add(self, text: str) -> None:
        self._texts.append(text)
        if not self._closers:
            for each in self._take_all():
                log_in_background(logging.WARNING, each)

    @contextlib.contextmanager
    def logged_here(self) -> Iterator[None]:
        """Logs the warnings that come during the block at its end."""
        self._closers.append(None)
        try:
            yield
        finally:
            self._closers.pop()
            for text in self._take_all():
                try:
                    logging.getLogger("hearsay").warning(text)
                except Exception:  # a broken filter must not interrupt close(); the other thread reports it
                    log_in_background(logging.WARNING, text)
