# SPDX-License-Identifier: MIT
"""Logs on the package's own threads, which must survive whatever the program's filters and handlers raise."""

from __future__ import annotations

import contextlib
import threading
from typing import Any, Callable


def log_safely(log: Callable[..., None], text: str, *values: object, **options: Any) -> None:
    """If a filter or handler raises, a new thread logs the message again, because that thread may wait for the node."""

    def again() -> None:
        try:
            log(text, *values, **options)
        except Exception as error:  # Python prints this, so the message is not lost
            raise RuntimeError(f"a log filter or handler has failed on this message: {text % values}") from error

    try:
        log(text, *values, stacklevel=2, **options)
    except BaseException:
        with contextlib.suppress(RuntimeError):  # Python may start no more threads while it shuts down
            threading.Thread(target=again, name=threading.current_thread().name, daemon=False).start()
