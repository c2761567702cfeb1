# SPDX-License-Identifier: MIT
"""A log handler may call the node, and holds its lock while it waits for the reply. So no thread that the reply depends on may log."""

from __future__ import annotations

import collections
import contextlib
import logging
import threading
from collections.abc import Iterator
from typing import Optional


def _log(thread: str, level: int, text: str, cause: Optional[BaseException] = None) -> None:
    """The record names the thread on which the message arose, and so its node."""
    logger = logging.getLogger("hearsay")
    if logger.isEnabledFor(level):
        exc_info = None if cause is None else (type(cause), cause, cause.__traceback__)
        record = logger.makeRecord(logger.name, level, __file__, 0, text, (), exc_info)
        record.threadName = thread
        logger.handle(record)


def _log_on_new_thread(thread: str, level: int, text: str, cause: Optional[BaseException] = None) -> None:
    def log() -> None:
        try:
            _log(thread, level, text, cause)
        except Exception as error:  # Python prints this, so the message is not lost
            raise RuntimeError(f"a log filter or handler has failed on this message: {text}") from error

    with contextlib.suppress(RuntimeError):  # Python may start no more threads while it shuts down
        threading.Thread(target=log, name=thread, daemon=False).start()


def log_in_background(level: int, text: str, cause: Optional[BaseException] = None) -> None:
    """Logs on a new thread, which may wait for a handler and for the node. Python waits for it before it exits."""
    _log_on_new_thread(threading.current_thread().name, level, text, cause)


class LeaveWarnings:
    """The program may end as soon as close() returns, so a thread that waits in close() logs these itself."""

    def __init__(self) -> None:
        self._waiting: collections.deque[tuple[str, int, str]] = collections.deque()  # arguments of _log
        self._closers: list[None] = []  # a counter that needs no lock

    def _take_all(self) -> Iterator[tuple[str, int, str]]:
        with contextlib.suppress(IndexError):
            while True:
                yield self._waiting.popleft()

    def add(self, text: str) -> None:
        self._waiting.append((threading.current_thread().name, logging.WARNING, text))
        if not self._closers:
            for warning in self._take_all():
                _log_on_new_thread(*warning)

    @contextlib.contextmanager
    def logged_here(self) -> Iterator[None]:
        """Logs the warnings that come during the block at its end."""
        self._closers.append(None)
        try:
            yield
        finally:
            self._closers.pop()
            for warning in self._take_all():
                try:
                    _log(*warning)
                except Exception:  # a broken filter must not interrupt close(); the other thread reports it
                    _log_on_new_thread(*warning)
