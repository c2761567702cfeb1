# SPDX-License-Identifier: MIT
"""Many writes that share their calls to the node and their waits for the disk."""

from __future__ import annotations

from typing import TYPE_CHECKING, Optional

from . import native
from .errors import Error
from .events import Event
from .inbox import Result

if TYPE_CHECKING:
    from .node import Node

_BATCH_BYTES = 1 << 20  # far below the node's limit for writes that wait for the disk, beyond which it refuses those of all threads
_WRITE_COST = 1024  # counted for each write besides its key and value, so that a batch has at most about 1,000


def check_done(done: Event) -> None:
    if not done.is_ok:
        raise Error(f"{done.text} (confirmed copies: {done.copies})")


class Batch:
    """The writes keep their order, and stop at the first that is refused. The end of its `with` waits until the disk has them."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._unsent: list[tuple[bytes, Optional[bytes]]] = []
        self._unconfirmed: list[Result[Event]] = []
        self._bytes = 0  # of both

    def add(self, key: bytes, value: Optional[bytes]) -> None:
        """None deletes the key, unless it is reserved for another member."""
        self._unsent.append((key, value))
        self._bytes += len(key) + len(value or b"") + _WRITE_COST
        if self._bytes >= _BATCH_BYTES:
            self._commit()

    def send(self) -> None:
        """Returns when the node has accepted the writes. Reads see them only once they are on the disk."""
        unsent, self._unsent = self._unsent, []
        if not unsent:
            return

        writes = (native.Write * len(unsent))(*(native.Write(key, len(key), value, len(value or b"")) for key, value in unsent))

        def expect_results(reply: native.Message) -> None:
            if not reply.is_last:
                self._unconfirmed.extend(self._node._expect_write(write.ticket) for write in writes if write.ticket != 0)

        self._node._channel.post("write_many", numbers=[len(writes)], pointer=writes, on_reply=expect_results).get()

    def _commit(self) -> None:
        """It also waits for the writes before a refused one, because the caller may count on those."""
        try:
            self.send()
        except Error:
            self.confirm()
            raise
        self.confirm()

    def confirm(self) -> None:
        """Waits until the disk has the writes that were sent."""
        unconfirmed, self._unconfirmed, self._bytes = self._unconfirmed, [], 0
        for done in unconfirmed:
            check_done(done.get())

    def __enter__(self) -> Batch:
        return self

    def __exit__(self, _: object, error: Optional[BaseException], __: object) -> None:
        if error is None or isinstance(error, Exception):  # Ctrl-C ends the wait
            self._commit()
